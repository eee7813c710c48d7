package scheduling

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// The reasons why an occurrence creates no job.
const (
	SkipAccessRevoked = job.CodeAccessRevoked
	SkipScopeFrozen   = "scope-frozen"
	SkipTooLate       = "too-late"
	SkipOverlap       = "overlap"
	SkipDuplicate     = "duplicate"
	SkipRestored      = job.CodeRestored
)

const (
	// MaxFirings is the maximum number of schedules in one call of Fire.
	MaxFirings = 500
	// A call leaves the remaining schedules to the next one after this number of audit entries or of bytes in finished schedules.
	maxRecords   = 200
	maxRewritten = 1 << 20
	// maxKeys does the same for the keys of schedules and their accounts. The rest of a command is for jobs and audit entries.
	maxKeys = 2100

	// misfireGrace is how late an occurrence can be with MisfireSkip.
	misfireGrace = state.Minute
	// postponement is the pause after the leader has failed to compute the times of a schedule.
	postponement = state.Minute
)

// Firing contains the occurrences of one schedule, without jitter, as the leader has computed them.
type Firing struct {
	ID       urn.ID       `json:"id" op:"required,id=sch" doc:"the schedule"`
	Revision uint64       `json:"revision" doc:"the revision of the progress that the times are based on"`
	Due      []state.Time `json:"due,omitempty" op:"max=100" doc:"the newest occurrences that are due, as many as misfire allows, oldest first"`
	Next     state.Time   `json:"next,omitzero" doc:"the occurrence after these, if there is one"`
	Then     state.Time   `json:"then,omitzero" doc:"the occurrence after that one"`
	Failed   bool         `json:"failed,omitempty" doc:"the times could not be computed; the schedule is due again in a minute"`
}

// FireInput contains schedules that are due by the clock of the leader.
type FireInput struct {
	Items []Firing `json:"items" op:"required,max=500" doc:"the schedules, at most 500"`
}

// FireResult is the result of Fire.
type FireResult struct {
	Advanced int `json:"advanced" doc:"the number of schedules that were moved; the others had changed, were not due at the time of the log, or did not fit"`
}

// Fire creates the jobs of schedules and moves them. A firing takes effect at most once, whichever node proposes it.
var Fire = op.NewCommand(Ops, op.Spec[FireInput, FireResult]{
	Name:    "fire",
	Since:   feature.Jobs,
	Summary: "Create the jobs of schedules that are due.",
	Access:  op.Internal("create"),
	Example: FireInput{Items: []Firing{{ID: exampleID, Revision: 42, Due: []state.Time{sample.Time}, Next: sample.Time + state.Minute, Then: sample.Time + 2*state.Minute}}},
	Undo:    op.Final("the time has passed"),
	Growth:  true,
}, func(tx *op.Tx, in FireInput) (out FireResult, _ error) {
	if _, paused := system.Paused(tx); paused {
		return out, nil
	}
	r := &firingRun{
		tx: tx, view: tx.View(), jobs: job.NewBatch(tx), meter: meter{tx: tx, byAccount: map[growth.Account]*usage{}},
		droppedUntil: droppedUntil(tx), obstacles: map[[3]urn.ID]string{},
	}
	for i := 0; i < len(in.Items) && !r.full() && (i == 0 || state.HasRoom(tx)); i++ {
		state.Charge(tx, state.RecordWork)
		if r.fire(&in.Items[i]) {
			out.Advanced++
		}
	}
	r.jobs.Commit()
	r.meter.commit()
	return out, nil
})

// firingRun is one call of Fire.
type firingRun struct {
	tx           *op.Tx
	view         *op.View
	jobs         *job.Batch
	meter        meter
	droppedUntil state.Time
	// rewritten is the size of the payloads of the schedules that have finished.
	rewritten int
	// obstacles caches Row.obstacle by owner, scope and organization.
	obstacles map[[3]urn.ID]string
}

func (r *firingRun) full() bool {
	if keys, _ := r.tx.Writes(); keys+2*len(r.meter.inOrder) >= maxKeys && feature.TenantLimits.Enabled(r.tx) {
		return true
	}
	return r.jobs.Full() || r.rewritten >= maxRewritten || len(r.tx.Records()) >= maxRecords
}

// fire applies a firing, and reports whether it took effect.
func (r *firingRun) fire(f *Firing) bool {
	now, p := r.tx.Time(), ProgressOf(r.tx, f.ID)
	if p.Revision != f.Revision || p.DueAt == 0 || p.DueAt > now {
		return false
	}
	if f.Failed {
		p.Revision, p.DueAt = r.tx.Revision(), now+postponement
		progress.Put(r.tx.Tx, p)
		return true
	}
	s, _ := Find(r.tx, f.ID)
	state.Charge(r.tx, s.work()+len(f.Due)*4*state.StepWork)
	if n := len(f.Due); n > 0 && (f.Due[0] <= p.After || s.RunAt(f.Due[n-1], f.Next) > now) {
		return false // the clock of the leader is ahead of the log
	}
	times, done := slices.Concat(f.Due, []state.Time{f.Next, f.Then}), 0
	if p.Prepaid > 0 && len(f.Due) > 0 && f.Due[0] > p.Next && p.Next != 0 {
		p.LastSkippedAt, p.LastSkipReason = p.Next, ReasonQuota // newer occurrences have replaced the one that was postponed
	}
	for ; done < len(f.Due) && !r.jobs.Full(); done++ {
		used := r.meter.of(s.account())
		if !used.room && p.Prepaid < s.jobBytes() {
			postpone(r.tx, s, p)
			break
		}
		used.add(p, r.occur(s, p, s.RunAt(times[done], times[done+1])))
		p.After = times[done]
	}
	p.Next, p.Then = times[done], times[done+1]
	if p.Next == 0 || s.endsBefore(p.Next) {
		p.Waits = false
		schedules.SetStatus(r.tx, "finish", s, Finished)
		r.rewritten += len(s.Job.Sealed)
	}
	p.put(r.tx, s)
	return true
}

// occur creates the job for an occurrence, or skips it, and returns the bytes to charge. Only the first of consecutive skips with one
// reason is recorded.
func (r *firingRun) occur(s *Row, p *Progress, at state.Time) (bytes int64) {
	reason := r.reasonToSkip(s, at)
	if reason == "" {
		switch id, created, f := r.jobs.Add(&s.Job, s.origin(at), at); {
		case created:
			p.LastRunAt, p.LastJobID = at, id
			return s.jobBytes()
		case f != nil:
			reason = string(f.Code)
		default:
			reason = SkipDuplicate
		}
	}
	if reason != p.LastSkipReason || p.LastRunAt > p.LastSkippedAt {
		r.tx.Record(schedules.Entry("skip", s, fault.Member{Name: "reason", Value: reason}))
		bytes = entryBytes
	}
	p.LastSkippedAt, p.LastSkipReason = at, reason
	return bytes + skipBytes
}

func (r *firingRun) reasonToSkip(s *Row, at state.Time) string {
	switch late := r.tx.Time() - at; {
	case at <= r.droppedUntil:
		return SkipRestored
	case s.Misfire == MisfireSkip && late > misfireGrace, s.MaxLatenessSeconds != 0 && late > state.Time(s.MaxLatenessSeconds)*state.Second:
		return SkipTooLate
	case s.Restrictions.GrantRevoked(r.tx, s.OwnerID):
		return SkipAccessRevoked
	}
	access := [3]urn.ID{s.OwnerID, s.ScopeID, s.OrgID}
	obstacle, known := r.obstacles[access]
	if !known {
		obstacle = s.obstacle(r.view)
		r.obstacles[access] = obstacle
	}
	return cmp.Or(obstacle, r.overlap(s))
}

func (r *firingRun) overlap(s *Row) string {
	if s.Overlap == OverlapAllow {
		return ""
	}
	if queued, running := r.jobs.OfSchedule(s.ID); queued > 0 || running > 1 || running > 0 && s.Overlap == OverlapForbid {
		return SkipOverlap
	}
	return ""
}
