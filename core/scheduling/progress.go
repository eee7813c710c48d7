package scheduling

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// LastRun describes the last occurrences of a schedule.
type LastRun struct {
	LastRunAt      state.Time `cbor:"1,keyasint,omitempty" json:"last_run_at,omitzero" doc:"the last occurrence that created a job"`
	LastJobID      urn.ID     `cbor:"2,keyasint,omitempty" json:"last_job_id,omitempty" doc:"that job"`
	LastSkippedAt  state.Time `cbor:"3,keyasint,omitempty" json:"last_skipped_at,omitzero" doc:"the last occurrence that was skipped"`
	LastSkipReason string     `cbor:"4,keyasint,omitempty" json:"last_skip_reason,omitempty" doc:"why it was skipped: access-revoked, scope-frozen, too-late, overlap, duplicate, quota-exceeded or restored"`
}

// Progress is the volatile state of a schedule. Its occurrences are those without jitter.
type Progress struct {
	ID urn.ID `cbor:"1,keyasint"`
	// Revision is the revision of the last change. A Firing that is based on another one is ignored.
	Revision uint64 `cbor:"2,keyasint"`
	// Anchor is the time from which an interval counts.
	Anchor state.Time `cbor:"3,keyasint,omitempty"`
	// After is the time up to which all occurrences have run or were dropped.
	After state.Time `cbor:"4,keyasint"`
	// Next and Then are the following two occurrences. They are 0 if the leader has yet to compute them.
	Next state.Time `cbor:"5,keyasint,omitempty"`
	Then state.Time `cbor:"6,keyasint,omitempty"`
	// DueAt is when the leader must propose a Firing; 0 unless the schedule is active. It is never before the time of its write.
	DueAt   state.Time `cbor:"7,keyasint,omitempty"`
	LastRun `cbor:"8,keyasint"`
	// OwnerID and OrgID repeat the schedule's, from feature.OrgRecords on.
	OwnerID urn.ID `cbor:"9,keyasint,omitempty"`
	OrgID   urn.ID `cbor:"10,keyasint,omitempty"`
	// Waits is set instead of DueAt while the schedule is in a backlog. PostponedAt is when it last joined one.
	Waits       bool       `cbor:"11,keyasint,omitempty"`
	PostponedAt state.Time `cbor:"12,keyasint,omitempty"`
	// Prepaid is the number of bytes that were charged for occurrences that have yet to run.
	Prepaid int64 `cbor:"13,keyasint,omitempty"`
}

var (
	byDueTime = state.IndexOn(key.ScheduleDue, func(p *Progress) []any { return state.If(p.DueAt != 0, p.DueAt, p.ID) })
	progress  = state.NewTable(state.Spec[Progress]{
		Space:      key.ScheduleProgress,
		Parts:      func(p *Progress) []any { return []any{p.ID} },
		Indexes:    []*state.Index[Progress]{byDueTime, inBacklog},
		References: func(p *Progress, to func(key.Key)) { to(state.Key(key.Schedule, p.ID)) },
	})
)

// ProgressOf returns the progress of a schedule. The view must be of the newest state.
func ProgressOf(v state.View, id urn.ID) *Progress {
	return progress.FindOr(v, &Progress{ID: id})
}

// ByDueTime returns the progress of the active schedules, ordered by DueAt and ID. It begins at a time, or after the schedule
// with that time and an ID.
func ByDueTime(v state.View, from state.Time, after urn.ID) *state.Rows[Progress] {
	r := state.Range{Prefix: state.Key(key.ScheduleDue), After: state.Key(key.ScheduleDue, from)}
	if after != "" {
		r.After = state.Key(key.ScheduleDue, from, after)
	}
	return byDueTime.Open(v, r)
}

// follow adapts the progress to a change of its schedule, and decides whether the schedule is finished. Occurrences from before
// a new timing or the end of a pause never run.
func (p *Progress) follow(s, before *Row, now state.Time, forecast *Forecast) {
	if s.StartAt != before.StartAt && s.StartAt != 0 || s.StartAt > now {
		p.Anchor = s.StartAt
	} else if s.IntervalSeconds != before.IntervalSeconds || before.StartAt > now {
		p.Anchor = now
	}
	if s.Status != Active && s.Status != Finished {
		return
	}
	if s.Timing != before.Timing || before.Status != Active {
		p.After = max(now, s.StartAt-1)
		if s.Cron != "" {
			p.Next, p.Then = forecast.after(s.Timing, p.After)
		} else {
			series := s.series(p, nil)
			p.Next = series.After(p.After)
			p.Then = series.After(p.Next)
		}
	}
	s.Status = Active
	if s.endsBefore(max(p.Next, p.After+1)) {
		s.Status = Finished
	}
}

func (s *Row) endsBefore(t state.Time) bool { return s.EndAt != 0 && s.EndAt < t }

// nextRun returns the next occurrence with its jitter; 0 if there is none, or if it is not computed yet.
func (p *Progress) nextRun(s *Row) state.Time {
	if s.Status != Active || p.Next == 0 {
		return 0
	}
	return s.RunAt(p.Next, p.Then)
}

func (p *Progress) put(tx *op.Tx, s *Row) {
	if feature.OrgRecords.Enabled(tx) {
		p.OwnerID, p.OrgID = s.OwnerID, s.OrgID
	}
	p.Revision, p.DueAt = tx.Revision(), 0
	if s.Status == Active && !p.Waits {
		p.DueAt = max(p.nextRun(s), tx.Time())
	}
	progress.Put(tx.Tx, p)
}
