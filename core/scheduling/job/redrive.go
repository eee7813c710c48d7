package job

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// Redrive queues a dead job again.
var Redrive = op.NewCommand(Ops, op.Spec[Input, Job]{
	Name:    "redrive",
	Since:   Since,
	Summary: "Queue a dead job again, with all its attempts.",
	Route:   "POST /v1/jobs/{id}/redrive",
	Access:  op.Anyone("update"),
	Faults:  []fault.Code{fault.NotFound, fault.InvalidTransition, fault.AlreadyExists, fault.QuotaExceeded},
	Example: Input{ID: exampleID},
	Result:  example(Queued),
	Undo:    op.Final("cancel the job; a worker may have run it already"),
}, func(tx *op.Tx, in Input) (Job, error) {
	v, b := tx.View(), newBatch(tx, actionRedrive)
	j, err := findVisible(v, b.store, "update", in.ID)
	if err != nil {
		return Job{}, err
	}
	if j.Status != Dead {
		return Job{}, fault.New(fault.InvalidTransition, "the job is %s; only a dead job can be redriven", j.Status).With("status", j.Status)
	}
	if builtIns[j.Name] != nil {
		return Job{}, fault.New(fault.InvalidTransition, "the job %s cannot be redriven; %s", j.Name, builtIns[j.Name].Restart).With("status", j.Status)
	}
	if other := b.store.duplicate(j); other != nil {
		return Job{}, fault.New(fault.AlreadyExists, "the job %s has the same unique key; cancel it, or wait until it has ended", other.ID)
	}
	if f := b.checkRoom(j); f != nil {
		return Job{}, f
	}
	b.store.update(j, func() {
		j.Revision, j.Progress = tx.Revision(), Progress{Status: Queued, AvailableAt: tx.Time(), CreatedAt: j.CreatedAt, KeyID: j.KeyID}
	})
	b.list(j, audit.JobChange{Outcome: Redriven})
	b.Commit()
	return j.show(v), nil
})
