// Package owned decides access to records that act for their owner, such as webhooks, schedules and jobs. In an organization,
// ownership counts only for its members, and the owners of the organization manage all its records.
package owned

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Record is the part of a row that decides access to it.
type Record struct{ ID, OwnerID, ScopeID, OrgID urn.ID }

// Counts reports whether a principal can own records in an organization, which may be empty. Hosts and cluster administrators
// need no membership. The caller of the view is irrelevant.
func Counts(v *op.View, owner, org urn.ID) bool {
	if org == "" || !feature.Departures.Enabled(v.Now) {
		return true
	}
	if h, ok := tenancy.Find(v.Now, org); ok && tenancy.Belongs(v.Now, h, owner, v.Time) {
		return true
	}
	p, ok := identity.Find(v.Now, owner)
	return ok && p.Holds(v.Now, v.Time, op.ActAsHost, op.Administer)
}

// Administers reports whether the caller has the admin level on a scope, which may be empty.
func Administers(v *op.View, scope urn.ID) bool {
	return scope != "" && v.Decide("read", op.Admin, op.Scope(scope)).Allowed
}

// OwnsOrg reports whether the caller manages the records of an organization, which may be empty.
func OwnsOrg(v *op.View, org urn.ID) bool {
	return org != "" && feature.OrgOwnerAccess.Enabled(v.Now) && v.Decide("read", op.Own, op.Scope(org)).Allowed
}

// Inherits reports whether the caller owns an organization in which the ownership of a principal does not count any more. It is
// for records whose content the organization's owners may not read while their owner is a member.
func Inherits(v *op.View, owner, org urn.ID) bool { return OwnsOrg(v, org) && !Counts(v, owner, org) }
