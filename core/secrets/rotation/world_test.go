package rotation_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/rotation"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	queue      = "rotations"
	secretsDay = 24 * time.Hour
	// lease is longer than the default visibility timeout.
	lease = 61 * time.Second
)

var pair = secrets.Rotation{Queue: queue, EveryDays: 30, Slots: []string{"a", "b"}}

// rotationWorld is a store with one secret of alice, a reference of app, and a worker with the permission job.work.
type rotationWorld struct {
	*testkit.Solo
	t                       *testing.T
	alice, bob, app, worker op.Runner
	secret                  secrets.Input
}

func newRotationWorld(t *testing.T, settings *secrets.Rotation) *rotationWorld {
	t.Helper()
	t.Parallel()
	s := testkit.New(t)
	w := &rotationWorld{Solo: s, t: t, alice: s.User("alice"), bob: s.User("bob"), app: s.User("app"), worker: s.User("worker")}
	testkit.Do(w.t, s.Admin(), identity.Permit.Call, identity.PermitInput{ID: "worker", Permission: op.WorkJobs})
	w.secret = w.create("db", settings)
	testkit.Do(w.t, w.alice, secrets.Grant.Call, secrets.GrantInput{Input: w.secret, HolderID: "app"})
	return w
}

func (w *rotationWorld) equal(got, want any) {
	w.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		w.t.Fatalf("got %v, want %v", got, want)
	}
}

func (w *rotationWorld) create(name string, settings *secrets.Rotation) secrets.Input {
	w.t.Helper()
	return secrets.Input{ID: testkit.Do(w.t, w.alice, secrets.Create.Call, secrets.CreateInput{Name: name, Value: "first", Rotation: settings}).ID}
}

func (w *rotationWorld) start() secrets.RotationStatus {
	w.t.Helper()
	return testkit.Do(w.t, w.alice, rotation.Start.Call, w.secret)
}

// attempt is a lease of a job. It runs operations with the token of the job.
type attempt struct {
	op.Runner
	rotation.Payload
	lease job.LeaseInput
}

// reserve returns the attempt of the next job, or nil.
func (w *rotationWorld) reserve() *attempt {
	w.t.Helper()
	leases := testkit.Do(w.t, w.worker, job.Reserve.Call, job.ReserveInput{Queue: queue, Names: []string{"weir.rotate_secret"}}).Jobs
	if len(leases) == 0 {
		return nil
	}
	a := &attempt{Runner: w.As(leases[0].Token), lease: job.LeaseInput{ID: leases[0].ID, LeaseToken: leases[0].LeaseToken}}
	w.equal(json.Unmarshal(leases[0].Payload, &a.Payload), nil)
	return a
}

// begin starts a rotation, and returns its first attempt with the candidate.
func (w *rotationWorld) begin() (*attempt, secrets.Value) {
	w.t.Helper()
	w.start()
	a := w.reserve()
	return a, testkit.Do(w.t, a, rotation.Candidate.Call, a.candidate())
}

func (a *attempt) candidate() rotation.CandidateInput {
	return rotation.CandidateInput{Input: secrets.Input{ID: a.SecretID}}
}

func (a *attempt) step() rotation.StepInput {
	return rotation.StepInput{Input: secrets.Input{ID: a.SecretID}, Version: a.Version}
}

func (a *attempt) failure(outcome string) rotation.FailInput {
	return rotation.FailInput{StepInput: a.step(), Outcome: outcome}
}

func (w *rotationWorld) get() secrets.StoredSecret {
	w.t.Helper()
	return testkit.Do(w.t, w.Admin(), secrets.Get.Call, w.secret)
}

func (w *rotationWorld) served() secrets.Value {
	w.t.Helper()
	return testkit.Do(w.t, w.app, secrets.Resolve.Call, secrets.ResolveInput{SecretID: w.secret.ID})
}

func (w *rotationWorld) versions() (states []string) {
	w.t.Helper()
	for _, v := range testkit.Do(w.t, w.Admin(), secrets.Versions.Call, secrets.PageInput{Input: w.secret, Paging: op.Paging{Limit: 200}}).Items {
		states = append(states, v.State)
	}
	return states
}

// expect checks the states of the rotation and of all versions.
func (w *rotationWorld) expect(state string, versions ...string) {
	w.t.Helper()
	w.equal([]any{w.get().RotationStatus.State, w.versions()}, []any{state, versions})
}

// entries counts the audit entries of an action.
func (w *rotationWorld) entries(action string) any {
	w.t.Helper()
	return testkit.Do(w.t, w.Admin(), audit.Count.Call, audit.CountInput{Filter: audit.Filter{Action: action, Outcome: "ok"}}).Count
}

// totals returns the numbers of idle, running and unknown rotations.
func (w *rotationWorld) totals() (counts [3]int64) {
	w.t.Helper()
	w.equal(w.Look(func(v state.View) error {
		t := rotation.TotalsOf(v)
		counts = [3]int64{t.Idle, t.Running, t.Unknown}
		return nil
	}), nil)
	return counts
}

func (w *rotationWorld) jobStatus(id urn.ID) string {
	w.t.Helper()
	return testkit.Do(w.t, w.worker, job.Get.Call, job.Input{ID: id}).Status
}

// pass advances the time, and processes all deadlines.
func (w *rotationWorld) pass(d time.Duration) {
	w.Clock.Advance(d)
	for len(w.Due()) > 0 {
		w.RunDeadlines("")
	}
}

func (w *rotationWorld) verify() {
	w.t.Helper()
	for _, r := range testkit.Checks(w.t, w.Admin(), "job_consistency", "row_integrity", "secret_hygiene", "trace_coverage") {
		w.equal(r.Violations, "[]")
	}
	w.Verify()
}
