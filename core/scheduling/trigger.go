package scheduling

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/tenancy/growth"
)

// Trigger creates a job of a schedule now.
var Trigger = op.NewCommand(Ops, op.Spec[Input, job.NewJob]{
	Name:    "trigger",
	Since:   feature.Jobs,
	Summary: "Create one job of a schedule now, without moving its times.",
	Doc:     "It also works while the schedule is paused or finished, and ignores overlap.",
	Route:   "POST /v1/schedules/{id}/trigger",
	Status:  201,
	Access:  schedules.Changed("trigger"),
	Faults:  []fault.Code{fault.PermissionDenied, fault.ScopeFrozen, fault.QuotaExceeded, fault.RateLimited},
	Example: Input{ID: exampleID},
	Result:  job.Enqueue.Result.(job.NewJob),
	Undo:    op.Final("cancel the job; a worker may have run it already"),
}, func(tx *op.Tx, in Input) (job.NewJob, error) {
	s, err := schedules.FindOpen(tx, "trigger", in.ID)
	if err != nil {
		return job.NewJob{}, err
	}
	if s.Restrictions.GrantRevoked(tx, s.OwnerID) {
		return job.NewJob{}, s.denied("trigger", "the grant of the schedule was revoked with all API keys of its owner; update the job of the schedule first")
	}
	switch s.obstacle(tx.View()) {
	case SkipAccessRevoked:
		return job.NewJob{}, s.denied("trigger", "the owner of the schedule is not active, or has lost access to its scope; restore the access first")
	case SkipScopeFrozen:
		return job.NewJob{}, fault.New(fault.ScopeFrozen, "the scope or organization of the schedule is frozen; unfreeze it first")
	}
	if f := growth.ScheduleBytes.Check(tx, tx.Time(), s.account()); f != nil {
		return job.NewJob{}, f
	}
	jobs := job.NewBatch(tx)
	id, created, f := jobs.Add(&s.Job, s.origin(tx.Time()), 0)
	if f != nil {
		return job.NewJob{}, f
	}
	jobs.Commit()
	if created {
		growth.ScheduleBytes.Spend(tx, s.account(), s.jobBytes())
	}
	shown, err := job.Get.Answer(tx.View(), job.Input{ID: id})
	if err != nil {
		return job.NewJob{}, err
	}
	return job.NewJob{Job: shown.(job.Job), Existing: !created}, nil
})
