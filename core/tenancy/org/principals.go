package org

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Organizations implements identity.Organizations, for the teams and service accounts of organizations.
type Organizations struct{}

// IsActive implements identity.Organizations.
func (Organizations) IsActive(v state.View, org urn.ID) bool {
	h, ok := find(v, org)
	return ok && h.Shares()
}

// CheckOpen implements identity.Organizations.
func (Organizations) CheckOpen(v state.View, org urn.ID) *fault.Fault {
	h, ok := find(v, org)
	if !ok {
		return op.NotFound()
	}
	return h.CheckOpen(v)
}

// Stay implements identity.Organizations.
func (Organizations) Stay(v state.View, org, principal urn.ID) identity.Stay {
	q := stayKey{org, principal}
	return state.OncePerCommand(v, q, q.find)
}

// stayKey is the question for a stay, which each team of the principal asks.
type stayKey struct{ org, principal urn.ID }

func (q stayKey) find(v state.View) identity.Stay {
	if h, ok := find(v, q.org); ok {
		if m, ok := tenancy.Current(v, h, q.principal, 0); ok {
			return identity.Stay{ID: m.Root, Suspended: m.Status != tenancy.StatusActive, Offered: !m.IsAccepted(v, 0), Until: m.ExpiresAt}
		}
	}
	return identity.Stay{}
}

// Admit implements identity.Organizations.
func (o Organizations) Admit(tx *op.Tx, p *identity.Principal) *fault.Fault {
	if f := o.CheckOpen(tx, p.OrgID); f != nil || p.Lifecycle != identity.Active {
		return f
	}
	h, _ := find(tx, p.OrgID)
	_, f := tenancy.Join(tx, h, p.ID, tenancy.Guest, tx.Caller.ID, 0)
	return f
}

// CheckAuditorKeys returns an error if the command has given an admin the secret of a service account that is an auditor. Only
// owners appoint auditors, so an admin must not get the rights of one in this way.
func CheckAuditorKeys[In any](tx *op.Tx, _ In) error {
	for _, r := range tx.Records() {
		c, ok := r.After.(*apikey.Credential)
		if !ok || r.ScopeID == "" || c.RevokedAt != 0 || c.PrincipalID == tx.Caller.ID || tx.Caller.Holds(op.Administer) {
			continue
		}
		if HasAuditor(tx, c.OrgID, c.PrincipalID, tx.Time()) {
			if err := tx.RequireLevel(r.Action, op.Own, op.Scope(c.OrgID)); err != nil {
				return err
			}
		}
	}
	return nil
}
