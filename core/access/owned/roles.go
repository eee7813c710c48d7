package owned

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

// Roles is a set of roles that principals have for a record.
type Roles uint8

// The roles for a record.
const (
	// Owner counts in an organization only as its member. For the history and rollbacks, it includes cluster administrators.
	Owner Roles = 1 << iota
	ScopeReader
	ScopeAdmin
	OrgOwner
	// ScopeMember has a role other than guest in the scope itself, or administers it. Read access by a scope above or by
	// cluster.admin is not sufficient.
	ScopeMember
	// ScopeRole is ScopeMember including guests.
	ScopeRole

	Managers = Owner | ScopeAdmin | OrgOwner
	readers  = ScopeReader | ScopeMember | ScopeRole
)

// String describes the principals, for the reference and for faults.
func (roles Roles) String() string {
	var names []string
	for i, name := range [...]string{
		"its owner", "the readers of its scope", "the administrators of its scope", "the owners of its organization",
		"the members of its scope, except guests", "the members of its scope",
	} {
		if bit := Roles(1) << i; roles&bit != 0 && (bit != ScopeAdmin || roles&readers == 0) {
			names = append(names, name)
		}
	}
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, "")
}

// scopeRight returns the right on the scope that gives one of the roles, if there is one.
func (r Record) scopeRight(roles Roles) (op.Right, bool) {
	right := op.Right{Target: op.Scope(r.ScopeID), Level: op.Admin}
	if roles&readers != 0 {
		right.Level, right.Member, right.Guests = op.Read, roles&ScopeReader == 0, roles&ScopeRole != 0
	}
	return right, r.ScopeID != "" && roles&(readers|ScopeAdmin) != 0
}

// Decide evaluates a right on a target for the caller.
func Decide(v *op.View, action string, right op.Right) op.Decision {
	d := v.Decide(action, right.Level, right.Target)
	byMember := func(way op.Reason) bool {
		return way.Level > op.Read || way.Level == op.Read && way.Via == op.ViaMembership && (right.Guests || way.Role != string(tenancy.Guest))
	}
	if d.Allowed && right.Member && !slices.ContainsFunc(d.Reasons, byMember) {
		return op.Decision{Visible: true}
	}
	return d
}

// Right reports whether the caller has one of the roles, and returns the right on a scope that gives it; none for the owner.
func (r Record) Right(v *op.View, roles Roles) (op.Right, bool) {
	if roles&Owner != 0 {
		if org := v.OrgID(); org != "" && org != cmp.Or(r.OrgID, op.Personal) {
			return op.Right{}, false
		}
		if r.OwnerID == v.Caller.ID && Counts(v, r.OwnerID, r.OrgID) {
			return op.Right{}, true
		}
	}
	if roles&OrgOwner != 0 && OwnsOrg(v, r.OrgID) {
		return op.Right{Target: op.Scope(r.OrgID), Level: op.Own}, true
	}
	right, ok := r.scopeRight(roles)
	return right, ok && Decide(v, "read", right).Allowed
}

// Allows reports whether the caller has one of the roles.
func (r Record) Allows(v *op.View, roles Roles) bool {
	_, ok := r.Right(v, roles)
	return ok
}

// Rights returns the rights that give the roles, for op.Entity.Rights.
func (r Record) Rights(v state.View, roles Roles) (rights []op.Right) {
	if roles&OrgOwner != 0 && r.OrgID != "" && feature.OrgOwnerAccess.Enabled(v) {
		rights = append(rights, op.Right{Target: op.Scope(r.OrgID), Level: op.Own})
	}
	if right, ok := r.scopeRight(roles); ok {
		rights = append(rights, right)
	}
	if roles&Owner != 0 {
		rights = append(rights, op.Right{Target: op.Principal(r.OwnerID), Level: op.Own, OrgID: r.OrgID}, op.Right{Permission: op.Administer})
	}
	return rights
}
