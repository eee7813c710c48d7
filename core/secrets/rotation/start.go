package rotation

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Payload is the input of the job weir.rotate_secret. The fields are in canonical order.
type Payload struct {
	// Probe asks the worker to try the candidate first, because an earlier job may have set it.
	Probe    bool   `json:"probe"`
	SecretID urn.ID `json:"secret_id"`
	// Slot is the account to change; empty if the secret has no slots.
	Slot    string `json:"slot"`
	Version uint64 `json:"version"`
}

var jobs = op.Declare(secrets.Ops, &job.BuiltIn{
	Name:    "rotate_secret",
	Restart: "call secret.start_rotation instead",
	Ended: func(tx *op.Tx, j job.Job) {
		s, _ := secrets.Find(tx, urn.ID(j.ConcurrencyKey))
		if r := open(tx, s); r.State == Running && r.JobID == j.ID {
			r.fail(Unknown, "job_"+j.Status)
		}
	},
})

// Start enqueues the job of a rotation.
var Start = op.NewCommand(secrets.Ops, op.Spec[secrets.Input, secrets.RotationStatus]{
	Name:    "start_rotation",
	Since:   feature.Secrets,
	Summary: "Start to rotate a secret together with its external system.",
	Doc: "For its managers. It enqueues the job weir.rotate_secret in the queue of the secret's rotation settings. " +
		"After an unknown outcome, the job gets the same candidate and probe: true.",
	Route:   "POST /v1/secrets/{id}/rotation",
	Access:  op.Anyone(ActionStart),
	Faults:  secrets.ManagerFaults(fault.PreconditionFailed, fault.QuotaExceeded),
	Example: exampleInput,
	Result:  example(Running),
	Undo:    op.Final("a worker may have changed the external system; use secret.fail"),
}, func(tx *op.Tx, in secrets.Input) (none secrets.RotationStatus, _ error) {
	s, err := secrets.FindOpen(tx.View(), ActionStart, in.ID)
	if err != nil {
		return none, err
	}
	r := open(tx, s)
	if r.State == Running {
		return none, r.wrongState("wait for its job, or end it with secret.fail")
	}
	if f := r.start(); f != nil {
		return none, f
	}
	return r.status(), nil
})

// start moves a rotation from Idle or Unknown to Running. A fault changes nothing.
func (r *rotation) start() *fault.Fault {
	s, queue := r.secret, settingsOf(r.secret).Queue
	origin := job.Origin{OwnerID: s.OwnerID, ScopeID: s.ScopeID, OrgID: s.OrgID}
	switch _, paused := system.Paused(r.tx); {
	case queue == "":
		return fault.New(fault.PreconditionFailed, "the secret has no queue for rotations; set rotation.queue with secret.update, or use secret.rotate")
	case inherited(r.tx, s):
		return inheritedFault()
	case !s.Accepted(r.tx):
		return fault.New(fault.PreconditionFailed, "the owner has not accepted the secret; it must call offer.accept, and then set the rotation again")
	case paused:
		return pausedFault()
	case !job.MayRun(r.tx.View(), &origin):
		return fault.New(fault.PreconditionFailed, "the owner of the secret is not active, or cannot write to its scope; restore that, or transfer the secret")
	}
	p := Payload{Probe: r.State == Unknown, SecretID: s.ID, Slot: r.Slot, Version: r.Version}
	if r.candidate() == nil {
		p.Slot, p.Version = r.unusedSlot(), s.NewestVersion+1
	}
	payload, _ := op.Marshal(p) // it has only strings, a number and a Boolean
	id, f := jobs.Enqueue(r.tx, job.Definition{
		Queue: queue, ConcurrencyKey: string(s.ID), MaxAttempts: 10, Backoff: job.Backoff{BaseSeconds: new(1)}, TimeoutSeconds: 3600,
		Grant: []keyscope.Scope{"secret.candidate", "secret.confirm", "secret.fail"},
	}, origin, payload)
	if f != nil {
		return f
	}
	r.row = row{SecretID: s.ID, State: Running, JobID: id, Version: p.Version, Slot: p.Slot, Probe: p.Probe, Overdue: r.Overdue}
	r.tx.Record(s.Record(ActionStart, r.facts(fault.Member{Name: "probe", Value: p.Probe})...))
	r.save()
	return nil
}

// unusedSlot returns the account that the active version does not belong to; empty without slots.
func (r *rotation) unusedSlot() string {
	active, _ := r.secret.FindVersion(r.tx, r.secret.ActiveVersion)
	for _, slot := range settingsOf(r.secret).Slots {
		if slot != r.secret.SlotOf(active) {
			return slot
		}
	}
	return ""
}

// facts returns the metadata of an audit entry about the rotation.
func (r *row) facts(more ...fault.Member) []fault.Member {
	return append(more, fault.Member{Name: "job_id", Value: string(r.JobID)}, fault.Member{Name: "version", Value: r.Version})
}

func (r *row) wrongState(fix string) *fault.Fault {
	return fault.New(fault.InvalidTransition, "the state of the rotation is %s; %s", r.State, fix).With("state", r.State)
}

func pausedFault() *fault.Fault {
	return fault.New(fault.PreconditionFailed, "the cluster is paused, so secrets are not rotated; an administrator must call cluster.resume first")
}

var exampleInput = secrets.Input{ID: secrets.ExampleID}

func example(state string) secrets.RotationStatus {
	return secrets.RotationStatus{SecretID: secrets.ExampleID, State: state, JobID: "job_01890a5d0c1e7000a000000000000070", Version: 2, Slot: "app_b"}
}
