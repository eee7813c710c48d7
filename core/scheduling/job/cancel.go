package job

import (
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
)

// Cancel ends a job that waits, or asks its worker to stop.
var Cancel = op.NewCommand(Ops, op.Spec[Input, Job]{
	Name:    "cancel",
	Since:   feature.Jobs,
	Summary: "Cancel a job that you own, whose scope you administer, or whose organization you own.",
	Doc:     "A running job gets cancel_requested. It is completed if its worker acknowledges it, and cancelled if the attempt ends in any other way.",
	Route:   "POST /v1/jobs/{id}/cancel",
	Access:  op.Anyone("update"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.InvalidTransition},
	Example: Input{ID: exampleID},
	Result:  example(Cancelled),
	Undo:    op.Final("enqueue the job again"),
	Relief:  true,
	Frozen:  op.EndsEffect,
}, func(tx *op.Tx, in Input) (Job, error) {
	v, b := tx.View(), newBatch(tx, actionCancel)
	j, err := findVisible(v, b.store, "update", in.ID)
	switch {
	case err != nil:
		return Job{}, err
	case !j.owned().Allows(v, owned.Managers):
		f := fault.New(fault.PermissionDenied, "only the owner of the job and the administrators of its scope can cancel it")
		return Job{}, &op.AccessDenied{Fault: f, Action: "update", Target: op.Target{Entity: Entity, ID: j.ID}, Decision: op.Decision{Visible: true}}
	case j.ended():
		return Job{}, j.inWrongStatus("the job is %s, so it cannot be cancelled", j.Status)
	}
	b.cancel(j)
	b.Commit()
	return j.show(v), nil
})

// cancel ends a job that waits, and marks one that runs.
func (b *Batch) cancel(j *row) {
	switch {
	case j.Status == Queued:
		b.apply(j, transition{outcome: Cancelled})
	case !j.CancelRequested:
		b.store.update(j, func() { j.CancelRequested = true })
		b.list(j, audit.JobChange{Outcome: CancelRequested})
	}
}
