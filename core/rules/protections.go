package rules

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A rule with the condition paths takes no part in access decisions, since a request has no paths. The write path asks for the rules
// whose other conditions match, and compares the content.

// Protection is a rule that denies a request if it changes one of some paths.
type Protection struct {
	RuleID urn.ID
	Paths  []string
	// OfCluster reports that the rule has no home.
	OfCluster bool
}

// AnyProtects reports whether an active rule denies changes of paths. It reads a single small row.
func AnyProtects(v state.View) bool {
	t, ok := countTable.Peek(v, countsKey)
	return ok && t.Protections > 0
}

// protects reports whether the rule is active, and denies changes of paths whatever their values.
func (r *row) protects() bool { return r != nil && r.denies() && r.has(attrPaths) && !r.has(attrWhen) }

// Protections returns those that apply to a request regardless of the reason for access. They include the rules that are bound to the
// organization of the object, which may be empty. roles is as for DeniesThrough.
func (d *Denials) Protections(r *Request, org urn.ID, roles func(scope urn.ID) []string) []Protection {
	general := d.protectionsIn(d.book.general(r), r, "", nil)
	return append(general, d.protectionsIn(d.book.rules(target{TargetScope, string(org)}), r, org, roles)...)
}

// ProtectionsThrough returns those that apply to access through a scope.
func (d *Denials) ProtectionsThrough(r *Request, scope urn.ID, roles func(scope urn.ID) []string) []Protection {
	return d.protectionsIn(append(d.book.general(r), d.book.rules(target{TargetScope, string(scope)})...), r, scope, roles)
}

// protectionsIn returns the rules of a list that have paths, and whose other conditions match in a scope, which may be empty.
func (d *Denials) protectionsIn(list []*row, r *Request, scope urn.ID, roles func(scope urn.ID) []string) (found []Protection) {
	d.book.chargeMatch(list)
	list = r.applying(slices.DeleteFunc(slices.Clone(list), func(rule *row) bool { return !rule.has(attrPaths) }))
	f := r.facts()
	f[attrScopeID], f[attrPaths] = one(string(scope)), []string{anyPath}
	if scope != "" && slices.ContainsFunc(list, (*row).needsRole) {
		f[attrRole] = roles(scope)
	}
	d.addMemberships(list, &f)
	slices.SortFunc(list, compareRules)
	for _, rule := range list {
		if rule.Body.When.hold(&f) {
			_, hasHome := rule.homeRight()
			found = append(found, Protection{rule.ID, rule.Body.When.values(attrPaths), !hasHome})
		}
	}
	return found
}

// compareRules is before for sorting.
func compareRules(a, b *row) int {
	switch {
	case a.ID == b.ID:
		return 0
	case before(a, b):
		return -1
	}
	return 1
}

// exemptScope returns the value of the condition unless_member_of; empty without one.
func (b *body) exemptScope() urn.ID {
	if scopes := b.When.values(attrUnlessMemberOf); len(scopes) > 0 {
		return urn.ID(scopes[0])
	}
	return ""
}

// addMemberships adds the scopes in unless_member_of to the facts, if the principal is a member. It looks only at the rules that would match.
func (d *Denials) addMemberships(list []*row, f *facts) {
	for _, r := range list {
		if scope := r.Body.exemptScope(); scope != "" && r.Body.When.hold(f) && d.IsMember(scope) {
			f[attrUnlessMemberOf] = append(f[attrUnlessMemberOf], string(scope))
		}
	}
}

// checkExemptScope returns a fault if a new version names another scope in unless_member_of, and the caller cannot see that.
func (b *body) checkExemptScope(tx *op.Tx, previous urn.ID) *fault.Fault {
	scope := b.exemptScope()
	if scope == "" || scope == previous {
		return nil
	}
	if tx.Decide("read", op.Read, op.Scope(scope)).Allowed || tenancy.ManagesKeyOf(tx.View(), scope) {
		if _, exists := tenancy.Find(tx, scope); exists {
			return nil
		}
	}
	return invalidCondition("/"+attributeNames[attrUnlessMemberOf], "must be a scope that you can see")
}

// ExemptScopes returns the scopes that any version of a rule has in unless_member_of.
func ExemptScopes(v state.View, rule urn.ID) (scopes []urn.ID) {
	for x := range versions.Under(v, rule) {
		if scope := x.Body.exemptScope(); scope != "" && !slices.Contains(scopes, scope) {
			scopes = append(scopes, scope)
		}
	}
	return scopes
}
