package apikey

import (
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Restrictions are the limits that a new key inherits from the calling credential. A record that acts for its owner later,
// such as a webhook, stores them too.
type Restrictions struct {
	Scopes    []keyscope.Scope `cbor:"1,keyasint,omitempty" json:"scopes,omitempty" doc:"the permission scopes of the credential"`
	OrgID     urn.ID           `cbor:"2,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization of the credential"`
	HostID    urn.ID           `cbor:"3,keyasint,omitempty" json:"-"` // the host that acted for the owner; access ends with its permission
	ExpiresAt state.Time       `cbor:"4,keyasint,omitempty" json:"expires_at,omitempty" doc:"the expiry of the credential; access ends then"`
	GrantedAt state.Time       `cbor:"5,keyasint,omitempty" json:"-"` // only for the grant of a job: when it was chosen
}

// RestrictionsOf returns the restrictions of the caller's credential.
func RestrictionsOf(tx *op.Tx) Restrictions {
	return Restrictions{Scopes: tx.Caller.Scopes, OrgID: tx.Caller.OrgID, HostID: hostOf(tx), ExpiresAt: limitExpiry(tx, tx.Caller.ID, 0)}
}

// Caller returns a principal as the caller with such a key. It returns false if that key would be rejected.
func (r Restrictions) Caller(v state.View, principal urn.ID, t state.Time) (op.Caller, bool) {
	c := Credential{Host: r.HostID, ExpiresAt: r.ExpiresAt}
	p, ok := identity.Find(v, principal)
	if !ok || !p.IsActive(v) || !c.live(t) || !c.hostAllowed(v, t) {
		return op.Caller{}, false
	}
	return restrict(op.Caller{ID: p.ID, Kind: p.Kind, Scopes: r.Scopes, Permissions: p.PermissionsAt(v, t)}, r.OrgID), true
}
