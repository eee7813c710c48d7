package job

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
)

// Redrive queues a dead job again.
var Redrive = op.NewCommand(Ops, op.Spec[Input, Job]{
	Name:    "redrive",
	Since:   feature.Jobs,
	Summary: "Queue a dead job again, with all its attempts.",
	Route:   "POST /v1/jobs/{id}/redrive",
	Access:  op.Anyone("update"),
	Faults:  []fault.Code{fault.NotFound, fault.InvalidTransition, fault.AlreadyExists, fault.QuotaExceeded},
	Example: Input{ID: exampleID},
	Result:  example(Queued),
	Undo:    op.Final("cancel the job; a worker may have run it already"),
	Options: []op.Option{op.Changes(orgOfJob)},
}, func(tx *op.Tx, in Input) (Job, error) {
	v, b := tx.View(), newBatch(tx, actionRedrive)
	j, err := findVisible(v, b.store, "update", in.ID)
	if err != nil {
		return Job{}, err
	}
	if f := b.redrive(j); f != nil {
		return Job{}, f
	}
	b.Commit()
	return j.show(v), nil
})

// redrive queues a dead job. A fault changes nothing.
func (b *Batch) redrive(j *row) *fault.Fault {
	switch {
	case j.Status != Dead:
		return j.inWrongStatus("the job is %s; only a dead job can be redriven, and job.retry runs a waiting one now", j.Status)
	case j.builtIn(b.tx) != nil:
		return j.inWrongStatus("the job %s cannot be redriven; %s", j.Name, j.builtIn(b.tx).Restart)
	case feature.JobsOfArchivedOwners.Enabled(b.tx) && OwnerArchived(b.tx, j.OwnerID):
		return j.inWrongStatus("the owner of the job is archived; roll that back first, or discard the job")
	}

	if other := b.store.duplicate(j); other != nil {
		return fault.New(fault.AlreadyExists, "the job %s has the same unique key; cancel it, or wait until it has ended", other.ID)
	}

	if f := b.checkRoom(j); f != nil {
		return f
	}

	b.store.update(j, func() {
		j.Revision, j.Progress = b.tx.Revision(), Progress{Status: Queued, AvailableAt: b.tx.Time(), CreatedAt: j.CreatedAt, KeyID: j.KeyID}
	})

	b.list(j, audit.JobChange{Outcome: Redriven})
	return nil
}

func (j *row) inWrongStatus(format string, args ...any) *fault.Fault {
	return fault.New(fault.InvalidTransition, format, args...).With("status", j.Status)
}

// Retry ends the backoff or the delay of a job.
var Retry = op.NewCommand(Ops, op.Spec[Input, Job]{
	Name:    "retry",
	Since:   feature.JobManagement,
	Summary: "Make a job that waits for its next attempt, or for its delay, available now.",
	Doc:     "The job keeps its number of attempts. A job that is available already stays as it is.",
	Route:   "POST /v1/jobs/{id}/retry",
	Access:  op.Anyone("update"),
	Faults:  []fault.Code{fault.NotFound, fault.InvalidTransition},
	Example: Input{ID: exampleID},
	Result:  example(Queued),
	Undo:    op.Final("cancel the job; a worker may have run it already"),
	Options: []op.Option{op.Changes(orgOfJob)},
}, func(tx *op.Tx, in Input) (Job, error) {
	v, b := tx.View(), newBatch(tx, actionRetry)
	j, err := findVisible(v, b.store, "update", in.ID)
	switch {
	case err != nil:
		return Job{}, err
	case j.Status != Queued:
		return Job{}, j.inWrongStatus("the job is %s; only a queued job can be retried now, and job.redrive queues a dead one again", j.Status)
	case j.AvailableAt > v.Time:
		b.store.update(j, func() { j.AvailableAt = v.Time })
		b.list(j, audit.JobChange{Outcome: Expedited})
		b.Commit()
	}
	return j.show(v), nil
})

func orgOfJob(v *op.View, in Input) op.Target {
	j, _ := Find(v, in.ID)
	return op.Scope(j.OrgID)
}
