package ratelimit

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// kind is the type of rules that limit the number of changes.
const kind = "rate_limit"

// terms are the parsed conditions of a rule: the number of changes per window.
type terms struct {
	// Actions are the audit actions that count; all if empty.
	Actions     []string
	Max, Window int64
}

// Limits of a rule's conditions.
const (
	maxCount  = 1_000_000_000
	maxWindow = int64(30 * state.Day / state.Second)
)

// parse parses {"action": …, "rate_limit": {"max_count": …, "window_seconds": …}}.
func parse(raw op.JSON) (t terms, f *fault.Fault) {
	v, f := canon.Parse(raw)
	if f != nil {
		return t, f
	}
	if v.Kind != canon.Object {
		return t, fault.InvalidInput("/conditions", "bad-condition", "conditions must be an object")
	}
	for _, m := range v.Members {
		switch m.Name {
		case "action":
			t.Actions, f = actions(m.Value)
		case "rate_limit":
			t.Max, t.Window, f = rate(m.Value)
		default:
			f = fault.InvalidInput("/conditions/"+canon.Pointer(m.Name), "bad-condition", "a rule of the type rate_limit can only have the conditions action and rate_limit")
		}
		if f != nil {
			return t, f
		}
	}
	if t.Max == 0 {
		return t, fault.InvalidInput("/conditions/rate_limit", "required", "the condition rate_limit is required, with max_count and window_seconds")
	}
	return t, nil
}

func actions(v canon.Value) ([]string, *fault.Fault) {
	list := []canon.Value{v}
	if v.Kind == canon.Array {
		list = v.Elems
	}
	var all []string
	for _, e := range list {
		if e.Kind != canon.String || e.Text == "" {
			return nil, fault.InvalidInput("/conditions/action", "bad-condition", "action must be an audit action or a list of them")
		}
		all = append(all, e.Text)
	}
	return all, nil
}

func rate(v canon.Value) (count, window int64, f *fault.Fault) {
	number := func(name string, most int64) int64 {
		value, _ := v.Get(name)
		n, err := strconv.ParseInt(value.Text, 10, 64)
		if f == nil && (value.Kind != canon.Number || err != nil || n < 1 || n > most) {
			f = fault.InvalidInput("/conditions/rate_limit/"+name, "range", name+" must be an integer from 1 to "+strconv.FormatInt(most, 10))
		}
		return n
	}
	count, window = number("max_count", maxCount), number("window_seconds", maxWindow)
	if f == nil && len(v.Members) != 2 {
		f = fault.InvalidInput("/conditions/rate_limit", "bad-condition", "rate_limit must contain only max_count and window_seconds")
	}
	return count, window, f
}

// CheckChangedRule is CheckNewRule for an update.
func CheckChangedRule(tx *op.Tx, in rules.UpdateInput) error {
	if len(in.Conditions) == 0 || rules.TypeOf(tx, in.ID) != kind || !feature.RateLimits.Enabled(tx) {
		return nil
	}
	return checkConditions(in.Conditions)
}

// CheckNewRule rejects a rate limit rule with invalid conditions. Rules from before feature level 2 were not validated; invalid ones have
// no effect.
func CheckNewRule(tx *op.Tx, in rules.CreateInput) error {
	if in.Type != kind || !feature.RateLimits.Enabled(tx) {
		return nil
	}
	return checkConditions(in.Conditions)
}

func checkConditions(conditions op.JSON) error {
	conditions = canon.OrEmptyObject(conditions)
	_, f := parse(conditions)
	return f.ErrorOrNil()
}

// Enforce counts the changes of a command for all rules that apply, as part of the same log entry. If
// a limit is exceeded, it rejects the command, and nothing is counted. Commands that revoke access
// and commands of the cluster are not limited.
func Enforce(tx *op.Tx) error {
	if tx.Caller.ID == "" || tx.Caller.ID == op.System {
		return nil
	}
	return rules.CheckWithinBudget(tx, func() *fault.Fault { return countRecords(tx) }).ErrorOrNil()
}

// isFree reports whether a record belongs to an operation that is never limited. A proposed deletion removes nothing, so it is limited.
func isFree(v state.View, o *op.Operation, r *op.Record) bool {
	proposes := o.Name == objects.Delete.Name && r.ScopeID.IsBranch() && objects.OriginalOf(v, r.TargetID) != ""
	return o.Cost == 0 && !proposes
}

// requestOf returns the change in a record as rules see it. A change of a draft is one of its original, and the end of a draft does not count.
func requestOf(tx *op.Tx, r *op.Record) (request rules.Request, counts bool) {
	request = rules.Request{
		Action: r.Action, Principal: tx.Caller.ID, Agent: tx.Caller.AgentOf(tx.Caller.ID), ObjectType: r.TargetType, Environment: tx.Environment(),
		Time: tx.Time(),
	}
	if r.Entity != op.EntityObject {
		return request, true
	}
	request.Object = r.TargetID
	if r.ScopeID != "" { // its home
		request.Home = r.ScopeID.WithPrefix(urn.PrefixEnvironment)
	}
	if !r.ScopeID.IsBranch() {
		return request, true
	}
	if original := objects.OriginalOf(tx, r.TargetID); original != "" {
		request.Object = original
		request.Action, counts = objects.ProposedAction(r)
		return request, counts
	}
	return request, true
}

func countRecords(tx *op.Tx) *fault.Fault {
	type sum struct {
		terms
		rule rules.Terms
		n    int64
	}

	var sums []sum
	positions := map[urn.ID]int{}
	records := tx.Records()
	var created urn.ID
	for i := range records {
		r := &records[i]
		if r.Operation == rules.Create.Name && r.Entity == rules.Entity && feature.RuleTargets.Enabled(tx) {
			created = r.TargetID
		}

		o, ok := tx.Catalog.Lookup(r.Operation)
		if !ok || isFree(tx, o, r) || r.By != nil || r.ByCluster || r.Denied {
			continue
		}

		scope := r.ScopeID
		if o.Imposed && feature.ImposedAccess.Enabled(tx) {
			scope = ""
		}

		request, counts := requestOf(tx, r)
		if !counts {
			continue
		}

		for _, rule := range rules.TermsFor(tx, kind, &request, scope) {
			if rule.RuleID == created && o.Name == rules.Create.Name { // it could otherwise refuse its own creation
				continue
			}

			at, known := positions[rule.RuleID]
			if !known {
				state.Charge(tx, state.RecordWork+len(rule.Conditions)*state.ByteWork)
				t, f := parse(rule.Conditions)
				if f != nil {
					continue
				}
				at, sums = len(sums), append(sums, sum{terms: t, rule: rule})
				positions[rule.RuleID] = at
			}

			s := &sums[at]
			state.Charge(tx, len(s.Actions))
			if len(s.Actions) == 0 || slices.Contains(s.Actions, request.Action) {
				s.n++
			}
		}
	}

	for _, s := range sums {
		if s.n == 0 {
			continue
		}
		if wait := countActions(tx, s.rule.RuleID, s.terms, s.n); wait > 0 {
			return fault.New(fault.RateLimited, "a rule limits this to %d times in %d seconds; retry later", s.Max, s.Window).
				With("policy", string(s.rule.RuleID)).With("limit", s.Max).With("retry_after", wait)
		}
	}

	return nil
}
