// Package owned decides access to records that act for their owner, such as webhooks, schedules and jobs. In an organization,
// ownership counts only for its members, and the owners of the organization manage all its records.
package owned

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Record is the part of a row that decides access to it.
type Record struct {
	ID, OwnerID, ScopeID, OrgID urn.ID
	// Indexed is set for rows that were created from the feature level consent.Since on; see OrgIndex.
	Indexed bool
}

// Counts reports whether a principal can own records in an organization, which may be empty. Hosts and cluster administrators
// need no membership. The caller of the view is irrelevant.
func Counts(v *op.View, owner, org urn.ID) bool {
	if org == "" || !consent.Enabled(v.Now) {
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
	return org != "" && consent.Enabled(v.Now) && v.Decide("read", op.Own, op.Scope(org)).Allowed
}

// Inherits reports whether the caller owns an organization in which the ownership of a principal does not count any more. It is
// for records whose content the organization's owners may not read while their owner is a member.
func Inherits(v *op.View, owner, org urn.ID) bool { return OwnsOrg(v, org) && !Counts(v, owner, org) }

// Manageable reports whether the caller owns the record or its organization, or administers its scope.
func (r Record) Manageable(v *op.View) bool {
	if org := v.OrgID(); org != "" && org != cmp.Or(r.OrgID, op.Personal) {
		return false
	}
	return r.OwnerID == v.Caller.ID && Counts(v, r.OwnerID, r.OrgID) || Administers(v, r.ScopeID) || OwnsOrg(v, r.OrgID)
}

// Rights returns the rights of the managers of the record, and the rights of its owner alone. Both include cluster administrators.
func (r Record) Rights(v state.View) (managers, owner []op.Right) {
	managers, owner = op.ManagerRights(r.OwnerID, r.ScopeID), op.ManagerRights(r.OwnerID, "")
	for _, rights := range [...][]op.Right{managers, owner} {
		rights[slices.IndexFunc(rights, func(w op.Right) bool { return w.Target == op.Principal(r.OwnerID) })].OrgID = r.OrgID
	}
	return append(OrgRights(v, r.OrgID), managers...), owner
}

// OrgRights returns the right that OwnsOrg checks, if there is one.
func OrgRights(v state.View, org urn.ID) []op.Right {
	if org == "" || !consent.Enabled(v) {
		return nil
	}
	return []op.Right{{Target: op.Scope(org), Level: op.Own}}
}

// ActionTransfer is the action of the commands that give a record another owner.
const ActionTransfer = "ownership_transfer"

// TransferInput is the part of the input that these commands share.
type TransferInput struct {
	OwnerID urn.ID `json:"owner_id,omitempty" op:"id=principal" doc:"the new owner, who must have accepted a membership in the organization; by default you"`
}

// TransferUndo is their undo.
var TransferUndo = op.Final("the credentials of the former owner are gone; transfer it back")

// TransferFaults returns the codes that NewOwner returns, and more.
func TransferFaults(more ...fault.Code) []fault.Code {
	return append([]fault.Code{fault.NotFound, fault.PermissionDenied, fault.PreconditionFailed, fault.OrgMismatch, fault.OrgNotActive, fault.ScopeFrozen}, more...)
}

// NewOwner checks the transfer of a record that the caller can manage, and returns its new owner.
func (in TransferInput) NewOwner(tx *op.Tx, r Record) (urn.ID, error) {
	org, ok := tenancy.Find(tx, r.OrgID)
	if !ok {
		return "", fault.New(fault.PreconditionFailed, "only the records of an organization can be transferred; let the other principal create its own")
	}
	if err := tx.RequireLevel(ActionTransfer, op.Own, op.Scope(org.ID)); err != nil {
		return "", err
	}
	if f := org.CheckOpen(); f != nil {
		return "", f
	}
	switch to := cmp.Or(in.OwnerID, tx.Caller.ID); {
	case !tenancy.Belongs(tx, org, to, tx.Time()), relation.IsGroup(tx, to), to != tx.Caller.ID && !tenancy.Joined(tx, org.ID, to, tx.Time()):
		return "", fault.New(fault.OrgMismatch, "the new owner must be a user or service that has accepted a membership in the organization; set owner_id to one")
	case to == r.OwnerID:
		return "", fault.New(fault.PreconditionFailed, "this principal is already the owner; set owner_id to another one")
	default:
		return to, nil
	}
}

// CheckRollback returns an error if a rollback would restore the settings of another owner, which can contain its credentials.
func CheckRollback(owner, was urn.ID) error {
	if owner == was {
		return nil
	}
	return fault.New(fault.PreconditionFailed, "it had another owner then, whose settings cannot be restored; update it instead")
}
