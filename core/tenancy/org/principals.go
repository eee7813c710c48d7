package org

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// organizations implements identity.Organizations, for the teams and service accounts of organizations.
type organizations struct{}

var _ = identity.RegisterOrgs(organizations{})

func (organizations) IsActive(v state.View, org urn.ID) bool {
	h, ok := find(v, org)
	return ok && h.Shares()
}

func (organizations) CheckOpen(v state.View, org urn.ID) *fault.Fault {
	h, ok := find(v, org)
	if !ok {
		return op.NotFound()
	}
	return h.CheckOpen()
}

func (organizations) Stay(v state.View, org, principal urn.ID) identity.Stay {
	if h, ok := find(v, org); ok {
		if m, ok := tenancy.Current(v, h, principal, 0); ok {
			return identity.Stay{ID: m.Root, Suspended: m.Status != tenancy.StatusActive, Offered: !m.IsAccepted(v, 0), Until: m.ExpiresAt}
		}
	}
	return identity.Stay{}
}

func (o organizations) Admit(tx *op.Tx, p *identity.Principal) *fault.Fault {
	if f := o.CheckOpen(tx, p.OrgID); f != nil || p.Lifecycle != identity.Active {
		return f
	}
	h, _ := find(tx, p.OrgID)
	_, f := tenancy.Join(tx, h, p.ID, tenancy.Guest, tx.Caller.ID, 0)
	return f
}
