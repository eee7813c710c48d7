package scheduling

import (
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/urn"
)

// Archive ends a schedule.
var Archive = op.NewCommand(Ops, op.Spec[Input, Schedule]{
	Name:    "archive",
	Since:   feature.Jobs,
	Summary: "Archive a schedule; its existing jobs stay.",
	Route:   "DELETE /v1/schedules/{id}",
	Access:  schedules.Stopped("archive"),
	Example: Input{ID: exampleID},
	Result:  exampleWith(Archived),
	Undo:    op.Reversible("a rollback"),
	Relief:  true,
	Frozen:  op.EndsEffect,
}, func(tx *op.Tx, in Input) (Schedule, error) {
	return move(tx, "archive", in.ID, Archived, nil)
})

// Pause stops a schedule until Resume.
var Pause = op.NewCommand(Ops, op.Spec[Input, Schedule]{
	Name:    "pause",
	Since:   feature.Jobs,
	Summary: "Pause a schedule; its occurrences are dropped until it is resumed.",
	Route:   "POST /v1/schedules/{id}/pause",
	Access:  schedules.Stopped("pause", fault.InvalidTransition),
	Example: Input{ID: exampleID},
	Result:  exampleWith(Paused),
	Undo:    op.Reversible("schedule.resume"),
	Relief:  true,
	Frozen:  op.EndsEffect,
}, func(tx *op.Tx, in Input) (Schedule, error) { return move(tx, "pause", in.ID, Paused, nil) })

// ResumeInput is the input of Resume.
type ResumeInput struct {
	Input
	Forecast *Forecast `json:"forecast,omitempty" op:"prepared" doc:"the next occurrences of cron"`
}

// Resume makes a paused schedule active.
var Resume = op.NewCommand(Ops, op.Spec[ResumeInput, Schedule]{
	Name:    "resume",
	Since:   feature.Jobs,
	Summary: "Resume a paused schedule with its next occurrence from now.",
	Route:   "POST /v1/schedules/{id}/resume",
	Access:  schedules.Stopped("resume", fault.InvalidTransition),
	Example: ResumeInput{Input: Input{ID: exampleID}},
	Result:  example,
	Undo:    op.Reversible("schedule.pause"),
	Needs:   needs,
	Prepare: func(env op.Env, in *ResumeInput) (string, error) {
		timing, now, err := currentTiming(env, in.ID)
		in.Forecast, _ = newForecast(env, timing, now) // without it, the leader computes the next time
		return "", err
	},
}, func(tx *op.Tx, in ResumeInput) (Schedule, error) {
	return move(tx, "resume", in.ID, Active, in.Forecast)
})

// move pauses, resumes or archives a schedule.
func move(tx *op.Tx, action string, id urn.ID, status string, forecast *Forecast) (Schedule, error) {
	s, manages, err := schedules.FindStoppable(tx.View(), action, id)
	if err == nil && status != Archived {
		err = schedules.CheckOpen(tx, s)
	}
	if err != nil {
		return Schedule{}, err
	}
	if s.Status == Finished && status != Archived {
		return Schedule{}, fault.New(fault.InvalidTransition, "the schedule is finished; set a later end_at to continue it")
	}
	s.setStatus(tx, action, status, forecast)
	if !manages {
		return s.listed(tx.View()).withoutContent(), nil
	}
	return s.show(tx.View()), nil
}

const ownerDeadline = "schedule_owner"

var _ = op.NewDeadline(Ops, op.Deadline{Kind: ownerDeadline, Cause: deadline.OfPrincipal, Handle: archiveOwned})

// ArchiveOwned archives the first schedules of an archived principal.
func ArchiveOwned(tx *op.Tx, in identity.ArchiveInput) error { return archiveOwned(tx, string(in.ID)) }

// The most schedules, and bytes of their payloads, that one log entry archives for a principal.
const (
	maxArchived      = 100
	maxArchivedBytes = 512 << 10
)

// archiveOwned archives the schedules of an archived principal. A deadline continues with those that do not fit; they create no
// jobs meanwhile.
func archiveOwned(tx *op.Tx, owner string) error {
	if !job.OwnerArchived(tx, urn.ID(owner)) {
		return nil
	}
	var some []*Row
	size, more := 0, false
	for s := range openByOwner.Under(tx, owner) {
		if more = len(some) == maxArchived || size >= maxArchivedBytes; more {
			break
		}
		some, size = append(some, s), size+len(s.Job.Sealed)
	}
	for _, s := range some {
		s.setStatus(tx, "archive", Archived, nil)
	}
	if more {
		deadline.Set(tx, ownerDeadline, owner, tx.Time()+1)
	}
	return nil
}
