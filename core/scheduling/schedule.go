// Package scheduling stores schedules, which create jobs at given times. The leader computes the times (worker/job), and
// Fire creates the jobs and moves the schedule in one log entry.
package scheduling

import (
	"reflect"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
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
	second = state.Time(1e6)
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
	// Indexed is owned.Record.Indexed.
	Indexed bool `cbor:"8,keyasint,omitempty"`
}

var (
	byOwner = &state.Index[Row]{Space: key.ScheduleOwner, Keys: func(s *Row, add func(key.Key)) {
		add(state.Key(key.ScheduleOwner, string(s.OwnerID), s.ID))
	}}
	byScope = &state.Index[Row]{Space: key.ScheduleScope, Keys: func(s *Row, add func(key.Key)) {
		if s.ScopeID != "" {
			add(state.Key(key.ScheduleScope, s.ScopeID, s.ID))
		}
	}}
	openByOwner = &state.Index[Row]{Space: key.ScheduleOpen, Keys: func(s *Row, add func(key.Key)) {
		if s.Status != Archived {
			add(state.Key(key.ScheduleOpen, string(s.OwnerID), s.ID))
		}
	}}
	byOrg     = owned.OrgIndex(key.ScheduleOrg, (*Row).owned)
	schedules = state.NewTable(state.Spec[Row]{
		Space:   key.Schedule,
		Key:     func(s *Row) key.Key { return state.Key(key.Schedule, s.ID) },
		Indexes: []*state.Index[Row]{byOwner, byScope, openByOwner, byOrg},
		References: func(s *Row, to func(key.Key)) {
			if to(state.Key(key.Principal, string(s.OwnerID))); s.ScopeID != "" {
				to(state.Key(key.Scope, s.ScopeID))
			}
		},
	})
	kind = &owned.Kind[Row]{Space: key.Schedule, Table: schedules, ByOwner: byOwner, ByScope: byScope, ByOrg: byOrg, Of: (*Row).owned}
)

func (s *Row) owned() owned.Record {
	return owned.Record{ID: s.ID, OwnerID: s.OwnerID, ScopeID: s.ScopeID, OrgID: s.OrgID, Indexed: s.Indexed}
}

// Find returns a schedule.
func Find(v state.View, id urn.ID) (*Row, bool) {
	if !urn.IsValid(id, prefix) {
		return nil, false
	}
	return schedules.Get(v, state.Key(key.Schedule, id))
}

// origin returns the origin of the job for an occurrence.
func (s *Row) origin(at state.Time) job.Origin {
	return job.Origin{OwnerID: s.OwnerID, ScopeID: s.ScopeID, OrgID: s.OrgID, ScheduleID: s.ID, ScheduledFor: at, Restrictions: s.Restrictions}
}

// store writes the next version of the schedule and its progress, unless nothing has changed. before is the zero Row for a new
// schedule.
func (s *Row) store(tx *op.Tx, before *Row, forecast *Forecast) (changed bool) {
	p := ProgressOf(tx, s.ID)
	p.follow(s, before, tx.Time(), forecast)
	if reflect.DeepEqual(s, before) {
		return false
	}
	p.put(tx, s)
	s.put(tx)
	return true
}

func (s *Row) put(tx *op.Tx) {
	s.Version, s.UpdatedAt = s.Version+1, tx.Time()
	schedules.Put(tx.Tx, s)
}

// save stores and records the schedule, unless nothing has changed.
func (s *Row) save(tx *op.Tx, action string, before *Row, forecast *Forecast) {
	if s.store(tx, before, forecast) {
		s.recordChange(tx, action, before)
	}
}

func (s *Row) setStatus(tx *op.Tx, action, status string, forecast *Forecast) {
	before := *s
	s.Status = status
	s.save(tx, action, &before, forecast)
}

func (s *Row) recordChange(tx *op.Tx, action string, before *Row) {
	r := s.record(action)
	if r.After = s.summary(); before.ID != "" {
		r.Before = before.summary()
	}
	tx.Record(r)
}

func (s *Row) record(action string, facts ...fault.Member) op.Record {
	if s.OrgID != "" {
		facts = append(facts, fault.Member{Name: "org_id", Value: string(s.OrgID)})
	}
	return op.Record{Action: action, Entity: Entity, TargetID: s.ID, ScopeID: s.ScopeID, Metadata: facts}
}

func invalid(member, detail string) *fault.Fault {
	return fault.New(fault.ValidationFailed, "%s %s", member, detail).At(fault.Item{Pointer: "/" + member, Code: "invalid", Detail: detail})
}
