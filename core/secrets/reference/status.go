package reference

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Use counts the successful reads by a reference.
type Use struct {
	RefID      urn.ID     `cbor:"1,keyasint"`
	Uses       uint64     `cbor:"2,keyasint"`
	LastUsedAt state.Time `cbor:"3,keyasint"`
}

var uses = state.TableOn(key.SecretRefUse, func(u *Use) []any { return []any{u.RefID} })

// Use returns how often and when the reference was resolved. It needs the newest state.
func (r *Row) Use(v state.View) *Use {
	return uses.FindOr(v, &Use{RefID: r.ID})
}

// AddUse counts a read by the reference.
func (r *Row) AddUse(tx *op.Tx) {
	u := r.Use(tx)
	u.Uses, u.LastUsedAt = u.Uses+1, tx.Time()
	uses.Put(tx.Tx, u)
}

// Cutoff revokes the references that were granted up to a revision, without a write for each.
type Cutoff struct {
	Revision uint64     `cbor:"1,keyasint,omitempty"`
	At       state.Time `cbor:"2,keyasint,omitempty"`
	// LastID, if it is set, exempts the references that a batch grants afterwards, at the same revision.
	LastID urn.ID `cbor:"3,keyasint,omitempty"`
}

// NewCutoff returns the cutoff for all existing references.
func NewCutoff(tx *op.Tx) Cutoff { return Cutoff{Revision: tx.Revision(), At: tx.Time()} }

func (c *Cutoff) revokes(r *Row) bool {
	return r.Revision <= c.Revision && (c.LastID == "" || r.ID < c.LastID)
}

// revocation has one row, which applies to the references of all secrets.
var revocation = state.SingleRow[Cutoff](key.SecretRevocation)

// RevokeAll ends the references to all secrets.
func RevokeAll(tx *op.Tx) { revocation.Put(tx.Tx, new(NewCutoff(tx))) }

// RevokedSince returns when the reference was revoked: by itself, by the cutoff of its secret, or by RevokeAll; 0 if it was not.
func (r *Row) RevokedSince(v state.View, c Cutoff) state.Time {
	switch {
	case r.RevokedAt != 0:
		return r.RevokedAt
	case c.revokes(r):
		return c.At
	}
	if all, ok := revocation.Find(v); ok && all.revokes(r) {
		return all.At
	}
	return 0
}

// The statuses of a reference.
const (
	Active    = "active"
	Pending   = "pending"
	Expired   = "expired"
	Exhausted = "exhausted"
	Revoked   = "revoked"
)

// Status returns the status of the reference at a time. Uses have no history, so they are always the current ones.
// A reference also ends when its holder leaves the organization of the secret.
func (r *Row) Status(v *op.View, c Cutoff, orgID urn.ID) string {
	org, inOrg := tenancy.Find(v, orgID)
	switch {
	case r.RevokedSince(v, c) != 0, inOrg && tuple.Departed(v, org, r.HolderID, state.MomentOf(r.CreatedAt, r.ID), v.At):
		return Revoked
	case r.ExpiresAt != 0 && v.At >= r.ExpiresAt:
		return Expired
	case r.MaxUses != 0 && r.Use(v.Now).Uses >= r.MaxUses:
		return Exhausted
	case v.At < r.NotBefore:
		return Pending
	}
	return Active
}
