package tenancy

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Belongs reports whether a principal is an active member of an organization, directly or by a
// group, and is not barred from it. It does not check the state of the organization.
func Belongs(v state.View, org *Header, principal urn.ID, at state.Time) bool {
	s := SubjectOf(v, principal)
	member, _ := s.standing(v, org, at)
	return member && identity.IsActive(v, principal)
}

// CheckOwnership returns an error unless a principal can become the owner of the objects of an
// organization: the organization must accept changes, and the principal must be a member. An
// unknown principal gives the same error as one outside the organization.
func CheckOwnership(v state.View, org, principal urn.ID, at state.Time) *fault.Fault {
	if org == "" {
		return nil
	}
	h, ok := Find(v, org)
	if !ok {
		return op.NotFound()
	}
	if f := h.CheckOpen(v); f != nil {
		return f
	}
	if !Belongs(v, h, principal, at) {
		return fault.New(fault.OrgMismatch, "objects of an organization can only be owned by its active members; add the new owner to the organization, or choose a member").
			With("org_id", string(org))
	}
	return nil
}

// CheckNewOwner returns a fault unless the new owner of an object belongs to the organization of the object.
func CheckNewOwner(tx *op.Tx, in objects.TransferInput) error {
	h, ok := objects.Find(tx, in.ID)
	if !ok {
		return nil
	}
	return CheckOwnership(tx, h.OrgID, in.OwnerID, tx.Time()).ErrorOrNil()
}

// CheckObjectOpen returns an error if an object is a file or in an environment, or belongs to an organization that accepts no changes.
func CheckObjectOpen(v state.View, object urn.ID) *fault.Fault {
	if h, ok := objects.Find(v, object); ok {
		return cmp.Or(objects.CheckOutside(v, object), CheckAllOpen(v, h.OrgID))
	}
	return nil
}
