package rules

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// VerdictNone is the verdict if no rule matches.
const VerdictNone = "none"

// ScopeRoles is a scope that gives access, with the roles of the principal in it.
type ScopeRoles struct {
	Scope urn.ID
	Roles []string
}

// Situation contains the facts about a request that package access determines.
type Situation struct {
	// Scopes give access to the object. Of the rules that are bound to Org, its organization, those with paths always apply.
	Scopes []ScopeRoles
	Org    ScopeRoles
	// Paths are the paths that the request changes.
	Paths []string
	// On is the subject of the request. With InOrg, the rules that are bound to Org and name an action apply too.
	On    Subject
	InOrg bool
	// OnData are the rules with when whose other conditions match.
	OnData []urn.ID
	// IsMember is as in Denials.
	IsMember func(scope urn.ID) bool
}

// Judged is the evaluation of one rule for a request.
type Judged struct {
	RuleID        urn.ID    `json:"rule_id" doc:"the rule ID"`
	Name          string    `json:"name" doc:"the name of the rule"`
	Type          string    `json:"rule_type" doc:"the type of the rule"`
	Version       uint64    `json:"version" doc:"the current version of the rule"`
	Effect        string    `json:"effect" doc:"allow or deny"`
	Priority      int64     `json:"priority" doc:"the priority of the rule"`
	TargetType    string    `json:"target_type" doc:"the type of the target that the rule is bound to"`
	TargetID      string    `json:"target_id" doc:"the ID of that target"`
	Matched       bool      `json:"matched" doc:"whether all conditions match, and the rule can deny the request from its target"`
	Conditions    []Compare `json:"conditions" doc:"the result of each condition"`
	Reason        string    `json:"reason" doc:"the result as text"`
	ThroughScope  bool      `json:"through_scope,omitempty" doc:"true if the rule matches only the access through a scope, so that other ways remain"`
	DependsOnData bool      `json:"depends_on_data,omitempty" doc:"true if the other conditions match, so that the condition when decides at the time of the write"`
}

// Compare is the result of one condition.
type Compare struct {
	Key      string   `json:"key" doc:"the attribute"`
	Matched  bool     `json:"matched" doc:"whether the condition matches"`
	Expected []string `json:"expected" doc:"the accepted values"`
	Actual   []string `json:"actual" doc:"the values of the request; empty if it has none, in which case the condition does not match. For unless_member_of: the scope if the principal is a member, and only then it does not match"`
}

// EvaluateAll evaluates all active access rules that apply to a request, including those that do
// not match. It returns each rule once, ordered by descending priority.
func EvaluateAll(v *op.View, r Request, s Situation) []Judged {
	b := ruleCache{view: v, count: loadCounts(v), keep: func(r *row) bool { return r.Lifecycle == Active }, read: map[target][]*row{}}
	in := func(scope ScopeRoles) place {
		f := r.facts()
		f[attrScopeID], f[attrRole], f[attrPaths] = one(string(scope.Scope)), scope.Roles, s.Paths
		return place{f, scope.Scope != ""}
	}
	places := append([]place{in(ScopeRoles{})}, slicesx.Map(s.Scopes, in)...)

	found := candidates{isMember: s.IsMember, isEffect: r.Effect}
	action := ActionIn(v, r.Action)
	enforcedOn := func(on Subject) enforcement {
		return func(rule *row, t target) bool {
			p := rule.placement(v, t)
			return action.DeniesCaller(p) || action.Denies(p, on&s.On&(action.On|action.Also))
		}
	}

	for _, t := range b.targets(&r) {
		found.add(b.withoutOwn(&r, slices.Clone(b.rules(t))), t, places, enforcedOn(AnySubject))
	}

	org := target{TargetScope, string(s.Org.Scope)}
	inOrg := []place{{facts: in(s.Org).facts}}
	for _, rule := range b.rules(org) {
		list := []*row{rule}
		switch {
		case rule.Body.WholeOrg:
			found.add(list, org, inOrg, enforcedOn(AnySubject))
			if len(s.Scopes) > 0 {
				found.add(list, org, places[1:], enforcedOn(OnObject|OnScope|OnSecret|OnEnv))
			}
		case rule.has(attrPaths), rule.has(attrWhen):
			found.add(list, org, inOrg, enforcedOn(AnySubject))
		case s.InOrg && rule.has(attrAction) && !rule.Body.CallsOnly:
			found.add(list, org, inOrg, func(*row, target) bool { return true })
		}
	}

	for i, scope := range s.Scopes {
		t := target{TargetScope, string(scope.Scope)}
		found.add(b.rules(t), t, places[i+1:i+2], enforcedOn(AnySubject))
	}

	found.addOnData(v, s.OnData)
	slices.SortFunc(found.all, func(a, b candidate) int { return compareRules(a.row, b.row) })
	return slicesx.Map(found.all, func(c candidate) Judged { return c.shown() })
}

// KeepOtherWays marks the rules that deny only the access through a scope as not matching, for a principal that has
// another way.
func KeepOtherWays(judged []Judged) {
	for i := range judged {
		if j := &judged[i]; j.Matched && j.ThroughScope && j.Effect == Deny {
			j.Matched = false
			j.Reason = "the rule denies only the access through a scope, and the principal has access in another way"
		}
	}
}

// place has the facts of a request for one way of access, or for all of them.
type place struct {
	facts
	throughScope bool
}

// candidate is a rule with the facts for which it matches, or was last evaluated.
type candidate struct {
	row *row
	to  target
	place
	matched bool
	// exemption is the reason why the rule does not match although its conditions do.
	exemption string
	// onData reports that the rule is in Situation.OnData.
	onData bool
}

type candidates struct {
	all      []candidate
	isMember func(scope urn.ID) bool
	// isEffect is Request.Effect.
	isEffect bool
}

// enforcement reports whether a rule can deny the request from a target.
type enforcement func(r *row, t target) bool

// add evaluates the rules of a target. For each rule, it keeps the first facts that match,
// otherwise the last ones.
func (cs *candidates) add(list []*row, t target, places []place, enforces enforcement) {
	for _, r := range list {
		c := candidate{row: r, to: t}
		var memberships []string
		if scope := r.Body.exemptScope(); scope != "" && cs.isMember(scope) {
			memberships = one(string(scope))
		}

		for _, c.place = range places {
			c.facts[attrUnlessMemberOf] = memberships
			if r.Body.When.hold(&c.facts) {
				c.exemption = cs.exemption(r, t, enforces)
				c.matched = c.exemption == ""
				break
			}
		}

		known := slices.IndexFunc(cs.all, func(x candidate) bool { return x.row.ID == r.ID })
		switch {
		case known < 0:
			cs.all = append(cs.all, c)
		case c.matched && !cs.all[known].matched:
			cs.all[known] = c
		}
	}
}

// addOnData marks some rules as depending on data. One that is not bound to a way of the request has no target.
func (cs *candidates) addOnData(v *op.View, ids []urn.ID) {
	for _, id := range ids {
		known := slices.IndexFunc(cs.all, func(x candidate) bool { return x.row.ID == id })
		if known >= 0 {
			cs.all[known].onData = true
		} else if r, ok := find(v, id); ok {
			cs.all = append(cs.all, candidate{row: r, onData: true})
		}
	}
}

// exemption returns the reason why a rule whose conditions hold does not apply, or "".
func (cs *candidates) exemption(r *row, t target, enforces enforcement) string {
	if cs.isEffect && r.Body.CallsOnly {
		return "the action is only an effect of the call, and the rule has effects: false"
	}

	if !enforces(r, t) {
		return "the conditions match, but such a rule cannot deny this call from a target of the type " + t.kind
	}

	return ""
}

const allMatch = "all conditions match"

func (c *candidate) shown() Judged {
	j := Judged{
		RuleID: c.row.ID, Name: c.row.Name, Type: c.row.Type, Version: c.row.Version, Effect: c.row.Body.Effect,
		Priority: c.row.Body.Priority, TargetType: c.to.kind, TargetID: c.to.id, Matched: c.matched,
		Conditions: []Compare{}, Reason: allMatch, ThroughScope: c.matched && c.throughScope,
	}
	if len(c.row.Body.When) == 0 {
		j.Reason = "the rule has no conditions and always matches"
	}
	for i := range c.row.Body.When {
		when := &c.row.Body.When[i]
		actual := append([]string{}, c.facts[when.Attribute]...)
		x := Compare{attributeNames[when.Attribute], when.holds(&c.facts), when.AnyOf, actual}
		switch {
		case x.Matched:
		case when.Attribute == attrWhen && j.Reason != allMatch: // an earlier condition is the reason
		case when.Attribute == attrWhen:
			j.Reason = "the rule does not apply to the data of this request"
		case when.Attribute == attrUnlessMemberOf:
			j.Reason = "the principal is a member of the scope in unless_member_of"
		case when.Attribute == attrPaths && len(actual) == 0:
			j.Reason = "the rule matches only writes of its paths, and the request names none"
		case len(actual) == 0:
			j.Reason = "the request has no " + x.Key
		default:
			j.Reason = x.Key + " does not match"
		}
		j.Conditions = append(j.Conditions, x)
	}

	j.Reason = cmp.Or(c.exemption, j.Reason)
	if c.onData {
		j.DependsOnData = true
		j.Reason = "depends on data: the rule denies the request if its condition when holds for the write"
	}

	return j
}

// Verdict returns the combined verdict of all rules, and the reason as text. A denial takes
// precedence regardless of priorities.
func Verdict(judged []Judged) (verdict, summary string) {
	allowing := 0
	for i := range judged {
		j := &judged[i]
		switch {
		case !j.Matched:
		case j.Effect == Deny:
			return Deny, fmt.Sprintf("denied by %s (%s), priority %d", j.Name, j.RuleID, j.Priority)
		default:
			allowing++
		}
	}
	if allowing > 0 {
		return Allow, fmt.Sprintf("allowed by %d rules", allowing)
	}

	if slices.ContainsFunc(judged, func(j Judged) bool { return j.DependsOnData }) {
		return VerdictNone, "no rule matches so far, but the result depends on the data of the write"
	}

	return VerdictNone, "no rule matches"
}
