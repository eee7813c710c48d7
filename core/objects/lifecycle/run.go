package lifecycle

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/retain"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// RunResult describes a run of a rule.
type RunResult struct {
	StartedAt  state.Time `cbor:"1,keyasint,omitempty" json:"started_at" doc:"when the run began"`
	FinishedAt state.Time `cbor:"2,keyasint,omitempty" json:"finished_at" doc:"when it ended"`
	Count      uint64     `cbor:"3,keyasint,omitempty" json:"count" doc:"the objects and files that it deleted or purged, or the versions that it cooled"`
	Held       uint64     `cbor:"4,keyasint,omitempty" json:"held" doc:"the objects and files that it skipped for a legal hold or a retained file"`
}

// Schedule is the progress of a rule that has had a target.
type Schedule struct {
	RuleID urn.ID `cbor:"1,keyasint"`
	// Tenant is the creator of the rule's organization, so that more organizations give no more turns. It is empty for the cluster.
	Tenant urn.ID `cbor:"2,keyasint,omitempty"`
	// DueAt is the start of the current or the next run; 0 without targets.
	DueAt    state.Time `cbor:"3,keyasint,omitempty"`
	Position string     `cbor:"4,keyasint,omitempty"`
	Current  RunResult  `cbor:"5,keyasint"`
	Last     *RunResult `cbor:"6,keyasint,omitempty"`
}

var (
	byDue = state.IndexOn(key.Declare(key.Space{ID: 0xE2D4, Layer: "objects", Name: "retention_due", Volatile: true}),
		func(s *Schedule) []any { return state.If(s.DueAt != 0, s.DueAt, s.RuleID) })
	schedules = state.TableOn(key.Declare(key.Space{ID: 0xE2D3, Layer: "objects", Name: "retention_schedule", Volatile: true}),
		func(s *Schedule) []any { return []any{s.RuleID} }, byDue)
)

func loadSchedule(v state.View, rule urn.ID) *Schedule {
	return schedules.FindOr(v, &Schedule{RuleID: rule})
}

// Reschedule ends the current run of a rule that has changed, and leaves a day to notice a mistake.
func Reschedule(tx *op.Tx, rule urn.ID) {
	s := &Schedule{RuleID: rule, Last: loadSchedule(tx, rule).Last}
	if x, ok := state.First(retain.Of(tx, rule)); ok {
		s.Tenant, s.DueAt = growth.Creator(tx, x.OrgID), tx.Time()+state.Day
	}
	schedules.Put(tx.Tx, s)
}

// Due returns for each tenant the rule that has been due for the longest time, among those that ready accepts. next is the time
// at which another one is due; 0 if never.
func Due(v state.View, now state.Time, ready func(rule urn.ID) bool) (due []urn.ID, next state.Time) {
	served := map[urn.ID]bool{}
	for s := range byDue.Under(v) {
		if s.DueAt > now {
			return due, s.DueAt
		}
		if !served[s.Tenant] && ready(s.RuleID) {
			served[s.Tenant], due = true, append(due, s.RuleID)
		}
	}
	return due, 0
}

// OrgOf returns the organization in which a rule is bound; empty for a rule of the cluster.
func OrgOf(v state.View, rule urn.ID) urn.ID {
	if x, ok := state.First(retain.Of(v, rule)); ok {
		return x.OrgID
	}
	return ""
}

// RuleInput names a retention rule.
type RuleInput struct {
	ID urn.ID `json:"id" op:"path,id=rul" doc:"the rule"`
}

// Status describes the runs of a rule.
type Status struct {
	RuleID    urn.ID     `json:"rule_id" doc:"the rule"`
	Running   bool       `json:"running" doc:"whether a run is in progress, or waits for its turn or for cluster.resume"`
	NextRunAt state.Time `json:"next_run_at,omitzero" doc:"when the next run begins; absent during a run, and if the rule is not bound"`
	LastRun   *RunResult `json:"last_run" doc:"the last complete run; null before the first"`
}

func (s *Schedule) status(now state.Time) Status {
	out := Status{RuleID: s.RuleID, Running: s.DueAt != 0 && s.DueAt <= now, LastRun: s.Last}
	if !out.Running {
		out.NextRunAt = s.DueAt
	}
	return out
}

const exampleRule urn.ID = "rul_01890a5d0c1e7000a000000000000008"

const (
	binders   = "principals that may bind the rule"
	actionRun = "retention_run"
)

// Run starts a run of a rule.
var Run = op.NewCommand(Ops, op.Spec[RuleInput, Status]{
	Name:    "run",
	Since:   feature.Retention,
	Summary: "Start a run of a retention rule now.",
	Doc: "The call does not wait for the run; retention.preview shows its result. During a run, nothing changes. " +
		"A rule that purges requires a recent login if you use a session.",
	Route:   "POST /v1/rules/{id}/retention/run",
	Aliases: []string{"POST /v1/rules/{id}/run"},
	Access:  op.Anyone("rule_change").InHandler(binders, fault.NotFound, fault.PermissionDenied),
	Faults:  []fault.Code{fault.PreconditionFailed, fault.InvalidTransition, fault.StepUpRequired},
	Example: RuleInput{ID: exampleRule},
	Result:  Status{RuleID: exampleRule, Running: true},
	Undo:    op.Final(fault.Reason("retention-run", "a run cannot be undone; restore the objects that it has deleted")),
	Cost:    10,
	Frozen:  op.ByOperator.ForHolders(op.Administer),
}, func(tx *op.Tx, in RuleInput) (Status, error) {
	if err := rules.RequireRetention(tx.View(), in.ID, "rule_change"); err != nil {
		return Status{}, err
	}
	x, bound := state.First(retain.Of(tx, in.ID))
	if !bound {
		return Status{}, fault.New(fault.PreconditionFailed, "the rule is archived or has no target; bind it first")
	}
	if f := objects.RequireSealed(tx); f != nil && x.Action != retain.Delete {
		return Status{}, f
	}
	if err := session.StepUp(tx); err != nil && x.Action == retain.Purge {
		return Status{}, err
	}
	s := loadSchedule(tx, in.ID)
	if s.DueAt > tx.Time() {
		s.DueAt = tx.Time()
		schedules.Put(tx.Tx, s)
		record(tx, actionRun, "", ruleFact(in.ID))
	}
	return s.status(tx.Time()), nil
})

func ruleFact(rule urn.ID) fault.Member { return fault.Member{Name: "rule_id", Value: string(rule)} }

// Preview describes the effect that a rule would have now.
type Preview struct {
	Status
	Action    string   `json:"action,omitempty" doc:"cool, delete or purge; absent if the rule is not bound"`
	Count     uint64   `json:"count" doc:"the objects and files that a run would change now"`
	Versions  uint64   `json:"versions" doc:"their versions; for cool, only those that would move"`
	Bytes     uint64   `json:"bytes" doc:"the size of the data of these versions and of the counted files, without the files of counted objects"`
	Held      uint64   `json:"held" doc:"the objects and files that it would skip for a legal hold or a retained file"`
	Complete  bool     `json:"complete" doc:"false if the count stopped early, so that there may be more"`
	SampleIDs []urn.ID `json:"sample_ids" doc:"up to 100 of the counted objects that you can read"`
}

// The limits of a preview. previewRows includes the objects that are too young, and the versions.
const (
	previewCount   = 100_000
	previewRows    = 500_000
	previewSamples = 100
)

// PreviewRule counts the objects that a rule would change.
var PreviewRule = op.NewQuery(Ops, op.Spec[RuleInput, Preview]{
	Name:    "preview",
	Summary: "Show what a retention rule would do now, and the result of its last run.",
	Doc:     "It counts up to 100,000 objects.",
	Route:   "GET /v1/rules/{id}/retention",
	Access:  op.Anyone("read").InHandler(binders, fault.NotFound, fault.PermissionDenied),
	Faults:  []fault.Code{fault.PreconditionFailed},
	Example: RuleInput{ID: exampleRule},
	Result: Preview{
		Status: Status{RuleID: exampleRule, NextRunAt: sample.Time}, Action: retain.Delete, Count: 1, Versions: 2, Bytes: 34, Complete: true, SampleIDs: []urn.ID{sample.Object},
	},
	Cost: 10,
}, func(v *op.View, in RuleInput) (Preview, error) {
	if err := rules.RequireRetention(v, in.ID, "read"); err != nil {
		return Preview{}, err
	}
	op.EndProbe(v)
	p, b := loadPolicy(v.Now, v.Time, in.ID), objects.Budget(previewRows)
	out := Preview{Status: loadSchedule(v.Now, in.ID).status(v.Time), Action: p.action, SampleIDs: []urn.ID{}}
	for _, h := range p.walk("") {
		if out.Count == previewCount || !b.Spend(1+p.takeLookups()) {
			return out, nil
		}
		if h != nil && out.add(p, h, &b) && len(out.SampleIDs) < previewSamples && v.Decide("read", op.Read, op.Object(h.ID)).Allowed {
			out.SampleIDs = append(out.SampleIDs, h.ID)
		}
	}
	out.Complete = b > 0
	return out, nil
})

// add counts an object, and reports whether a run would change it.
func (out *Preview) add(p *policy, h *objects.Header, b *objects.Budget) bool {
	cutoff, due, held := p.judge(h)
	if !due {
		return false
	}
	var versions, bytes uint64
	for x := range objects.VersionsOf(p.v, h.ID) {
		if !b.Spend(1 + len(x.Body.Bytes)>>12) {
			break
		}
		if p.action != retain.Cool || coolable(h, x, cutoff) {
			versions, bytes = versions+1, bytes+x.Size
		}
	}
	if h.IsFile() {
		bytes = h.Bytes // with its uploads
	}
	switch {
	case versions == 0:
	case held:
		out.Held++
	default:
		out.Count, out.Versions, out.Bytes = out.Count+1, out.Versions+versions, out.Bytes+bytes
		return true
	}
	return false
}
