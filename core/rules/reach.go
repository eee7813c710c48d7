package rules

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Values of the field reach. A rule that is bound to an organization normally covers the access through the
// organization itself, like one on any other scope. With ReachOrganization, it covers all objects and scopes of the
// organization, like one on a type.
const (
	ReachScope        = "scope"
	ReachOrganization = "organization"
)

// setReach sets the field reach of a new version of a rule, unless it is empty.
func (b *body) setReach(r *row, reach string) *fault.Fault {
	if reach == "" {
		return nil
	}

	b.WholeOrg = reach == ReachOrganization
	if !b.WholeOrg {
		return nil
	}

	if !controlsAccess(r.Type) && r.Type != TypeRedaction {
		return fault.Invalid("/reach", "applies only to rules of the types access and redaction")
	}

	if r.ObjectID != "" || urn.IsValid(r.ScopeID, urn.PrefixScope) {
		return fault.Invalid("/reach", "needs a rule of an organization; give the rule the organization as scope_id")
	}

	return nil
}

// reach returns the field reach for a reply, in which the default is absent.
func (b *body) reach() string {
	if b.WholeOrg {
		return ReachOrganization
	}

	return ""
}

// reachesOrg reports whether the rule is active, and denies or hides something with ReachOrganization.
func (r *row) reachesOrg() bool { return r != nil && r.Body.WholeOrg && (r.denies() || r.hides()) }

// reaching returns the rules with ReachOrganization that are bound to an organization, which may be empty.
func (b *ruleCache) reaching(org urn.ID) []*row {
	if b.count.Reaching == 0 {
		return nil
	}

	bound := b.rules(target{TargetScope, string(org)})

	return slices.DeleteFunc(slices.Clone(bound), func(r *row) bool { return !r.Body.WholeOrg })
}

// AnyReaches reports whether an active rule has ReachOrganization.
func AnyReaches(v state.View) bool { return loadCounts(v).Reaching > 0 }

// NeedOrg reports whether any rule depends on Request.Org.
func (d *Denials) NeedOrg() bool { return d != nil && d.book.count.Reaching > 0 }

// Reach reports whether a rule denies anything in all of an organization, and whether one does so only for some ways of
// access.
func (d *Denials) Reach(org urn.ID) (reaches, byWay bool) {
	if d == nil {
		return false, false
	}

	list := d.book.reaching(org)
	dependsOnWay := func(r *row) bool { return r.has(attrRole) || r.has(attrScopeID) }

	return len(list) > 0, slices.ContainsFunc(list, dependsOnWay)
}

// DeniesInAllOf reports whether a rule with ReachOrganization denies a request by the principal's role in Request.Org.
// roles is as for DeniesThrough.
func (d *Denials) DeniesInAllOf(r *Request, roles func(scope urn.ID) []string) (rule urn.ID, denied bool) {
	list := d.book.reaching(r.Org)
	if len(list) == 0 {
		return "", false
	}

	return d.matchIn(list, r, r.Org, roles).verdict()
}
