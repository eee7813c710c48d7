package rotation

import (
	"cmp"
	"encoding/base64"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

const (
	// drawnBytes is the entropy of a value that Candidate draws.
	drawnBytes = 32
	stepDoc    = "For the job of the rotation and the managers of the secret. "
)

// openStep returns the rotation of a secret that the caller manages. The token of a job is accepted only for its own rotation.
func openStep(tx *op.Tx, action string, id urn.ID) (*rotation, error) {
	s, err := secrets.FindOpen(tx.View(), action, id)
	if err != nil {
		return nil, err
	}
	r := open(tx, s)
	if caller := job.OfCaller(tx); caller != "" && caller != r.JobID {
		f := fault.New(fault.PermissionDenied, "the token belongs to a job that does not run the current rotation of this secret; stop working on the job")
		return nil, &op.AccessDenied{Fault: f, Action: action, Target: secrets.Target(id), Decision: op.Decision{Visible: true}}
	}
	return r, nil
}

// checkRunning returns a fault unless the rotation to a version is running.
func (r *row) checkRunning(version uint64) *fault.Fault {
	switch {
	case r.State != Running:
		return r.wrongState("call secret.start_rotation first")
	case version != r.Version:
		return fault.New(fault.InvalidTransition, "the running rotation has version %d; name that version", r.Version).With("state", r.State)
	}
	return nil
}

// CandidateInput contains the next value of a secret, or asks for a random one.
type CandidateInput struct {
	secrets.Input
	Value  string          `json:"value,omitempty" op:"secret,min=1,verbatim" doc:"the new value: 1 byte to 64 KiB of UTF-8; default: 43 random characters. It is ignored if the rotation has a candidate"`
	Sealed *secrets.Sealed `json:"sealed,omitempty" op:"prepared" doc:"the value, encrypted"`
}

// Candidate stores the value of a running rotation, and returns it.
var Candidate = op.NewCommand(secrets.Ops, op.Spec[CandidateInput, secrets.Value]{
	Name:    "candidate",
	Since:   feature.Secrets,
	Summary: "Store and return the next value of a running rotation, before the external system is changed.",
	Doc:     stepDoc + "A repeated call returns the stored value, so always use the value in the reply. Each call is recorded as a read.",
	Route:   "POST /v1/secrets/{id}/rotation/candidate",
	Access:  op.Anyone(secrets.ActionRotate),
	Faults:  secrets.ManagerFaults(fault.PayloadTooLarge, fault.PreconditionFailed, fault.DependencyUnavailable),
	Example: CandidateInput{Input: exampleInput},
	Result:  secrets.Value{SecretID: secrets.ExampleID, Name: "db", Version: 2, Slot: "app_b", Value: "example"},
	Undo:    op.Final("the external system may accept the value; use secret.fail"),
	Normalize: func(in *CandidateInput) *fault.Fault {
		if in.Value == "" {
			return nil
		}
		return secrets.CheckValue(in.Value)
	},
	Needs: secrets.Needs,
	Prepare: func(env op.Env, in *CandidateInput) (_ string, err error) {
		in.Sealed, err = secrets.Seal(env, in.ID, cmp.Or(in.Value, base64.RawURLEncoding.EncodeToString(env.Random(drawnBytes))))
		in.Value = ""
		return "", err
	},
	Options: []op.Option{secrets.Disclosure(secrets.ActionRead)},
	Frozen:  op.RotatesKey,
}, func(tx *op.Tx, in CandidateInput) (none secrets.Value, _ error) {
	r, err := openStep(tx, secrets.ActionRotate, in.ID)
	if err != nil {
		return none, err
	}
	if f := r.checkRunning(r.Version); f != nil {
		return none, f
	}
	if _, paused := system.Paused(tx); paused {
		return none, pausedFault()
	}
	if inherited(tx, r.secret) {
		return none, inheritedFault()
	}
	v := r.candidate()
	if v == nil {
		if v, err = r.secret.AddCandidate(tx, in.Sealed, r.Slot, ""); err != nil {
			return none, err
		}
		r.secret.Save(tx, secrets.ActionUpdate, r.facts()...)
	}
	if job.OfCaller(tx) != "" {
		r.FirstKey = cmp.Or(r.FirstKey, tx.Caller.Credential)
		r.save()
	}
	return r.secret.Read(tx, secrets.ActionRead, v, fault.Member{Name: "job_id", Value: string(r.JobID)}), nil
})

// StepInput names a rotation.
type StepInput struct {
	secrets.Input
	Version uint64 `json:"version" op:"required,min=1" doc:"number of the candidate, as in the payload of the job"`
}

// Confirm makes the candidate the active version.
var Confirm = op.NewCommand(secrets.Ops, op.Spec[StepInput, secrets.RotationStatus]{
	Name:    "confirm",
	Since:   feature.Secrets,
	Summary: "Make the candidate the active version, after a login with it has succeeded.",
	Doc:     stepDoc + "A repeated call returns the same result. The job is not handed out again.",
	Route:   "POST /v1/secrets/{id}/rotation/confirm",
	Access:  op.Anyone(secrets.ActionRotate),
	Faults:  secrets.ManagerFaults(),
	Example: StepInput{exampleInput, 2},
	Result:  example(Idle),
	Undo:    op.Final("the external system may accept only the new value; use secret.restore"),
	Relief:  true, // without slots, the active version no longer works
	Frozen:  op.RotatesKey,
}, func(tx *op.Tx, in StepInput) (secrets.RotationStatus, error) {
	return report(tx, secrets.ActionRotate, in, confirmed, func(r *rotation) *fault.Fault {
		v := r.candidate()
		if v == nil {
			return fault.New(fault.InvalidTransition, "the rotation has no candidate yet; call secret.candidate, and set its value in the external system").With("state", r.State)
		}
		r.secret.Activate(tx, v, 0)
		r.secret.Save(tx, secrets.ActionRotate, r.facts()...)
		r.end(Idle)
		return nil
	})
})

// FailInput reports that a rotation did not succeed.
type FailInput struct {
	StepInput
	Outcome string `json:"outcome" op:"required,enum=unchanged|unknown" doc:"unchanged if the external system certainly does not have the candidate, otherwise unknown"`
}

// Fail ends a rotation without changing the active version.
var Fail = op.NewCommand(secrets.Ops, op.Spec[FailInput, secrets.RotationStatus]{
	Name:    "fail",
	Since:   feature.Secrets,
	Summary: "End a running rotation without changing the active version.",
	Doc: stepDoc + "The outcome unchanged destroys the candidate; unknown keeps it for the next start. If an earlier attempt of the job has received " +
		"the candidate, unchanged counts as unknown, unless the job has probe. A repeated call returns the same result.",
	Route:   "POST /v1/secrets/{id}/rotation/fail",
	Access:  op.Anyone(ActionFail),
	Faults:  secrets.ManagerFaults(),
	Example: FailInput{StepInput{exampleInput, 2}, Unknown},
	Result:  example(Unknown),
	Undo:    op.Final("start the rotation again"),
	Relief:  true,
	Frozen:  op.RotatesKey,
}, func(tx *op.Tx, in FailInput) (secrets.RotationStatus, error) {
	return report(tx, ActionFail, in.StepInput, in.Outcome, func(r *rotation) *fault.Fault {
		if in.Outcome == Unchanged && !r.Probe && job.OfCaller(tx) != "" && r.FirstKey != "" && r.FirstKey != tx.Caller.Credential {
			r.fail(Unknown, "earlier_attempt")
		} else {
			r.fail(in.Outcome, "reported")
		}
		return nil
	})
})

// report calls end with a running rotation, unless the call repeats the one that has ended it.
func report(tx *op.Tx, action string, in StepInput, outcome string, end func(r *rotation) *fault.Fault) (none secrets.RotationStatus, _ error) {
	r, err := openStep(tx, action, in.ID)
	if err != nil {
		return none, err
	}
	if r.State == Running {
		op.EndProbe(tx)
	}
	if r.Reported == outcome && r.Version == in.Version {
		return r.status(), nil
	}
	if f := r.checkRunning(in.Version); f != nil {
		return none, f
	}
	r.Reported = outcome
	if f := end(r); f != nil {
		return none, f
	}
	return r.status(), nil
}

// fail ends a running rotation with the outcome Unchanged or Unknown.
func (r *rotation) fail(outcome, cause string) {
	facts := r.facts(fault.Member{Name: "outcome", Value: outcome}, fault.Member{Name: "cause", Value: cause})
	if v := r.candidate(); v != nil && outcome == Unchanged {
		r.secret.DestroyVersion(r.tx, v)
	}
	r.tx.Record(r.secret.Record(ActionFail, facts...))
	if outcome == Unknown {
		r.end(Unknown)
		return
	}
	r.Overdue.RetryAt = r.tx.Time() + min(state.Hour<<min(r.Overdue.Failures, 5), state.Day)
	r.Overdue.Failures++
	r.end(Idle)
}

// end sets a state other than Running, and keeps the job from running again.
func (r *rotation) end(state string) {
	r.State = state
	r.save()
	job.Stop(r.tx, r.JobID)
}
