package guards

import (
	"fmt"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ofOrg returns the findings of a guard that covers the objects of an organization, which may be empty.
func ofOrg(v *op.View, org urn.ID) []finding {
	h, ok := tenancy.Find(v, org)
	if !ok || h.Kind != tenancy.KindOrg || h.RefusesPersonal || h.Archived || !seesOrg(v, h) {
		return nil
	}

	fix := "set personal_objects to false with org.update"
	if !feature.PersonalObjects.Enabled(v) {
		fix = fmt.Sprintf("raise the feature level to %d, and %s", feature.PersonalObjects.Level(), fix)
	}

	return []finding{{
		Code:   "personal-objects-allowed",
		Detail: "members can share personal objects into the scopes of the organization, and so avoid its guards",
		Fix:    fix,
	}}
}

// seesOrg reports whether the caller can see an organization.
func seesOrg(v *op.View, org *tenancy.Header) bool {
	if v.Caller.HoldsAny(op.Administer, op.ActAsHost, op.ReadOrgs) {
		return true
	}

	return tenancy.Belongs(v, org, v.Caller.ID, v.Time)
}

// ofOwnership returns a finding if the members of an organization create personal objects by default. The effect
// completes the sentence about these objects.
func ofOwnership(v *op.View, org urn.ID, effect string) []finding {
	h, ok := tenancy.Find(v, org)
	if !ok || h.Kind != tenancy.KindOrg || h.OwnsObjects || h.Archived || system.LimitsOf(v).RequireOrg {
		return nil
	}

	const cause = "owns_objects is off, so objects that members create without naming the organization are personal"

	return []finding{{Code: "owns-objects-off", Detail: cause + ", and " + effect, Fix: "turn it on with org.update"}}
}

// ofEndedScope returns a finding if a guard names an archived scope or a revoked organization.
func ofEndedScope(v *op.View, scope urn.ID, pointer string) []finding {
	h, ok := tenancy.Find(v, scope)
	if !ok || !h.Archived {
		return nil
	}

	return []finding{{
		Code: "target-ended", Pointer: pointer,
		Detail: fmt.Sprintf("%s is %s, so no call reaches this guard", scope, h.Status()), Fix: "check the ID",
	}}
}

// orgOfGuard returns the organization whose personal objects avoid the guard in the output of a command. It can also
// return another scope, for which ofOrg finds nothing.
func orgOfGuard(v *op.View, in, out any) urn.ID {
	switch guard := out.(type) {
	case rules.Rule:
		return orgOfRule(v, guard.ID, optional.Or(guard.ScopeID, ""))
	case rules.Binding:
		return orgOfBinding(v, &guard)
	case contract.Contract:
		return guard.OrgID
	case unique.Info:
		return guard.OrgID
	case audit.Hold:
		return guard.ScopeID
	case reads.Policy:
		if recordsReads(guard) {
			return guard.ScopeID
		}
	case quota.Quotas:
		if set := in.(quota.SetInput); set.StoredObjects != nil || set.StoredBytes != nil {
			return set.ID
		}
	}

	return ""
}

// orgOfRule returns the organization to which a rule is bound, or in which an unbound rule was created. It is empty if
// the rule treats personal objects like the organization's own.
func orgOfRule(v *op.View, rule, home urn.ID) urn.ID {
	org := home
	for _, b := range rules.BindingsAbout(v, rule) {
		if b.Lifecycle != rules.Active {
			continue
		}

		if org = orgOfBinding(v, b); org != "" {
			return org
		}
	}

	if !coversByOrg(rules.TypeOf(v, rule)) {
		return ""
	}

	return org
}

// orgOfBinding is orgOfRule for one binding. On a scope below an organization, only a retention rule asks for the
// organization of an object.
func orgOfBinding(v *op.View, b *rules.Binding) urn.ID {
	ruleType := rules.TypeOf(v, b.RuleID)
	if b.TargetType != rules.TargetScope || !coversByOrg(ruleType) {
		return ""
	}

	org, _ := tenancy.OrgOf(v, urn.ID(b.TargetID))
	if ruleType != "retention" && org != urn.ID(b.TargetID) {
		return ""
	}

	return org
}

// coversByOrg reports whether the organization of an object can matter for the rules of a type. A quota rule counts
// shares, including the shares of personal objects.
func coversByOrg(ruleType string) bool { return ruleType != "quota" && ruleType != "feature_flag" }
