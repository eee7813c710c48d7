package rotation_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/rotation"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/tests/testkit"
)

func TestCopyRotatesOnlyAfterTheRotationIsSetAgain(t *testing.T) {
	w := newRotationWorld(t, &pair)
	running, before := w.create("running", &pair), fmt.Sprint(w.Published())
	testkit.Do(w.t, w.alice, rotation.Start.Call, running)
	w.Restore(true)
	isOff := func() {
		t.Helper()
		w.pass(31 * secretsDay)
		_ = testkit.Fails(w.t, fault.PreconditionFailed, w.alice, rotation.Start.Call, w.secret)
		w.equal([]any{w.reserve(), w.Inherited()}, "[<nil> [mail rotation rotation]]")
	}
	testkit.Do(w.t, w.alice, secrets.Update.Call, secrets.UpdateInput{Input: w.secret, Classification: "sensitive"})
	isOff()

	testkit.Do(w.t, w.alice, secrets.Update.Call, secrets.UpdateInput{Input: w.secret, Rotation: op.Patch[secrets.Rotation]{Given: true, Value: &pair}})
	w.pass(secretsDay)
	w.complete(w.reserve())
	w.start()
	testkit.Do(w.t, w.alice, temporal.Create.Call, temporal.CreateInput{Target: string(w.secret.ID), At: before})
	isOff()
	w.verify()
}

// A copy ends the jobs of its original in batches, so a rotation behind many other jobs is still running at first.
func TestCopyStoresNoCandidateForARotationOfItsOriginal(t *testing.T) {
	w := newRotationWorld(t, &pair)
	for range 300 {
		w.Call(w.alice, "job.enqueue", `{"queue":"other","name":"report"}`)
	}
	testkit.Do(w.t, w.alice, rotation.Start.Call, w.secret)
	w.Restore(true)

	in := rotation.CandidateInput{Input: w.secret}
	err := testkit.Fails(w.t, fault.PreconditionFailed, w.alice, rotation.Candidate.Call, in)
	testkit.Contains(t, fmt.Sprint(err), "this cluster is a copy")
}
