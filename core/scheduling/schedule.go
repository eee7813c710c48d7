// Package scheduling stores schedules, which create jobs at given times. The leader computes the times (worker/job), and
// Fire creates the jobs and moves the schedule in one log entry.
package scheduling

import (
	"cmp"
	"reflect"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops contains the operations on schedules.
var Ops = &op.Set{Noun: "schedule", Group: "Jobs", Short: "Create jobs at recurring times", InOrgs: true, Doc: "A schedule creates a job at each " +
	"time of a cron expression or an interval."}

// Entity is the name of schedules in audit entries.
const Entity = "schedule"

const (
	prefix = "sch"
)

// The statuses of a schedule.
const (
	Active   = "active"
	Paused   = "paused"
	Finished = "finished"
	Archived = "archived"
)

// The policies for occurrences that were missed.
const (
	MisfireOnce = "once"
	MisfireSkip = "skip"
	MisfireAll  = "all"
)

// The policies for an occurrence while an earlier job has not ended.
const (
	OverlapAllow    = "allow"
	OverlapForbid   = "forbid"
	OverlapQueueOne = "queue_one"
)

// Timing defines the occurrences of a schedule.
type Timing struct {
	Cron            string     `cbor:"1,keyasint,omitempty" json:"cron,omitempty" op:"compared,max=1000" doc:"minute, hour, day of month, month and weekday, such as 0 9 * * MON-FRI; or @hourly, @daily, @weekly, @monthly or @yearly"`
	Timezone        string     `cbor:"2,keyasint,omitempty" json:"timezone,omitempty" op:"compared,max=100" doc:"the IANA time zone of cron, such as Europe/Berlin; default UTC"`
	IntervalSeconds int        `cbor:"3,keyasint,omitempty" json:"interval_seconds,omitempty" op:"min=1,max=31622400" doc:"instead of cron: the time between two occurrences, up to 366 days"`
	StartAt         state.Time `cbor:"4,keyasint,omitempty" json:"start_at,omitzero" doc:"no occurrence is earlier; an interval counts from this time"`
}

// Settings are the options of a schedule, except for its job.
type Settings struct {
	Name               string `cbor:"1,keyasint,omitempty" json:"name" op:"compared,max=128" doc:"display name"`
	ScopeID            urn.ID `cbor:"2,keyasint,omitempty" json:"scope_id,omitempty" op:"id=scp|org" doc:"the scope of the schedule and its jobs, on which the owner needs the write level"`
	Timing             `cbor:"3,keyasint"`
	EndAt              state.Time `cbor:"4,keyasint,omitempty" json:"end_at,omitzero" doc:"no occurrence is later; the schedule is then finished"`
	Misfire            string     `cbor:"5,keyasint" json:"misfire,omitempty" op:"enum=once|skip|all" doc:"after an outage: once (default) runs the newest missed occurrence, skip only if it is at most 60 s late, all up to max_catch_up"`
	MaxCatchUp         int        `cbor:"6,keyasint" json:"max_catch_up,omitempty" op:"min=1,max=100" doc:"the most missed occurrences that misfire all runs; default 100"`
	MaxLatenessSeconds int        `cbor:"7,keyasint,omitempty" json:"max_lateness_seconds,omitempty" op:"min=1,max=2147483647" doc:"occurrences that are later than this are skipped"`
	Overlap            string     `cbor:"8,keyasint" json:"overlap,omitempty" op:"enum=allow|forbid|queue_one" doc:"while an earlier job has not ended: allow (default) creates another, forbid does not, queue_one allows one waiting job beside the running one"`
	JitterSeconds      int        `cbor:"9,keyasint,omitempty" json:"jitter_seconds" op:"min=0,max=3600" doc:"delays each occurrence by a different time of up to this length, but not beyond the following one"`
}

// Content is the part of a schedule that a rollback restores.
type Content struct {
	Settings `cbor:"1,keyasint"`
	Job      job.Template `cbor:"2,keyasint"`
	// Restrictions come from the credential that chose the grant of the job.
	Restrictions *apikey.Restrictions `cbor:"3,keyasint,omitempty"`
	Status       string               `cbor:"4,keyasint"`
}

// Row is a stored schedule.
type Row struct {
	ID        urn.ID `cbor:"1,keyasint"`
	OwnerID   urn.ID `cbor:"2,keyasint"`
	OrgID     urn.ID `cbor:"3,keyasint,omitempty"`
	Content   `cbor:"4,keyasint"`
	Version   uint64     `cbor:"5,keyasint"`
	CreatedAt state.Time `cbor:"6,keyasint"`
	UpdatedAt state.Time `cbor:"7,keyasint"`
	// Indexed is record.Fields.Indexed.
	Indexed bool `cbor:"8,keyasint,omitempty"`
}

var openByOwner = state.IndexOn(key.ScheduleOpen, func(s *Row) []any { return state.If(s.Status != Archived, string(s.OwnerID), s.ID) })

// After a rollback, the jobs that were created stay, and no occurrence is repeated.
var schedules = record.Declare(Ops, record.Kind[Row]{
	Entity: Entity, Prefix: prefix, Noun: "schedule", Since: feature.Jobs,
	Spaces:  record.Spaces{Rows: key.Schedule, ByOwner: key.ScheduleOwner, ByScope: key.ScheduleScope, ByOrg: key.ScheduleOrg},
	Indexes: []*state.Index[Row]{openByOwner},
	Content: func(s *Row) []any { return []any{&s.Content} },
	Manage:  owned.Managers, Rollback: owned.Owner,
	Limit: growth.Schedules, Stoppable: true,
	Events: "created updated transferred paused resumed skipped postponed finished archived restored",
	State:  func(s *Row) any { return s.summary() },
	Fields: (*Row).fields,
	Released: &record.Released{
		ArchivedCode: fault.InvalidTransition, ArchivedDetail: "the schedule is archived; create a new one",
		Unchanged: op.NothingToRevert("the schedule already has these settings"), IgnoresRules: true,
	},
}).OnRollback(func(tx *op.Tx, s, before *Row) error {
	if !reflect.DeepEqual(s, before) && s.Status != Archived && job.OwnerArchived(tx, s.OwnerID) {
		return fault.New(fault.PreconditionFailed, "the owner of the schedule is archived; restore the owner first")
	}
	s.updateProgress(tx, before, nil)
	return nil
})

func (s *Row) fields() record.Fields {
	return record.Fields{
		Record: owned.Record{ID: s.ID, OwnerID: s.OwnerID, ScopeID: s.ScopeID, OrgID: s.OrgID}, Indexed: s.Indexed,
		Name: &s.Name, Status: &s.Status, Version: &s.Version, UpdatedAt: &s.UpdatedAt,
	}
}

// Find returns a schedule.
func Find(v state.View, id urn.ID) (*Row, bool) { return schedules.Find(v, id) }

// origin returns the origin of the job for an occurrence.
func (s *Row) origin(at state.Time) job.Origin {
	return job.Origin{OwnerID: s.OwnerID, ScopeID: s.ScopeID, OrgID: s.OrgID, ScheduleID: s.ID, ScheduledFor: at, Restrictions: s.Restrictions}
}

// updateProgress decides whether the schedule is finished, and writes its progress unless the schedule equals before.
func (s *Row) updateProgress(tx *op.Tx, before *Row, forecast *Forecast) {
	p := ProgressOf(tx, s.ID)
	p.follow(s, before, tx.Time(), forecast)
	if !reflect.DeepEqual(s, before) {
		p.Waits = false // the next firing decides again
		p.put(tx, s)
	}
}

// save is Store.Save for the schedule and its progress.
func (s *Row) save(tx *op.Tx, action string, before *Row, forecast *Forecast) {
	s.updateProgress(tx, cmp.Or(before, &Row{}), forecast)
	schedules.Save(tx, action, s, before)
}

// commit is save for a change that can exceed the limit on schedules.
func (s *Row) commit(tx *op.Tx, action string, before *Row, forecast *Forecast) (Schedule, error) {
	if f := schedules.CheckRoom(tx, s, before); f != nil {
		return Schedule{}, f
	}
	s.save(tx, action, before, forecast)
	return s.show(tx.View()), nil
}

func (s *Row) setStatus(tx *op.Tx, action, status string, forecast *Forecast) {
	before := *s
	s.Status = status
	s.save(tx, action, &before, forecast)
}

// work returns the price of visiting a schedule, whose payload is only copied.
func (s *Row) work() int { return state.RecordWork + len(s.Job.Sealed)*state.ByteWork/8 }
