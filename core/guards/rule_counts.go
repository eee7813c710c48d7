package guards

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// This file has the findings of the rules that count: quotas and rate limits.

// ofCountedGroup returns a finding if the target is a group, since only denials and redactions reach its members.
func (e *ruleExaminer) ofCountedGroup(r *examinedRule, t rules.Target) []finding {
	if t.TargetType != rules.TargetPrincipal || !relation.IsGroup(e.v, urn.ID(t.TargetID)) {
		return nil
	}

	return []finding{{
		Code: "limit-other-callers", Pointer: r.targetPointer,
		Detail: "the rule counts only the group's own calls, and no calls of its members",
		Fix:    "bind it to each member, or to a type",
	}}
}

// ofQuotaTarget returns a finding for a target at which a quota rule counts nothing, or not the objects that it has.
func (r *examinedRule) ofQuotaTarget(p rules.Placement) []finding {
	x := finding{Code: "not-enforced", Pointer: r.targetPointer}

	switch {
	case p.TargetType == rules.TargetPrincipal, p.TargetType == rules.TargetObjectType:
		return nil
	case p.TargetType != rules.TargetScope:
		x.Detail = "the quota rule has a binding without effect"
		x.Fix = "bind it to a scope, a principal, or the type in its conditions"
	case r.MaxCount() > rules.MaxShared:
		x.Pointer = "/conditions/quota/max_count"
		x.Detail = "the quota rule has no effect on scopes, because its max_count is above 10,000"
		x.Fix = "lower it, or use the quota stored_objects"
	case p.ScopeKind == tenancy.KindOrg:
		x.Code = "quota-counts-shares"
		x.Detail = "the rule counts only the shares into the organization itself, and not its other objects"
		x.Fix = "bind it to the scopes that the objects are shared into, or use the quota stored_objects"
	default:
		return nil
	}

	return []finding{x}
}

// ofRateLimit returns a finding for each action of a rate limit rule that is never counted.
func (e *ruleExaminer) ofRateLimit(r *examinedRule) (all []finding) {
	if terms, _ := r.conditions.Get(typeRateLimit); terms.Kind != canon.Object {
		return []finding{{
			Code: "condition-missing", Pointer: "/conditions/rate_limit",
			Detail: "the rule has no effect, because it has no condition rate_limit",
			Fix:    "add it with max_count and window_seconds",
		}}
	}

	for i, action := range r.values("action") {
		if !e.isCounted(action) {
			all = append(all, uncounted(action, r.pointer("action", i)))
		}
	}

	return all
}

// changesOfObjects are the actions that users take to be about objects, although other records have them too.
var changesOfObjects = []string{"create", "update", "delete", "restore"}

// ofRateLimitTarget returns the findings of a rate limit rule at a target.
func (e *ruleExaminer) ofRateLimitTarget(r *examinedRule, t rules.Target, p rules.Placement) []finding {
	// For rate limits, each other kind of record is a type.
	_, isEntity := e.v.Catalog.Entity(t.TargetID)

	switch {
	case p.TargetType == rules.TargetConnector:
		return []finding{{
			Code: "not-enforced", Pointer: r.targetPointer,
			Detail: "a rate limit rule counts nothing at a connector", Fix: "limit the connector with connector.set_terms",
		}}
	case p.TargetType == rules.TargetObject, p.TargetType == rules.TargetObjectType && !isEntity:
		return e.ofRateLimitOnObjects(r, t)
	case p.TargetType == rules.TargetScope && p.ScopeKind != tenancy.KindEnvironment:
		return e.ofRateLimitOnScope(r, t, p)
	}

	return nil
}

func (e *ruleExaminer) ofRateLimitOnObjects(r *examinedRule, t rules.Target) (all []finding) {
	nouns := []string{"object"}
	if slices.Contains(e.typesOfTarget(t), objects.FileType) {
		nouns = append(nouns, "file")
	}

	for i, action := range r.values("action") {
		// These records have the type of their object, whichever command writes them.
		counted := e.isCounted(action, nouns...) || slices.Contains([]string{"rollback", "promotion"}, action)
		if t.TargetType == rules.TargetObject {
			counted = counted && action != "create"
		} else {
			counted = counted || action == "stage_transition"
		}

		isImplied := action == "scope_modify" && slices.Contains(r.values("action"), "update") // by the term write
		switch {
		case counted, isImplied, !e.isCounted(action):
		case action == "delete":
			all = append(all, uncounted(action, r.pointer("action", i)))
		default:
			all = append(all, finding{
				Code: "not-enforced", Pointer: r.pointer("action", i),
				Detail: fmt.Sprintf("a rate limit rule does not count %s at a target of the type %s", action, t.TargetType),
				Fix:    "bind the rule to a principal or a scope",
			})
		}
	}

	return all
}

func (e *ruleExaminer) ofRateLimitOnScope(r *examinedRule, t rules.Target, p rules.Placement) (all []finding) {
	const fix = "bind the rule to a type or a principal, or count projection"

	actions := r.values("action")
	if len(actions) == 0 {
		all = append(all, finding{
			Code: "not-enforced", Pointer: "/conditions/action", Fix: fix,
			Detail: "on a scope, a rate limit rule counts the changes of the scope, and none of its objects",
		})
	}

	for i, action := range actions {
		if slices.Contains(changesOfObjects, action) {
			all = append(all, finding{
				Code: "not-enforced", Pointer: r.pointer("action", i), Fix: fix,
				Detail: fmt.Sprintf("on a scope, a rate limit rule does not count the action %s of objects", action),
			})
		}
	}

	if len(all) > 0 || r.isOnlyForOrgs() {
		return all
	}

	return e.ofScopesBelow(r, t, p)
}

// isCounted reports whether rate limit rules count an action of a command with one of some nouns, or with any noun.
func (e *ruleExaminer) isCounted(action string, nouns ...string) bool {
	return !rules.ActionOf(action).Anonymous && slices.ContainsFunc(e.v.Catalog.Operations(), func(o *op.Operation) bool {
		hasNoun := len(nouns) == 0 || slices.Contains(nouns, o.Noun)

		return o.Kind == op.KindCommand && !o.Internal && o.Cost > 0 && o.Action == action && hasNoun
	})
}

func uncounted(action, pointer string) finding {
	return finding{
		Code: "not-enforced", Pointer: pointer,
		Detail: "a rate limit rule does not count " + action +
			", since it counts no reads, no logins, and no calls that end access or free space",
		Fix: "use limit.set for reads and logins, or a rule of the type access to deny the action",
	}
}
