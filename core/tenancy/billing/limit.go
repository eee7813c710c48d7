package billing

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Limit is a limit of an organization.
type Limit struct {
	Metric string `cbor:"1,keyasint" json:"metric" op:"required" doc:"a metric of the application, or a built-in one: members, invitations, keys, objects, stored_objects or stored_bytes"`
	Limit  int64  `cbor:"2,keyasint" json:"limit" op:"required,min=0,max=9007199254740991" doc:"the highest use; at most 10,000 for members, invitations, keys and objects"`
	Window string `cbor:"3,keyasint,omitempty" json:"window,omitempty" op:"enum=day|month" doc:"day or month in UTC for a metric of the application; absent for a built-in one"`
	Soft   bool   `cbor:"4,keyasint,omitempty" json:"soft,omitempty" doc:"whether exceeding the limit only causes a warning"`
}

func (l Limit) sameAs(other Limit) bool { return l.Metric == other.Metric && l.Window == other.Window }

func (l Limit) check(at string) *fault.Fault {
	switch builtIn := slices.Contains(BuiltIn, l.Metric); {
	case builtIn && l.Window != "":
		return fault.Invalid(at+"/window", "must be absent for a built-in metric")
	case builtIn && !IsStored(l.Metric) && l.Limit > MaxCounted:
		return fault.Invalid(at+"/limit", "must be at most 10,000 for this metric")
	case !builtIn && l.Window == "":
		return cmp.Or(checkMetric(at+"/metric", l.Metric), fault.Invalid(at+"/window", "must be day or month for a metric that is not built in"))
	}
	return checkMetric(at+"/metric", l.Metric)
}

// LimitsOf returns the limits of the plan that an organization has at a time. The result must not be changed.
func LimitsOf(v state.View, org urn.ID, at state.Time) []Limit {
	if p, ok := findPlan(v, urn.ID(cmp.Or(scheduleOf(v, org).at(at).Plan, DefaultPlan))); ok {
		return p.Limits
	}
	return nil
}

// Refuses reports whether a use exceeds a hard limit.
func (l Limit) Refuses(use int64) bool { return !l.Soft && use > l.Limit }

// Near reports whether a use has reached 80 % of the limit.
func (l Limit) Near(use int64) bool { return 5*use >= 4*l.Limit }

// retryAfter is the Retry-After for a limit without a window, in seconds.
const retryAfter int64 = 60

// NoWindow is the member window in the refusal by a limit that only a removal frees.
const NoWindow = "none"

// Refusal returns the fault for a command that would exceed the limit. used is the use without it.
func (l Limit) Refusal(used int64) *fault.Fault {
	fix := "remove one"
	switch {
	case l.Window != "":
		fix = "wait for the next " + l.Window
	case l.Metric == StoredBytes:
		fix = "delete and purge objects"
	}
	f := fault.New(fault.QuotaExceeded, "the organization can have at most %d %s; %s or ask for a higher quota", l.Limit, l.Metric, fix).
		With("metric", l.Metric).With("limit", l.Limit).With("used", used).With("retry_after", retryAfter)
	if l.Window != "" || IsStored(l.Metric) { // clients repeat only calls without it, as released ones do for the other metrics
		f = f.With("window", cmp.Or(l.Window, NoWindow))
	}
	return f
}

// notices has the thresholds that an organization has passed in one month.
type notices struct {
	OrgID  urn.ID     `cbor:"1,keyasint"`
	Month  state.Time `cbor:"2,keyasint"`
	Passed []passed   `cbor:"3,keyasint"`
}

// passed is the number of thresholds of a limit that have had their event.
type passed struct {
	Limit      Limit `cbor:"1,keyasint"`
	Thresholds int   `cbor:"2,keyasint"`
}

var noticeTable = state.TableOn(key.Declare(key.Space{ID: 0xE30A, Layer: "billing", Name: "quota_notice", Volatile: true, Hot: true}),
	func(n *notices) []any { return []any{n.OrgID} })

// Observe follows a command that has raised the use of a limit. It adds a warning to the reply beyond the limit, and an audit entry
// for the first command of a month that reaches 80 % or 100 % of it. A limit with another value has its entries again.
func (l Limit) Observe(tx *op.Tx, org urn.ID, used int64) {
	if used > l.Limit {
		tx.Exceed(op.Excess{Metric: l.Metric, Limit: l.Limit})
	}

	if !l.Near(used) || !feature.Billing.Enabled(tx) {
		return
	}

	actions := []string{ActionWarn, ActionReach}
	if used < l.Limit {
		actions = actions[:1]
	}

	n, ok := noticeTable.Find(tx, org)
	if month := tx.Time().Month(0); !ok || n.Month != month {
		n = &notices{OrgID: org, Month: month}
	}

	earlier, done := func(p passed) bool { return p.Limit.sameAs(l) }, 0
	if i := slices.IndexFunc(n.Passed, earlier); i >= 0 && n.Passed[i].Limit.Limit == l.Limit {
		done = n.Passed[i].Thresholds
	}

	if done >= len(actions) {
		return
	}

	n.Passed = append(slices.DeleteFunc(slices.Clone(n.Passed), earlier), passed{l, len(actions)})
	noticeTable.Put(tx.Tx, n)
	facts := []fault.Member{{Name: "metric", Value: l.Metric}, {Name: "limit", Value: l.Limit}, {Name: "used", Value: used}}
	if l.Window != "" {
		facts = append(facts, fault.Member{Name: "window", Value: l.Window})
	}

	for _, action := range actions[done:] { // by the cluster, so that no rollback of the command selects them
		tx.Record(op.Record{Action: action, Entity: EntityQuota, TargetID: org, ScopeID: org, Metadata: facts, By: &op.Actor{Caller: op.Caller{ID: op.System}}})
	}
}
