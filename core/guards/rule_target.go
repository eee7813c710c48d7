package guards

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ofTarget returns the findings of a rule that depend on one of its targets.
func (e *ruleExaminer) ofTarget(r *examinedRule, t rules.Target) []finding {
	p := r.Placement(e.v, t)
	all := slices.Concat(e.ofTargetItself(r, t), e.ofConflicts(r, t, p))
	if r.dependsOnOrgOfObjects(p) {
		all = append(all, ofOwnership(e.v, urn.ID(t.TargetID), "the rule does not cover them")...)
	}

	switch {
	case r.ControlsAccess() && r.Effect == rules.Deny:
		return slices.Concat(all, e.ofActions(r, p), e.ofScopesBelow(r, t, p))
	case r.Type == rules.TypeRedaction:
		return append(all, e.ofScopesBelow(r, t, p)...)
	case r.Type == rules.TypeQuota && r.Parsed:
		return append(all, r.ofQuotaTarget(t)...)
	case r.Type == typeRateLimit:
		return append(all, e.ofRateLimitTarget(r, p)...)
	}

	return all
}

// dependsOnOrgOfObjects reports whether a rule on an organization covers objects because they belong to it.
func (r *examinedRule) dependsOnOrgOfObjects(p rules.Placement) bool {
	if p.ScopeKind != tenancy.KindOrg {
		return false
	}

	if !r.ControlsAccess() {
		return r.Type == rules.TypeRedaction || r.Type == rules.TypeRetention
	}

	actions := r.values("action")
	coversObjects := func(name string) bool {
		a := rules.ActionOf(name)

		return a.InOrg || (p.WholeOrg && a.On&rules.Objects != 0)
	}

	return p.ByPaths || (p.WholeOrg && len(actions) == 0) || slices.ContainsFunc(actions, coversObjects)
}

// ofTargetItself returns a finding for a target that a rule can be bound to although it does not exist.
func (e *ruleExaminer) ofTargetItself(r *examinedRule, t rules.Target) []finding {
	exists := true
	id := urn.ID(t.TargetID)

	switch t.TargetType {
	case rules.TargetObjectType:
		return e.ofType(typeIn{typ: t.TargetID}, r.targetPointer)
	case rules.TargetEnvironment:
		exists = tenancy.IsEnvironment(e.v, objects.HomeOf(id))
	case rules.TargetConnector:
		_, exists = tenancy.OutgoingOf(e.v, id)
	}

	if exists {
		return nil
	}

	return []finding{{
		Code: "target-unknown", Pointer: r.targetPointer,
		Detail: fmt.Sprintf("the %s %s does not exist", t.TargetType, t.TargetID), Fix: "check its ID",
	}}
}

// ofConflicts returns a finding if a condition excludes the target.
func (e *ruleExaminer) ofConflicts(r *examinedRule, t rules.Target, p rules.Placement) []finding {
	condition := "object_type"
	have := e.typesOfTarget(t)

	switch {
	case have != nil && slices.Contains(have, objects.FileType):
		return nil // a file also has the type of its object
	case have != nil:
		if r.Type != rules.TypeQuota {
			have = append(have, objects.FileType)
		}
	case t.TargetType == rules.TargetScope && !p.WholeOrg:
		condition = "scope_id"
		have = []string{t.TargetID}
	case t.TargetType == rules.TargetPrincipal:
		// Any other principal can be a group, whose members have other kinds.
		if state.OrZero(identity.Find(e.v, urn.ID(t.TargetID))).Kind == identity.KindUser {
			condition = "principal_kind"
			have = []string{identity.KindUser, identity.KindAgent}
		}
	}

	wanted := r.values(condition)
	isWanted := func(value string) bool { return slices.Contains(wanted, value) }
	if have == nil || len(wanted) == 0 || slices.ContainsFunc(have, isWanted) {
		return nil
	}

	return []finding{{
		Code: "condition-never-matches", Pointer: "/conditions/" + condition,
		Detail: fmt.Sprintf("the rule has no effect on the %s %s, because its condition %s omits %q",
			strings.ReplaceAll(t.TargetType, "_", " "), t.TargetID, condition, have[0]),
		Fix: "correct the condition or the target",
	}}
}

// typesOfTarget returns the type of a target that is a type or an object, and nil for any other.
func (e *ruleExaminer) typesOfTarget(t rules.Target) []string {
	switch t.TargetType {
	case rules.TargetObjectType:
		return []string{t.TargetID}
	case rules.TargetObject:
		return []string{state.OrZero(objects.Find(e.v, urn.ID(t.TargetID))).Type}
	}

	return nil
}

// ofActions returns a finding for each action that a denial does not reach from its target.
func (e *ruleExaminer) ofActions(r *examinedRule, p rules.Placement) (all []finding) {
	named := r.values("action")
	stopsAtOrg := len(named) == 0 && rules.ActionOf("read").StopsAtOrg(p)
	covered := func(name string) bool {
		return slices.Contains(named, name) && rules.ActionOf(name).Coverage(p) == rules.MeantCalls
	}

	for i, name := range named {
		a := rules.ActionIn(e.v, name)
		coverage := a.Coverage(p)
		stopsAtOrg = stopsAtOrg || (coverage == rules.MeantCalls && a.StopsAtOrg(p))

		// The general term write is stored as update and scope_modify.
		isImplied := (name == "scope_modify" && covered("update")) || covered(a.Instead)
		if coverage != rules.MeantCalls && !isImplied {
			all = append(all, notEnforced(a, p, r.pointer("action", i)))
		}
	}

	if stopsAtOrg {
		all = append(all, finding{
			Code: "organization-not-covered", Pointer: "/reach",
			Detail: "the rule denies only access through the organization itself, " +
				"and leaves out the owners of objects, tuples and the scopes below",
			Fix: "set reach to organization",
		})
	}

	return all
}

// notEnforced returns the finding for an action that a rule cannot deny as its author would expect.
func notEnforced(a rules.Action, p rules.Placement, pointer string) finding {
	x := finding{Code: "not-enforced", Pointer: pointer}
	x.Fix = "run weir docs actions for the targets and conditions of each action"
	x.Detail = fmt.Sprintf("a rule against %s denies nothing at a target of the type %s", a.Name, p.TargetType)

	plain := rules.Placement{TargetType: p.TargetType, ScopeKind: p.ScopeKind, IsSecret: p.IsSecret, WholeOrg: p.WholeOrg}
	switch {
	case a.Anonymous:
		x.Detail = fmt.Sprintf("a rule against %s denies nothing, because its calls have no caller yet", a.Name)
		x.Fix = "suspend the principal, or revoke the credential"
		return x
	case a.InOrg && p.CallsOnly && p.ScopeKind == tenancy.KindOrg:
		x.Detail = fmt.Sprintf("with effects: false, a rule on an organization does not deny %s for its objects", a.Name)
		x.Fix = "set reach to organization"
		return x
	case a.Coverage(plain) == rules.MeantCalls:
		x.Detail = fmt.Sprintf("the calls with the action %s cannot match the other conditions of the rule", a.Name)
	case a.Coverage(p) == rules.FurtherCalls:
		x.Detail = fmt.Sprintf("here, a rule against %s %s", a.Name, a.Gap)
	}

	if a.Instead != "" && rules.ActionOf(a.Instead).Coverage(p) == rules.MeantCalls {
		x.Fix = "deny " + a.Instead
	} else if a.On&rules.Objects != 0 && p.TargetType == rules.TargetScope && !p.ByPaths && !p.ByStage {
		x.Fix = "bind the rule to the type, or to the organization with the reach organization"
	}

	return x
}

// examinedChildren is the number of the scopes below a target that are examined.
const examinedChildren = 20

// ofScopesBelow returns a finding if a rule is bound to a scope, but not to one below it that the caller can see.
func (e *ruleExaminer) ofScopesBelow(r *examinedRule, t rules.Target, p rules.Placement) []finding {
	if t.TargetType != rules.TargetScope || p.ScopeKind == tenancy.KindOrg {
		return nil
	}

	children := tenancy.Below(e.v, urn.ID(t.TargetID), "")
	defer children.Close()

	for examined := 0; examined < examinedChildren && children.Next(); {
		child := children.Row()
		if child.Archived || child.Kind == tenancy.KindEnvironment {
			continue
		}

		if !e.v.Decide("read", op.Read, op.Scope(child.ID)).Allowed {
			continue
		}

		examined++
		if r.IsBoundTo(e.v, rules.Target{TargetType: rules.TargetScope, TargetID: string(child.ID)}) {
			continue
		}

		return []finding{{
			Code: "scopes-below", Pointer: r.targetPointer,
			Detail: fmt.Sprintf("the rule does not cover the scopes below %s, such as %s", t.TargetID, child.ID),
			Fix:    "bind it to these scopes too, or to the type or the organization",
		}}
	}

	return nil
}

// ofQuotaTarget returns a finding for a target at which a quota rule counts nothing.
func (r *examinedRule) ofQuotaTarget(t rules.Target) []finding {
	switch t.TargetType {
	case rules.TargetPrincipal, rules.TargetObjectType:
		return nil
	case rules.TargetScope:
		if r.MaxCount() <= rules.MaxShared {
			return nil
		}

		return []finding{{
			Code: "not-enforced", Pointer: "/conditions/quota/max_count",
			Detail: "the quota rule has no effect on scopes, because its max_count is above 10,000",
			Fix:    "lower it, or use the quota stored_objects",
		}}
	}

	return []finding{{
		Code: "not-enforced", Pointer: r.targetPointer,
		Detail: "the quota rule has a binding without effect",
		Fix:    "bind it to a scope, a principal, or the type in its conditions",
	}}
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
		if !e.isCounted(action, "") {
			all = append(all, uncounted(action, r.pointer("action", i)))
		}
	}

	return all
}

// ofRateLimitTarget returns the findings of a rate limit rule at a target.
func (e *ruleExaminer) ofRateLimitTarget(r *examinedRule, p rules.Placement) (all []finding) {
	if p.TargetType == rules.TargetConnector {
		return []finding{{
			Code: "not-enforced", Pointer: r.targetPointer,
			Detail: "a rate limit rule counts nothing at a connector", Fix: "limit the connector with connector.set_terms",
		}}
	}

	onObjects := p.TargetType == rules.TargetObject || p.TargetType == rules.TargetObjectType
	for i, action := range r.values("action") {
		changesObjects := slices.Contains([]string{"create", "update", "delete", "restore"}, action)
		if changesObjects && onObjects && e.isCounted(action, "") && !e.isCounted(action, "object") {
			all = append(all, uncounted(action, r.pointer("action", i)))
		}

		if changesObjects && p.TargetType == rules.TargetScope && p.ScopeKind != tenancy.KindEnvironment {
			all = append(all, finding{
				Code: "not-enforced", Pointer: r.pointer("action", i),
				Detail: fmt.Sprintf("on a scope, a rate limit rule does not count the action %s of objects", action),
				Fix:    "bind the rule to a type or a principal, or count projection",
			})
		}
	}

	return all
}

// isCounted reports whether rate limit rules count an action of a command with a noun, or with any noun.
func (e *ruleExaminer) isCounted(action, noun string) bool {
	return slices.ContainsFunc(e.v.Catalog.Operations(), func(o *op.Operation) bool {
		return o.Kind == op.KindCommand && !o.Internal && o.Cost > 0 && o.Action == action && (noun == "" || o.Noun == noun)
	})
}

func uncounted(action, pointer string) finding {
	return finding{
		Code: "not-enforced", Pointer: pointer,
		Detail: "a rate limit rule does not count " + action +
			", since it counts neither reads nor calls that end access or free space",
		Fix: "use limit.set for reads, or a rule of the type access to deny the action",
	}
}
