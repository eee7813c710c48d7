package deployments

import (
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

const (
	// JobName is the name of the jobs that carry out deployments. Callers cannot enqueue it.
	JobName  = "weir.deploy"
	attempts = 3
	// expiry is the deadline that fails a deployment for which no worker comes. It follows the timeouts of all attempts by patience.
	expiry   = "deployment"
	patience = state.Hour
)

// Payload is the input of a job.
type Payload struct {
	DeploymentID urn.ID `json:"deployment_id"`
}

// QueueOf returns the queue for the jobs of a target.
func QueueOf(target urn.ID) string { return "deploy." + string(target) }

// origin has no restrictions, since the job has no grant.
func (t *TargetRow) origin() job.Origin {
	return job.Origin{OwnerID: t.RunnerID, ScopeID: t.ScopeID, OrgID: t.OrgID}
}

func (t *TargetRow) definition() job.Definition {
	return job.Definition{
		Queue: QueueOf(t.ID), ConcurrencyKey: string(t.ID), MaxAttempts: attempts, Backoff: job.Backoff{BaseSeconds: new(1)},
		VisibilitySeconds: 20, TimeoutSeconds: t.TimeoutSeconds,
	}
}

var jobs = op.Declare(Ops, &job.BuiltIn{
	Name:    "deploy",
	Restart: "create another deployment instead",
	// The program of a cancelled deployment can run until its lease ends.
	Exclusive: true,
	Ended: func(tx *op.Tx, j job.Job) {
		switch d, ok := find(tx, progressOf(tx, urn.ID(j.ConcurrencyKey)).RunningID); {
		case !ok || d.JobID != j.ID: // the deployment was cancelled before
		case j.Status == job.Completed:
			d.complete(tx)
		case j.Status == job.Dead:
			d.end(tx, Failed, EndJobDead)
		default:
			d.end(tx, Failed, EndJobCancelled)
		}
	},
})

var _ = op.NewDeadline(Ops, op.Deadline{Kind: expiry, Handle: func(tx *op.Tx, id string) error {
	d, ok := find(tx, urn.ID(id))
	switch {
	case !ok || d.Status != Deploying:
	case d.canWait(tx):
		deadline.Set(tx, expiry, id, tx.Time()+patience)
	default:
		d.abort(tx, EndExpired)
	}
	return nil
}})

// canWait reports whether the job runs, or a pause keeps workers from reserving it.
func (d *Summary) canWait(v state.View) bool {
	j, _ := job.Find(v, d.JobID)
	_, paused := system.Paused(v)
	return j.Status == job.Running || paused || job.IsPaused(v, QueueOf(d.TargetID), d.ScopeID)
}

func (d *Summary) complete(tx *op.Tx) {
	d.Status, d.DeployedAt = Deployed, tx.Time()
	d.save(tx, ActionComplete)
	deadline.Set(tx, expiry, string(d.ID), 0)
	noteFree(tx, d.TargetID)
	if undone, ok := find(tx, d.RollbackOf); ok {
		undone.Status, undone.RolledBackAt = RolledBack, tx.Time()
		undone.save(tx, ActionRollback, fault.Member{Name: "rolled_back_by", Value: string(d.ID)})
	}
}

// end gives a deployment the status Failed or Cancelled.
func (d *Summary) end(tx *op.Tx, status, reason string) {
	action := ActionCancel
	d.Status, d.EndReason = status, reason
	if status == Failed {
		action, d.FailedAt = ActionFail, tx.Time()
		deadline.Set(tx, expiry, string(d.ID), 0)
		noteFree(tx, d.TargetID)
	} else {
		d.CancelledAt = tx.Time()
	}
	d.save(tx, action, fault.Member{Name: "end_reason", Value: reason})
}

// abort fails a running deployment, and asks its worker to stop.
func (d *Summary) abort(tx *op.Tx, reason string) {
	d.end(tx, Failed, reason)
	job.Stop(tx, d.JobID)
}

// Cancel ends a deployment that is pending or runs.
var Cancel = op.NewCommand(Ops, op.Spec[Input, Deployment]{
	Name: "cancel", Since: feature.Deployments, Summary: "Cancel a deployment that is pending or runs.",
	Route:  "POST /v1/deployments/{id}/cancel",
	Doc:    "A pending one becomes cancelled. A running one becomes failed, its worker is asked to stop, and the target is dirty.",
	Access: op.Anyone(ActionCancel).InHandler(deployers, fault.NotFound, fault.PermissionDenied, fault.InvalidTransition),
	Undo:   op.Final(isFinal), Relief: true, Example: Input{example.ID}, Result: exampleCancelled(),
	Frozen: op.EndsEffect,
}, func(tx *op.Tx, in Input) (none Deployment, _ error) {
	d, err := findOwn(tx.View(), ActionCancel, in.ID)
	if err == nil {
		err = tx.CheckRules(ActionCancel, op.Scope(d.ScopeID))
	}
	switch {
	case err != nil:
		return none, err
	case d.Status == Pending:
		d.end(tx, Cancelled, EndCancelled)
	case d.Status == Deploying:
		d.abort(tx, EndCancelled)
	default:
		return none, d.inWrongStatus()
	}
	return d.show(tx.View(), obstacles{}), nil
})
