package rotation_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/rotation"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/testkit"
)

// startsAfter checks that the next rotation starts by itself within a minute of a time.
func (w *rotationWorld) startsAfter(d time.Duration) *attempt {
	w.t.Helper()
	w.pass(d - time.Minute)
	w.equal(w.get().RotationStatus.State, "idle")
	w.pass(2 * time.Minute)
	w.equal(w.get().RotationStatus.State, "running")
	return w.reserve()
}

func (w *rotationWorld) complete(a *attempt) {
	w.t.Helper()
	testkit.Do(w.t, a, rotation.Candidate.Call, a.candidate())
	testkit.Do(w.t, a, rotation.Confirm.Call, a.step())
}

func (w *rotationWorld) limitAge(days int) {
	w.t.Helper()
	testkit.Do(w.t, w.Admin(), secrets.SetClassPolicy.Call, secrets.ClassPolicy{ClassInput: secrets.ClassInput{Classification: secrets.Standard}, Policy: secrets.Policy{MaxAgeDays: days}})
}

func TestShortestPeriodStartsTheRotation(t *testing.T) {
	w := newRotationWorld(t, &pair)
	w.complete(w.startsAfter(30 * secretsDay))
	testkit.Do(w.t, w.alice, secrets.SetPolicy.Call, secrets.SetPolicyInput{Input: w.secret, Policy: secrets.Policy{MaxAgeDays: 20}})
	w.complete(w.startsAfter(20 * secretsDay))
	w.limitAge(10)
	w.complete(w.startsAfter(10 * secretsDay))
	w.limitAge(0)
	w.complete(w.startsAfter(20 * secretsDay))
	w.equal([]any{w.get().RotationDue, w.entries(rotation.ActionStart), w.entries(rotation.ActionDue)}, "[false 4 0]")
	w.verify()
}

func TestFailedRotationWaitsBeforeTheNext(t *testing.T) {
	w := newRotationWorld(t, &pair)
	a := w.startsAfter(30 * secretsDay)
	for _, hours := range []time.Duration{1, 2, 4, 8, 16, 24, 24} {
		testkit.Do(w.t, a, rotation.Fail.Call, a.failure(rotation.Unchanged))
		a = w.startsAfter(hours * time.Hour)
	}
	w.complete(a)
	a = w.startsAfter(30 * secretsDay)
	testkit.Do(w.t, a, rotation.Fail.Call, a.failure(rotation.Unchanged))
	w.startsAfter(time.Hour)
}

func TestSecretWithoutQueueIsReportedOnce(t *testing.T) {
	w := newRotationWorld(t, &secrets.Rotation{EveryDays: 30})
	for n := range 2 {
		w.pass(29 * secretsDay)
		w.equal([]any{w.get().RotationDue, w.entries(rotation.ActionDue)}, []any{false, n})
		w.pass(2 * secretsDay)
		w.limitAge(5 + n)
		w.pass(100 * secretsDay)
		w.equal([]any{w.get().RotationDue, w.entries(rotation.ActionDue), w.totals()}, []any{true, n + 1, "[0 0 0]"})
		w.limitAge(0)
		testkit.Do(w.t, w.alice, secrets.Rotate.Call, secrets.RotateInput{Input: w.secret, Value: "manual"})
	}
	testkit.Do(w.t, w.alice, secrets.Archive.Call, w.secret)
	w.pass(100 * secretsDay)
	w.equal([]any{w.get().RotationDue, w.entries(rotation.ActionDue)}, "[false 2]")
}

func TestRotationWaitsForASuspendedOwner(t *testing.T) {
	w := newRotationWorld(t, &pair)
	testkit.Do(w.t, w.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: "alice"})
	w.pass(31 * secretsDay)
	w.pass(secretsDay)
	w.equal([]any{w.entries(rotation.ActionDue), w.entries(rotation.ActionStart)}, "[1 0]")
	testkit.Do(w.t, w.Admin(), identity.Resume.Call, identity.LifecycleInput{ID: "alice"})
	w.startsAfter(time.Hour)
}

func TestNoRotationWhilePaused(t *testing.T) {
	w := newRotationWorld(t, &pair)
	testkit.Do(w.t, w.Admin(), system.Pause.Call, system.PauseInput{})
	w.pass(31 * secretsDay)
	_ = testkit.Fails(w.t, fault.PreconditionFailed, w.alice, rotation.Start.Call, w.secret)
	w.equal([]any{w.get().RotationDue, w.entries(rotation.ActionStart)}, "[true 0]")
	testkit.Do(w.t, w.Admin(), system.Resume.Call, system.PauseInput{})
	w.pass(0)
	a := w.reserve()

	testkit.Do(w.t, w.Admin(), system.Pause.Call, system.PauseInput{})
	_ = testkit.Fails(w.t, fault.PreconditionFailed, a, rotation.Candidate.Call, a.candidate())
	testkit.Do(w.t, w.Admin(), system.Resume.Call, system.PauseInput{Pending: "skip"})
	w.expect("unknown", "active")
}

func TestClassPolicyReachesAllSecretsInBatches(t *testing.T) {
	const n = 210
	w := newRotationWorld(t, nil)
	for i := range n - 1 {
		w.create(strconv.Itoa(i), nil)
	}
	w.limitAge(10)
	w.RunDeadlines("")
	w.limitAge(5) // restarts the pass
	w.equal([]int{w.RunDeadlines("secret_rotation_plan"), w.RunDeadlines("secret_rotation_plan"), w.RunDeadlines("secret_rotation_plan")}, "[1 1 0]")
	w.pass(6 * secretsDay)
	w.equal(w.entries(rotation.ActionDue), n)
}
