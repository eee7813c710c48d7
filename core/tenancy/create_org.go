package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// CreateOrg creates an organization with the name, slug and settings in h. The caller becomes its
// owner.
func (h *Header) CreateOrg(tx *op.Tx) (*Membership, *fault.Fault) {
	h.ID, h.Kind, h.OwnerID = tx.NewID(urn.PrefixOrg), KindOrg, tx.Caller.ID
	h.CreatedAt, h.UpdatedAt, h.Version = tx.Time(), tx.Time(), 1
	if f := h.checkSlugFree(tx); f != nil {
		return nil, f
	}
	if f := h.create(tx); f != nil {
		return nil, f
	}
	return Join(tx, h, tx.Caller.ID, Owner, "", 0)
}

// checkSlugFree returns an error if another organization has the slug.
func (h *Header) checkSlugFree(tx *op.Tx) *fault.Fault {
	if h.Slug == "" {
		return nil
	}
	if other, taken := SlugHolder(tx, h.Slug); taken && other.ID != h.ID {
		return fault.New(fault.OrgSlugConflict, "another organization has this slug; choose another")
	}
	return nil
}
