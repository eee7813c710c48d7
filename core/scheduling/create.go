package scheduling

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
)

const (
	utc        = "UTC"
	maxCatchUp = 100
)

// CreateInput describes a new schedule.
type CreateInput struct {
	Settings
	Job      job.Template `json:"job" op:"required" doc:"the queue, name, payload and options of the jobs to create"`
	Forecast *Forecast    `json:"forecast,omitempty" op:"prepared" doc:"the first occurrences of cron"`
}

// Create creates a schedule.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Schedule]{
	Name:    "create",
	Since:   feature.Jobs,
	Summary: "Create a schedule that enqueues a job at given times.",
	Doc: "Set either cron or interval_seconds. Each occurrence creates one job, also if the leader fails. " +
		"The jobs belong to you; occurrences are skipped while you are suspended or lack the write level on the scope.",
	Route:     "POST /v1/schedules",
	Status:    201,
	Access:    op.Anyone("create"),
	Faults:    append(job.OriginFaults(), fault.PayloadTooLarge, fault.TenantContextMissing, fault.LimitExceeded),
	Example:   CreateInput{Settings: Settings{Name: example.Name, Timing: example.Timing}, Job: exampleJob},
	Result:    example,
	Undo:      op.Reversible("schedule.archive"),
	Normalize: (*CreateInput).validate,
	Explain:   (*Schedule).warn,
	Needs:     needs,
	Prepare:   func(env op.Env, in *CreateInput) (string, error) { return "", in.prepare(env) },
}, func(tx *op.Tx, in CreateInput) (Schedule, error) {
	origin, err := job.OriginOf(tx, &in.Job.Definition, in.ScopeID)
	if err != nil {
		return Schedule{}, err
	}
	op.EndProbe(tx)
	return in.create(tx, origin)
})

func (in *CreateInput) validate() *fault.Fault { return cmp.Or(in.check(), in.Job.Validate("/job")) }

func (in *CreateInput) prepare(env op.Env) (err error) {
	var now state.Time
	if err := env.Glance(func(v *op.View) { now = v.Time }); err != nil {
		return err
	}
	if in.Forecast, err = newForecast(env, in.Timing, now); err != nil {
		return err
	}
	return in.Job.Seal(env)
}

func (in *CreateInput) create(tx *op.Tx, origin job.Origin) (Schedule, error) {
	s := &Row{
		ID: tx.NewID(prefix), OwnerID: origin.OwnerID, OrgID: origin.OrgID, CreatedAt: tx.Time(),
		Indexed: feature.OrgRecords.Enabled(tx),
		Content: Content{Settings: in.withDefaults(), Job: in.Job, Restrictions: origin.Restrictions, Status: Active},
	}
	return s.commit(tx, "create", nil, in.Forecast)
}

func (s Settings) withDefaults() Settings {
	s.Misfire, s.MaxCatchUp, s.Overlap = cmp.Or(s.Misfire, MisfireOnce), cmp.Or(s.MaxCatchUp, maxCatchUp), cmp.Or(s.Overlap, OverlapAllow)
	if s.Cron == "" {
		s.Timezone = ""
	} else {
		s.Timezone = cmp.Or(s.Timezone, utc)
	}
	return s
}

// check returns a fault if the settings contradict each other.
func (s *Settings) check() *fault.Fault {
	switch {
	case s.Cron == "" && s.IntervalSeconds == 0:
		return fault.Invalid("/cron", "or interval_seconds is required")
	case s.Cron != "" && s.IntervalSeconds != 0:
		return fault.Invalid("/interval_seconds", "must not be combined with cron; omit one of them")
	case s.Cron == "" && cmp.Or(s.Timezone, utc) != utc:
		return fault.Invalid("/timezone", "applies only to cron; omit it, or use cron instead of interval_seconds")
	case s.EndAt != 0 && s.EndAt < s.StartAt:
		return fault.Invalid("/end_at", "must not be before start_at")
	}
	return nil
}
