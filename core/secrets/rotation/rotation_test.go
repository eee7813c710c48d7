package rotation_test

import (
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/rotation"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/tests/testkit"
)

func TestSlotsTakeTurns(t *testing.T) {
	w := newRotationWorld(t, &pair)
	for i, slot := range []string{"b", "a", "b"} {
		before := w.served()
		a, candidate := w.begin()
		w.equal(a.Payload, rotation.Payload{SecretID: w.secret.ID, Version: uint64(i + 2), Slot: slot})
		w.equal([]any{len(candidate.Value), candidate.Slot, w.served(), w.totals()}, []any{43, slot, before, "[0 1 0]"})
		_ = testkit.Fails(w.t, fault.InvalidTransition, w.alice, rotation.Start.Call, w.secret)
		_ = testkit.Fails(w.t, fault.SecretAccessDenied, w.app, secrets.Resolve.Call, secrets.ResolveInput{SecretID: w.secret.ID, Version: a.Version})
		w.equal(testkit.Do(w.t, a, rotation.Candidate.Call, rotation.CandidateInput{Input: w.secret, Value: "another"}), candidate)
		w.equal(testkit.Do(w.t, a, rotation.Confirm.Call, a.step()), testkit.Do(w.t, a, rotation.Confirm.Call, a.step()))
		_ = testkit.Fails(w.t, fault.InvalidTransition, a, rotation.Fail.Call, a.failure(rotation.Unchanged))
		w.equal([]any{w.served(), testkit.Do(w.t, w.worker, job.Ack.Call, job.AckInput{LeaseInput: a.lease}).Status}, []any{candidate, job.Completed})
	}
	w.expect("idle", "superseded", "superseded", "superseded", "active")
	w.equal([]any{w.entries(rotation.ActionStart), w.entries(secrets.ActionRotate), w.entries(rotation.ActionFail), w.totals()}, "[3 3 0 [1 0 0]]")
	w.verify()
}

func TestStepsCheckTheirInput(t *testing.T) {
	w := newRotationWorld(t, &pair)
	step := rotation.StepInput{Input: w.secret, Version: 2}
	_ = testkit.Fails(w.t, fault.InvalidTransition, w.alice, rotation.Candidate.Call, rotation.CandidateInput{Input: w.secret})
	_ = testkit.Fails(w.t, fault.InvalidTransition, w.alice, rotation.Fail.Call, rotation.FailInput{StepInput: step, Outcome: rotation.Unknown})
	_ = testkit.Fails(w.t, fault.PreconditionFailed, w.alice, rotation.Start.Call, w.create("manual", nil))
	_ = testkit.Fails(w.t, fault.NotFound, w.bob, rotation.Start.Call, w.secret)
	_ = testkit.Fails(w.t, fault.PermissionDenied, w.app, rotation.Start.Call, w.secret)
	started := w.start()
	_ = testkit.Fails(w.t, fault.InvalidTransition, w.alice, rotation.Confirm.Call, step)
	_ = testkit.Fails(w.t, fault.PayloadTooLarge, w.alice, rotation.Candidate.Call, rotation.CandidateInput{Input: w.secret, Value: strings.Repeat("x", secrets.MaxValue+1)})
	if _, err := w.alice.Run(t.Context(), &op.Call{Op: "secret.candidate", Input: op.JSON(`{"id":"` + w.secret.ID + `","value":""}`)}); !fault.Is(err, fault.ValidationFailed) {
		t.Fatalf("an empty value: %v", err)
	}
	w.equal(testkit.Do(w.t, w.alice, rotation.Candidate.Call, rotation.CandidateInput{Input: w.secret, Value: "chosen"}).Value, "chosen")
	_ = testkit.Fails(w.t, fault.InvalidTransition, w.alice, rotation.Confirm.Call, rotation.StepInput{Input: w.secret, Version: 1})
	testkit.Do(w.t, w.alice, rotation.Confirm.Call, step)
	w.equal([]any{w.served().Value, w.jobStatus(started.JobID)}, "[chosen cancelled]")
}

func TestTokenWorksOnlyForItsRotation(t *testing.T) {
	w := newRotationWorld(t, &pair)
	a, _ := w.begin()
	other := w.create("other", &pair)
	testkit.Do(w.t, w.alice, rotation.Start.Call, other)
	_ = testkit.Fails(w.t, fault.PermissionDenied, a, rotation.Candidate.Call, rotation.CandidateInput{Input: other})
	_ = testkit.Fails(w.t, fault.InsufficientScope, a, secrets.Reveal.Call, secrets.RevealInput{Input: w.secret})
	_ = testkit.Fails(w.t, fault.NotFound, w.worker, rotation.Candidate.Call, a.candidate())

	testkit.Do(w.t, w.alice, job.Enqueue.Call, job.EnqueueInput{Template: job.Template{Definition: job.Definition{Queue: "q", Name: "n", Grant: []keyscope.Scope{"secret.*"}}}})
	ordinary := w.As(testkit.Do(w.t, w.worker, job.Reserve.Call, job.ReserveInput{Queue: "q"}).Jobs[0].Token)
	_ = testkit.Fails(w.t, fault.PermissionDenied, ordinary, rotation.Confirm.Call, a.step())

	testkit.Do(w.t, a, rotation.Fail.Call, a.failure(rotation.Unknown))
	w.start()
	_ = testkit.Fails(w.t, fault.PermissionDenied, a, rotation.Confirm.Call, a.step())
}

func TestNextAttemptGetsTheSameCandidate(t *testing.T) {
	w := newRotationWorld(t, &pair)
	late, candidate := w.begin()
	w.pass(lease)
	a := w.reserve()
	_ = testkit.Fails(w.t, fault.APIKeyInvalid, late, rotation.Confirm.Call, late.step())
	w.equal(testkit.Do(w.t, a, rotation.Candidate.Call, a.candidate()), candidate)
	testkit.Do(w.t, a, rotation.Confirm.Call, a.step())
	w.pass(lease)
	w.equal([]any{w.reserve() == nil, w.jobStatus(a.lease.ID), w.served()}, []any{true, job.Cancelled, candidate})
}

func TestUnchangedDestroysTheCandidate(t *testing.T) {
	w := newRotationWorld(t, &pair)
	a, first := w.begin()
	w.equal(testkit.Do(w.t, a, rotation.Fail.Call, a.failure(rotation.Unchanged)), testkit.Do(w.t, a, rotation.Fail.Call, a.failure(rotation.Unchanged)))
	w.expect("idle", "active", "destroyed")
	a, second := w.begin()
	w.equal([]any{a.Version, a.Slot, a.Probe, first.Value == second.Value}, "[3 b false false]")
}

func TestUnknownOutcomeKeepsBothVersions(t *testing.T) {
	for name, end := range map[string]func(w *rotationWorld, a *attempt){
		"reported": func(w *rotationWorld, a *attempt) {
			testkit.Do(w.t, a, rotation.Fail.Call, a.failure(rotation.Unknown))
		},
		"unchanged from a later attempt": func(w *rotationWorld, _ *attempt) {
			w.pass(lease)
			a := w.reserve()
			testkit.Do(w.t, a, rotation.Fail.Call, a.failure(rotation.Unchanged))
		},
		"completed": func(w *rotationWorld, a *attempt) {
			testkit.Do(w.t, w.worker, job.Ack.Call, job.AckInput{LeaseInput: a.lease})
		},
		"dead": func(w *rotationWorld, a *attempt) {
			testkit.Do(w.t, w.worker, job.Fail.Call, job.FailInput{LeaseInput: a.lease, Retryable: new(false)})
			_ = testkit.Fails(w.t, fault.InvalidTransition, w.alice, job.Redrive.Call, job.Input{ID: a.lease.ID})
		},
		"workers lost": func(w *rotationWorld, _ *attempt) {
			w.pass(lease)
			for w.reserve() != nil {
				w.pass(lease)
			}
		},
		"cancelled": func(w *rotationWorld, a *attempt) {
			testkit.Do(w.t, w.alice, job.Cancel.Call, job.Input{ID: a.lease.ID})
			w.pass(lease)
		},
		"owner suspended": func(w *rotationWorld, a *attempt) {
			testkit.Do(w.t, w.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: "alice"})
			w.pass(lease)
			w.equal(w.reserve() == nil, true)
			testkit.Do(w.t, w.Admin(), identity.Resume.Call, identity.LifecycleInput{ID: "alice"})
		},
		"transferred": func(w *rotationWorld, a *attempt) {
			testkit.Do(w.t, w.Admin(), secrets.Transfer.Call, secrets.TransferInput{Input: w.secret, OwnerID: "bob"})
			_ = testkit.Fails(w.t, fault.NotFound, a, rotation.Candidate.Call, a.candidate())
			w.alice = w.bob
		},
		"queue changed": func(w *rotationWorld, _ *attempt) {
			w.configure(&secrets.Rotation{Queue: "other", Slots: pair.Slots})
			w.configure(&pair)
		},
		"archived and rolled back": func(w *rotationWorld, _ *attempt) {
			before := w.Now()
			w.pass(lease / 2)
			testkit.Do(w.t, w.alice, secrets.Archive.Call, w.secret)
			w.equal(w.totals(), "[0 0 0]")
			testkit.Do(w.t, w.alice, temporal.Create.Call, temporal.CreateInput{Target: string(w.secret.ID), At: before.Add(lease / 4).UTC().Format(time.RFC3339)})
			testkit.Do(w.t, w.alice, secrets.Grant.Call, secrets.GrantInput{Input: w.secret, HolderID: "app"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRotationWorld(t, &pair)
			a, candidate := w.begin()
			end(w, a)
			w.pass(40 * secretsDay)
			w.expect("unknown", "active", "candidate")
			w.equal([]any{w.served().Value, w.entries(rotation.ActionFail), w.totals()}, "[first 1 [0 0 1]]")
			_ = testkit.Fails(w.t, fault.InvalidTransition, w.alice, rotation.Confirm.Call, a.step())
			a, again := w.begin()
			w.equal([]any{a.Probe, again}, []any{true, candidate})
			testkit.Do(w.t, a, rotation.Confirm.Call, a.step())
			w.equal(w.served(), candidate)
			w.verify()
		})
	}
}

func TestProbeCanReportUnchanged(t *testing.T) {
	w := newRotationWorld(t, &pair)
	a, _ := w.begin()
	testkit.Do(w.t, a, rotation.Fail.Call, a.failure(rotation.Unknown))
	w.begin()
	w.pass(lease)
	a = w.reserve()
	testkit.Do(w.t, a, rotation.Fail.Call, a.failure(rotation.Unchanged))
	w.expect("idle", "active", "destroyed")
}

func TestManualChangesDuringARotation(t *testing.T) {
	w := newRotationWorld(t, &pair)
	manual := secrets.RotateInput{Input: w.secret, Value: "manual"}
	waiting := w.start()
	testkit.Do(w.t, w.alice, secrets.Rotate.Call, manual)
	w.equal(w.jobStatus(waiting.JobID), job.Cancelled)
	w.expect("idle", "superseded", "active")

	a, _ := w.begin()
	_ = testkit.Fails(w.t, fault.InvalidTransition, w.alice, secrets.Rotate.Call, manual)
	_ = testkit.Fails(w.t, fault.InvalidTransition, w.alice, secrets.Restore.Call, secrets.RestoreInput{Input: w.secret, Version: 1})
	_ = testkit.Fails(w.t, fault.InvalidTransition, w.alice, secrets.Update.Call, w.settings(&secrets.Rotation{Queue: queue, Slots: []string{"b", "a"}}))
	w.configure(&secrets.Rotation{Queue: queue, EveryDays: 7, Slots: pair.Slots})
	w.expect("running", "superseded", "active", "candidate")

	testkit.Do(w.t, a, rotation.Fail.Call, a.failure(rotation.Unknown))
	manual.Slot = "b"
	testkit.Do(w.t, w.alice, secrets.Rotate.Call, manual)
	w.expect("idle", "superseded", "superseded", "superseded", "active")
	w.equal(w.start().Slot, "a")
	w.verify()
}

func TestCompromiseDuringARotation(t *testing.T) {
	w := newRotationWorld(t, &pair)
	a, known := w.begin()
	testkit.Do(w.t, w.alice, secrets.Compromise.Call, secrets.CompromiseInput{Input: w.secret, Version: 2, Reason: "logged"})
	w.expect("unknown", "active", "compromised")
	_ = testkit.Fails(w.t, fault.InvalidTransition, a, rotation.Candidate.Call, a.candidate())
	_ = testkit.Fails(w.t, fault.InvalidTransition, a, rotation.Confirm.Call, a.step())

	a, next := w.begin()
	testkit.Do(w.t, w.alice, secrets.Compromise.Call, secrets.CompromiseInput{Input: w.secret, Version: 1, Reason: "logged"})
	testkit.Do(w.t, a, rotation.Confirm.Call, a.step())
	w.expect("idle", "compromised", "compromised", "active")
	w.equal([]any{w.served(), next.Slot, next.Value == known.Value}, []any{next, "b", false})
}

func (w *rotationWorld) settings(r *secrets.Rotation) secrets.UpdateInput {
	return secrets.UpdateInput{Input: w.secret, Rotation: op.Patch[secrets.Rotation]{Given: true, Value: r}}
}

func (w *rotationWorld) configure(r *secrets.Rotation) {
	w.t.Helper()
	testkit.Do(w.t, w.alice, secrets.Update.Call, w.settings(r))
}

func TestOfferedSecretIsNotRotated(t *testing.T) {
	w := newRotationWorld(t, &pair)
	a, planted := w.begin()
	testkit.Do(w.t, w.alice, secrets.Transfer.Call, secrets.TransferInput{Input: w.secret, OwnerID: "bob"})
	given := testkit.Do(w.t, w.alice, secrets.Create.Call, secrets.CreateInput{Name: "given", Value: "v", OwnerID: "bob", Rotation: &pair})
	_ = testkit.Fails(w.t, fault.PreconditionFailed, w.bob, rotation.Start.Call, w.secret)
	w.pass(31 * secretsDay)
	w.equal([]any{w.reserve() == nil, w.entries(rotation.ActionStart), w.totals()}, "[true 1 [1 0 1]]")

	testkit.Do(w.t, w.bob, offer.Decline.Call, offer.Input{ID: given.ID})
	testkit.Do(w.t, w.bob, offer.Accept.Call, offer.Input{ID: w.secret.ID})
	w.equal([]any{w.get().RotationStatus == nil, w.versions(), w.totals()}, "[true [active superseded] [0 0 0]]")
	w.alice = w.bob
	w.configure(&secrets.Rotation{Queue: queue})
	next, candidate := w.begin()
	w.equal([]any{next.Probe, next.Version > a.Version, candidate.Value == planted.Value}, "[false true false]")
	w.verify()
}
