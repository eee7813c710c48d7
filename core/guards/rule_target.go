package guards

import (
	"fmt"
	"slices"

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
	all := slices.Concat(e.ofTargetItself(r, t), e.ofConflicts(r, t, p), r.ofRole(p), e.ofExemption(r, t, p))
	if r.dependsOnOrgOfObjects(p) {
		all = append(all, ofOwnership(e.v, urn.ID(t.TargetID), "the rule does not cover them")...)
	}

	switch {
	case r.ControlsAccess() && r.Effect == rules.Deny:
		return slices.Concat(all, e.ofActions(r, p), e.ofScopesBelow(r, t, p))
	case r.Type == rules.TypeRedaction:
		return append(all, e.ofScopesBelow(r, t, p)...)
	case r.Type == rules.TypeQuota && r.Parsed:
		return slices.Concat(all, e.ofCountedGroup(r, t), r.ofQuotaTarget(p), e.ofScopesBelow(r, t, p))
	case r.Type == typeRateLimit:
		return slices.Concat(all, e.ofCountedGroup(r, t), e.ofRateLimitTarget(r, t, p))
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

	return p.ByPaths || p.ByData || (p.WholeOrg && len(actions) == 0) || slices.ContainsFunc(actions, coversObjects)
}

// ofTargetItself returns a finding for a target that a rule can be bound to although it does not exist.
func (e *ruleExaminer) ofTargetItself(r *examinedRule, t rules.Target) []finding {
	exists := true
	id := urn.ID(t.TargetID)

	switch t.TargetType {
	case rules.TargetObjectType:
		return e.ofType(typeIn{typ: t.TargetID}, r.targetPointer)
	case rules.TargetScope:
		return ofEndedScope(e.v, id, r.targetPointer)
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

	isDenied := func(a rules.Action) bool { return a.Coverage(p) != rules.NoCalls }
	if len(named) == 0 && !slices.ContainsFunc(rules.Actions(), isDenied) {
		all = append(all, finding{
			Code: "not-enforced", Pointer: "/conditions",
			Detail: "with these conditions, the rule denies nothing at a target of the type " + p.TargetType,
			Fix:    seeActions,
		})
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

// seeActions is the fix if no better one is known.
const seeActions = "run weir docs actions for the targets and conditions of each action"

// notEnforced returns the finding for an action that a rule cannot deny as its author would expect.
func notEnforced(a rules.Action, p rules.Placement, pointer string) finding {
	x := finding{Code: "not-enforced", Pointer: pointer, Fix: seeActions}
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

	switch {
	case a.Instead != "" && rules.ActionOf(a.Instead).Coverage(p) == rules.MeantCalls:
		x.Fix = "deny " + a.Instead
	case a.On&rules.Objects != 0 && p.TargetType == rules.TargetScope && !p.ByPaths && !p.ByStage:
		x.Fix = "bind the rule to the type, or to the organization with the reach organization"
	case a.On&rules.OnEnv != 0 && p.TargetType == rules.TargetScope && a.Coverage(plain) == rules.NoCalls:
		x.Fix = "bind the rule to the scope of the environment, or to the organization with the reach organization"
	}

	return x
}

// examinedChildren is the number of the scopes below a target that are examined.
const examinedChildren = 20

// ofScopesBelow returns a finding if a rule is bound to a scope, but not to one below it that the caller can see.
func (e *ruleExaminer) ofScopesBelow(r *examinedRule, t rules.Target, p rules.Placement) []finding {
	if t.TargetType != rules.TargetScope || p.ByData || (p.ScopeKind == tenancy.KindOrg && r.Type != typeRateLimit) {
		return nil
	}

	child, found := e.omittedChild(urn.ID(t.TargetID), func(child urn.ID) bool {
		return r.IsBoundTo(e.v, rules.Target{TargetType: rules.TargetScope, TargetID: string(child)})
	})
	if !found {
		return nil
	}

	fix := "bind it to these scopes too, or to the type or the organization"
	if r.Type == rules.TypeQuota || r.Type == typeRateLimit {
		fix = "bind it to these scopes too"
	}

	return []finding{{
		Code: "scopes-below", Pointer: r.targetPointer, Fix: fix,
		Detail: fmt.Sprintf("the rule does not cover the scopes below %s, such as %s", t.TargetID, child),
	}}
}

// omittedChild returns a child of a scope that the caller can see, and that a rule does not cover.
func (e *ruleExaminer) omittedChild(scope urn.ID, isCovered func(child urn.ID) bool) (urn.ID, bool) {
	children := tenancy.Below(e.v, scope, "")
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
		if !isCovered(child.ID) {
			return child.ID, true
		}
	}

	return "", false
}
