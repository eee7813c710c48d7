package guards

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ofReadPolicy returns the findings of read.set_policy.
func ofReadPolicy(v *op.View, _ reads.SetPolicyInput, p reads.Policy) []finding {
	switch {
	case p.Mode == reads.Default: // the policy is removed
		return nil
	case p.Type != "":
		return ofType(v, p.Type, "", "/type")
	case p.ScopeID != "":
		return slices.Concat(ofEndedScope(v, p.ScopeID, "/scope_id"), ofPolicyScope(v, p))
	}

	return ofClusterPolicy(v, p)
}

// recordsReads reports whether a policy is a guard. The other modes record less, or remove the policy.
func recordsReads(p reads.Policy) bool { return p.Mode == reads.Strict || p.Mode == reads.Batched }

func ofPolicyScope(v *op.View, p reads.Policy) []finding {
	if !recordsReads(p) {
		return nil
	}

	if urn.IsValid(p.ScopeID, urn.PrefixOrg) {
		return []finding{{
			Code: "organization-not-covered", Pointer: "/scope_id",
			Detail: "the policy covers only reads through the organization itself, " +
				"and leaves out the owners of objects, tuples and the scopes below",
			Fix: "set a policy for each type of its objects",
		}}
	}

	isWeaker := func(id urn.ID) bool { return reads.IsWeaker(reads.ModeOfScope(v, id), p.Mode) }
	child, ok := childScope(v, p.ScopeID, isWeaker)
	if !ok {
		return nil
	}

	return []finding{{
		Code: "scopes-below", Pointer: "/scope_id",
		Detail: "the policy does not cover objects that are shared only into a scope below, such as " + string(child),
		Fix:    "set a policy for each scope below, or for the type of the objects",
	}}
}

// ofClusterPolicy returns a finding if the policy of a type or a scope takes precedence with a weaker mode.
func ofClusterPolicy(v *op.View, p reads.Policy) []finding {
	if !v.Caller.Holds(op.ReadAudit) { // which read.policies needs
		return nil
	}

	for other := range reads.AllPolicies(v) {
		if !reads.IsWeaker(other.Mode, p.Mode) {
			continue
		}

		return []finding{{
			Code: "policy-overridden", Pointer: "/mode",
			Detail: fmt.Sprintf("the policy %s takes precedence with the mode %s", other.ID, other.Mode),
			Fix:    "give the weaker policies in read.policies the mode default",
		}}
	}

	return nil
}

// childScope returns a plain scope directly below another that the caller sees, and that a guard does not cover.
func childScope(v *op.View, parent urn.ID, uncovered func(scope urn.ID) bool) (urn.ID, bool) {
	for h := range tenancy.Below(v, parent, "").Each {
		if h.Kind != tenancy.KindPlain || h.Archived || !uncovered(h.ID) {
			continue
		}

		if v.Decide("read", op.Read, op.Scope(h.ID)).Allowed {
			return h.ID, true
		}
	}

	return "", false
}
