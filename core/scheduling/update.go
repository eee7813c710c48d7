package scheduling

import (
	"cmp"

	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// UpdateInput is the input of Update. Absent members keep their values.
type UpdateInput struct {
	ID                 urn.ID               `json:"id" op:"path,id=sch" doc:"ID of the schedule"`
	Name               op.Patch[string]     `json:"name,omitzero" op:"compared,max=128" doc:"display name"`
	ScopeID            op.Patch[urn.ID]     `json:"scope_id,omitzero" op:"id=scp|org" doc:"the scope of the schedule and its new jobs, in the same organization; null for none"`
	Cron               op.Patch[string]     `json:"cron,omitzero" op:"compared,max=1000" doc:"a cron expression; it replaces an interval"`
	Timezone           op.Patch[string]     `json:"timezone,omitzero" op:"compared,max=100" doc:"the IANA time zone of cron; null for UTC"`
	IntervalSeconds    op.Patch[int]        `json:"interval_seconds,omitzero" op:"min=1,max=31622400" doc:"the time between two occurrences; it replaces cron"`
	StartAt            op.Patch[state.Time] `json:"start_at,omitzero" doc:"no occurrence is earlier; null for no limit"`
	EndAt              op.Patch[state.Time] `json:"end_at,omitzero" doc:"no occurrence is later; null for no limit"`
	Misfire            string               `json:"misfire,omitempty" op:"enum=once|skip|all" doc:"after an outage: once runs the newest missed occurrence, skip only if it is at most 60 s late, all up to max_catch_up"`
	MaxCatchUp         int                  `json:"max_catch_up,omitempty" op:"min=1,max=100" doc:"the most missed occurrences that misfire all runs"`
	MaxLatenessSeconds op.Patch[int]        `json:"max_lateness_seconds,omitzero" op:"min=1,max=2147483647" doc:"occurrences that are later than this are skipped; null for no limit"`
	Overlap            string               `json:"overlap,omitempty" op:"enum=allow|forbid|queue_one" doc:"while an earlier job has not ended: allow creates another, forbid does not, queue_one allows one waiting job beside the running one"`
	JitterSeconds      op.Patch[int]        `json:"jitter_seconds,omitzero" op:"min=0,max=3600" doc:"delays each occurrence by a different time of up to this length"`
	Job                *job.Template        `json:"job,omitempty" doc:"replaces the queue, name, payload and all options of the jobs to create"`
	Forecast           *Forecast            `json:"forecast,omitempty" op:"prepared" doc:"the first occurrences of cron"`
}

// Update changes a schedule.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Schedule]{
	Name:    "update",
	Since:   feature.Jobs,
	Summary: "Change a schedule; its existing jobs stay as they are.",
	Doc: "Only for its owner. After a change of cron, interval_seconds, timezone or start_at, the next time is computed from now. " +
		"A finished schedule becomes active if it has occurrences again.",
	Route:     "PATCH /v1/schedules/{id}",
	Access:    op.Anyone("update"),
	Faults:    append(job.OriginFaults(), fault.PayloadTooLarge, fault.InvalidTransition, fault.OrgMismatch, fault.VersionConflict),
	Example:   UpdateInput{ID: exampleID, Cron: op.Put("30 8 * * MON-FRI")},
	Result:    example,
	Undo:      op.Reversible("schedule.update"),
	Versioned: true,
	Normalize: func(in *UpdateInput) *fault.Fault {
		if in.Job == nil {
			return nil
		}
		return in.Job.Validate("/job")
	},
	Explain: (*Schedule).warn,
	Needs:   needs,
	Prepare: func(env op.Env, in *UpdateInput) (string, error) { return "", in.prepare(env) },
}, func(tx *op.Tx, in UpdateInput) (Schedule, error) {
	s, err := schedules.FindOpen(tx, "update", in.ID)
	if err != nil {
		return Schedule{}, err
	}
	if s.OwnerID != tx.Caller.ID {
		return Schedule{}, s.denied("update", "only the owner of the schedule can change it; you can pause or archive it")
	}
	before, settings := *s, in.apply(s.Settings)
	if f := cmp.Or(tx.CheckVersion(s.Version, 0), settings.check()); f != nil {
		return Schedule{}, f
	}
	s.Settings = settings.withDefaults()
	if in.Job == nil && s.ScopeID != before.ScopeID {
		in.Job = &before.Job // the administrators of the new scope can reserve the jobs, and so receive their grant
	}
	if err := s.setJob(tx, in.Job); err != nil {
		return Schedule{}, err
	}
	s.save(tx, "update", &before, in.Forecast)
	return s.show(tx.View()), nil
})

// prepare checks the members of the input on their own, since the caller may have no access to the schedule.
func (in *UpdateInput) prepare(env op.Env) error {
	current, now, err := currentTiming(env, in.ID)
	if err != nil {
		return err
	}
	if _, err := op.Use[calendar.Calendar](env).Zone(in.Timezone.Or("")); err != nil {
		return err
	}
	if _, err := newForecast(env, in.timing(Timing{}), now); err != nil {
		return err
	}
	in.Forecast, _ = newForecast(env, in.timing(current), now) // without it, the leader computes the next time
	if in.Job == nil {
		return nil
	}
	in.Job = new(*in.Job)
	return in.Job.Seal(env)
}

func (in *UpdateInput) timing(t Timing) Timing {
	if in.Cron.Or("") != "" {
		t.IntervalSeconds = 0
	}
	if in.IntervalSeconds.Or(0) != 0 {
		t.Cron, t.Timezone = "", ""
	}
	return Timing{in.Cron.Or(t.Cron), in.Timezone.Or(t.Timezone), in.IntervalSeconds.Or(t.IntervalSeconds), in.StartAt.Or(t.StartAt)}
}

func (in *UpdateInput) apply(s Settings) Settings {
	return Settings{
		Name: in.Name.Or(s.Name), ScopeID: in.ScopeID.Or(s.ScopeID), Timing: in.timing(s.Timing), EndAt: in.EndAt.Or(s.EndAt),
		Misfire: cmp.Or(in.Misfire, s.Misfire), MaxCatchUp: cmp.Or(in.MaxCatchUp, s.MaxCatchUp), Overlap: cmp.Or(in.Overlap, s.Overlap),
		MaxLatenessSeconds: in.MaxLatenessSeconds.Or(s.MaxLatenessSeconds), JitterSeconds: in.JitterSeconds.Or(s.JitterSeconds),
	}
}

// setJob checks that the caller could enqueue the jobs of the schedule, and replaces their template unless t is nil.
func (s *Row) setJob(tx *op.Tx, t *job.Template) error {
	inOrg := *tx
	inOrg.Trace.OrgID = cmp.Or(s.OrgID, op.Personal)
	origin, err := job.OriginOf(&inOrg, &cmp.Or(t, &job.Template{}).Definition, s.ScopeID)
	if err != nil {
		return err
	}
	if origin.OrgID != s.OrgID {
		return fault.New(fault.OrgMismatch, "the scope is not in the organization of the schedule; create another schedule for it")
	}
	if t != nil {
		s.Job, s.Restrictions = *t, origin.Restrictions
	}
	return nil
}
