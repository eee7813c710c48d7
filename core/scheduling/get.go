package scheduling

import (
	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Schedule is a schedule in outputs.
type Schedule struct {
	ID      urn.ID `json:"id" doc:"ID of the schedule"`
	OwnerID urn.ID `json:"owner_id" doc:"the principal that the jobs run for"`
	OrgID   urn.ID `json:"org_id,omitempty" doc:"the organization that the schedule belongs to"`
	Settings
	Job       job.ShownTemplate `json:"job" doc:"the jobs to create; lists omit the payload"`
	Status    string            `json:"status" doc:"active, paused, finished or archived"`
	NextRunAt state.Time        `json:"next_run_at,omitzero" doc:"the next occurrence, while the schedule is active"`
	LastRun
	PostponedAt     state.Time `json:"postponed_at,omitzero" doc:"the time since which the next occurrence waits; it runs when its turn comes"`
	PostponedReason string     `json:"postponed_reason,omitempty" doc:"why it waits: quota-exceeded, if the schedules of the owner or the organization have created too many bytes in the last hour"`
	Version         uint64     `json:"version" doc:"increases with each change"`
	CreatedAt       state.Time `json:"created_at" doc:"time of the creation"`
	UpdatedAt       state.Time `json:"updated_at" doc:"time of the last change"`
	Warnings        []string   `json:"warnings,omitempty" doc:"after create, update and apply: where other dialects of cron give the expression other days"`
}

// Columns implements op.Tabular.
func (Schedule) Columns() []string {
	return []string{"id", "name", "cron", "timezone", "interval_seconds", "status", "next_run_at"}
}

// TableColumns implements op.Listed.
func (Schedule) TableColumns() []string {
	return []string{"id", "name", "status", "next_run_at", "cron?", "timezone", "interval_seconds?"}
}

// ETagVersion returns the version for the ETag header.
func (s Schedule) ETagVersion() uint64 { return s.Version }

// summary returns the schedule without its payload and its progress, as in its history.
func (s *Row) summary() Schedule {
	return Schedule{
		ID: s.ID, OwnerID: s.OwnerID, OrgID: s.OrgID, Settings: s.Settings, Job: s.Job.Shown(false), Status: s.Status,
		Version: s.Version, CreatedAt: s.CreatedAt, UpdatedAt: s.UpdatedAt,
	}
}

// listed returns the schedule without its payload. The progress has no history, so a past state has it only if it has not changed since.
func (s *Row) listed(v *op.View) Schedule {
	shown := s.summary()
	if p := ProgressOf(v.Now, s.ID); p.Revision <= v.Revision() {
		shown.NextRunAt, shown.LastRun = p.nextRun(s), p.LastRun
		if p.Waits {
			shown.PostponedAt, shown.PostponedReason = p.PostponedAt, ReasonQuota
			shown.noteDropped(s, p, v.At)
		}
	}
	return shown
}

// withoutContent returns the schedule as a cluster administrator sees it that does not manage it.
func (s Schedule) withoutContent() Schedule {
	s.Job.Payload, s.Job.UniqueKey, s.Job.ConcurrencyKey, s.Job.Grant = nil, "", "", nil
	return s
}

func (s *Row) show(v *op.View) Schedule {
	shown := s.listed(v)
	shown.Job = s.Job.Shown(s.OwnerID == v.Caller.ID)
	state.Charge(v, len(shown.Job.Payload)*state.ByteWork)
	return shown
}

// Input names a schedule.
type Input struct {
	ID urn.ID `json:"id" op:"path,id=sch" doc:"ID of the schedule"`
}

// Get returns a schedule.
var Get = op.NewQuery(Ops, op.Spec[Input, Schedule]{
	Name:    "get",
	Summary: "Show a schedule with its next and last run.",
	Doc:     "Only the owner sees the payload.",
	Route:   "GET /v1/schedules/{id}",
	Access:  schedules.Seen("read"),
	Example: Input{ID: exampleID},
	Result:  example,
}, func(v *op.View, in Input) (Schedule, error) {
	s, err := schedules.Get(v, in.ID)
	if err != nil {
		return Schedule{}, err
	}
	return s.show(v), nil
})

// ListInput selects a page of schedules.
type ListInput struct {
	ScopeID  urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"only the schedules of this scope"`
	Status   string `json:"status,omitempty" op:"query,enum=active|paused|finished|archived" doc:"only those with this status; default: all but archived"`
	All      bool   `json:"all,omitempty" op:"query,schema=2" doc:"also the schedules of other principals in the organizations that you own; for cluster administrators, all schedules without their content"`
	Accepted bool   `json:"accepted,omitempty" op:"query,schema=2" doc:"omit those that you see only by a membership that you have not accepted"`
	op.Paging
}

// List returns the schedules that the caller can manage.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Schedule]]{
	Name:    "list",
	Schema:  2,
	Summary: "List your schedules and the schedules of the scopes that you administer.",
	Route:   "GET /v1/schedules",
	Access:  op.Anyone("list"),
	Result:  op.NewPage([]Schedule{exampleRow.summary()}, ""),
	Cursor:  []string{prefix},
}, func(v *op.View, in ListInput) (op.Page[Schedule], error) {
	from := record.Selection{All: in.All, ScopeID: in.ScopeID, Paging: in.Paging}
	if in.ScopeID == "" {
		from.Scopes = owned.JoinedScopes(v)
	}
	if in.Accepted {
		v = access.OnlyAccepted(v)
	}
	return record.PageOf(v, schedules, from, func(s *Row) (Schedule, bool) {
		shown := s.listed(v)
		if in.All && !schedules.Manages(v, s) {
			shown = shown.withoutContent()
		}
		return shown, record.HasStatus(s.Status, in.Status)
	}), nil
})

const exampleID urn.ID = "sch_01890a5d0c1e7000a000000000000080"

var (
	exampleJob = job.Template{Definition: job.Definition{Queue: "reports", Name: "report.render"}}
	exampleRow = Row{ID: exampleID, OwnerID: "alice", Version: 1, CreatedAt: sample.Time, UpdatedAt: sample.Time, Content: Content{
		Settings: Settings{Name: "daily report", Timing: Timing{Cron: "0 9 * * MON-FRI", Timezone: "Europe/Berlin"}}.withDefaults(), Job: exampleJob, Status: Active,
	}}
	example = exampleWith(Active)
)

func exampleWith(status string) Schedule {
	s := exampleRow.summary()
	s.Status = status
	if status == Active {
		s.NextRunAt = sample.Time + 8*state.Hour
	}
	return s
}
