package guards

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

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
		condition = "principal_kind"
		have = e.kindsOf(urn.ID(t.TargetID))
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

// kindsOf returns the kinds of the callers that a rule on a principal applies to. It returns nil for a group, whose
// members can have any kind.
func (e *ruleExaminer) kindsOf(principal urn.ID) []string {
	kind := state.OrZero(identity.Find(e.v, principal)).Kind

	switch {
	case kind == "", relation.IsGroup(e.v, principal):
		return nil
	case kind == identity.KindAgent: // its calls also have the kind of its user
		return []string{kind, identity.KindUser}
	}

	return []string{kind, identity.KindAgent}
}

// ofRole returns a finding if the condition role matches other callers at a target than its author would expect.
func (r *examinedRule) ofRole(p rules.Placement) []finding {
	roles := r.values("role")
	isOrg := p.ScopeKind == tenancy.KindOrg && !p.WholeOrg
	x := finding{Code: "organization-not-covered", Pointer: "/conditions/role", Fix: "set reach to organization"}

	switch {
	case len(roles) == 0:
		return nil
	case p.TargetType == rules.TargetConnector:
		x.Code = "condition-never-matches"
		x.Detail = "the rule has no effect on a connector, which has no role"
		x.Fix = "omit the condition role"
	case isOrg && r.Type == rules.TypeRedaction:
		x.Detail = "the condition role matches the role in the scope that gives access, and not in the organization"
	case isOrg && (p.ByPaths || p.ByData) && slices.ContainsFunc(roles, isRoleOfProjects):
		x.Detail = "the condition role matches the role in the organization, and not in the scopes below"
	case p.ByData && p.TargetType == rules.TargetObjectType && slices.ContainsFunc(roles, isRoleOfProjects):
		x.Code = "not-enforced"
		x.Detail = "the role editor matches only while the object is shared into the scope, so its owner can " +
			"write any data before it shares the object"
		x.Fix = "omit the condition role, and exempt other callers with unless_member_of"
	case slices.Contains(roles, string(tenancy.Owner)) && r.mayMeanOwnerOfObject(p):
		x.Code = "condition-never-matches"
		x.Detail = "the role owner matches the owners of a scope, and never the access that the owner of an object has"
		x.Fix = "omit the condition role, and exempt other callers with unless_member_of"
	default:
		return nil
	}

	return []finding{x}
}

// isRoleOfProjects reports whether a role is usual in the scopes of an organization, and rare in the organization.
func isRoleOfProjects(role string) bool { return role == string(tenancy.Editor) }

// mayMeanOwnerOfObject reports whether a rule is about objects and no particular scope, and names no other role.
func (r *examinedRule) mayMeanOwnerOfObject(p rules.Placement) bool {
	onObjects := p.TargetType == rules.TargetObject || p.TargetType == rules.TargetObjectType

	return onObjects && len(r.values("role")) == 1 && len(r.values("scope_id")) == 0
}

// ofExemption returns a finding if a rule exempts the members of the scope through which it denies access.
func (e *ruleExaminer) ofExemption(r *examinedRule, t rules.Target, p rules.Placement) []finding {
	isExempt := t.TargetType == rules.TargetScope && slices.Contains(r.values("unless_member_of"), t.TargetID)
	if !isExempt || p.ScopeKind == tenancy.KindOrg || !r.ControlsAccess() {
		return nil
	}

	// The public and the members of the scopes below also get access through a scope.
	id := urn.ID(t.TargetID)
	_, hasChild := e.omittedChild(id, func(urn.ID) bool { return false })
	if scope, ok := tenancy.Find(e.v, id); !ok || scope.IsPublic() || hasChild {
		return nil
	}

	return []finding{{
		Code: "condition-never-matches", Pointer: "/conditions/unless_member_of",
		Detail: "the rule exempts all members of the scope that it is bound to",
		Fix:    "name a scope that has only the exempt members, or use the condition role",
	}}
}

// ofCallerWords returns the findings of words for callers that are valid, but match no ordinary call.
func (r *examinedRule) ofCallerWords() (all []finding) {
	if i := slices.Index(r.values("principal_kind"), "team"); i >= 0 && len(r.values("principal_kind")) == 1 {
		all = append(all, finding{
			Code: "condition-never-matches", Pointer: r.pointer("principal_kind", i),
			Detail: "the kind team matches only calls with a key of a team, and no calls of its members",
			Fix:    "bind the rule to the team, with the target type principal",
		})
	}

	for i, action := range r.values("action") {
		if r.ControlsAccess() && new(tenancy.Role).UnmarshalText([]byte(action)) == nil {
			all = append(all, finding{
				Code: "not-enforced", Pointer: r.pointer("action", i),
				Detail: action + " is a role, and as an action it changes only the answer of tuple.check",
				Fix:    "write it in the condition role, or deny an action such as update",
			})
		}
	}

	return all
}

// ofConditionScopes returns the findings of the scopes in the condition scope_id that the rule is not bound to.
func (e *ruleExaminer) ofConditionScopes(r *examinedRule) (all []finding) {
	// On a scope, the condition can only repeat or exclude the target, which has its own findings.
	isNarrow := func(t rules.Target) bool { return t.TargetType == rules.TargetScope && r.Reach == "" }
	if !r.ControlsAccess() || slices.ContainsFunc(r.targets, isNarrow) {
		return nil
	}

	for i, id := range r.values("scope_id") {
		if r.IsBoundTo(e.v, rules.Target{TargetType: rules.TargetScope, TargetID: id}) {
			continue
		}

		if x, found := e.ofConditionScope(r, urn.ID(id)); found {
			x.Pointer = r.pointer("scope_id", i)
			all = append(all, x)
		}
	}

	return all
}

func (e *ruleExaminer) ofConditionScope(r *examinedRule, id urn.ID) (finding, bool) {
	scope, exists := tenancy.Find(e.v, id)
	seesAll := e.v.Caller.OrgID == "" && e.v.Caller.HoldsAny(op.Administer, op.ReadAudit)
	if !exists || (!seesAll && !e.v.Decide("read", op.Read, op.Scope(id)).Allowed) {
		return finding{
			Code: "target-unknown", Detail: fmt.Sprintf("%s is not a scope that you can see", id), Fix: "check its ID",
		}, true
	}

	if r.isOnlyForOrgs() || r.predicate() != nil { // which covers all objects in the scope and below it
		return finding{}, false
	}

	if scope.Kind == tenancy.KindOrg {
		return finding{
			Code: "organization-not-covered",
			Detail: "the condition scope_id matches only access through the organization itself, " +
				"and leaves out the owners of objects, tuples and the scopes below",
			Fix: "bind the rule to the organization instead, and set reach to organization",
		}, true
	}

	named := r.values("scope_id")
	child, found := e.omittedChild(id, func(child urn.ID) bool { return slices.Contains(named, string(child)) })

	return finding{
		Code: "scopes-below", Fix: "name these scopes too",
		Detail: fmt.Sprintf("the condition scope_id does not match the scopes below %s, such as %s", id, child),
	}, found
}

// isOnlyForOrgs reports whether a rule names actions, and all of them are about an organization itself.
func (r *examinedRule) isOnlyForOrgs() bool {
	actions := r.values("action")
	hasOtherSubject := func(action string) bool { return rules.ActionOf(action).On != rules.OnOrg }

	return len(actions) > 0 && !slices.ContainsFunc(actions, hasOtherSubject)
}
