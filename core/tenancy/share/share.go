// Package share implements share links: tokens that grant their bearer one relation to one
// object for a limited time. The bearer does not become a principal. It reads the object, or an
// application verifies the token and enforces the relation.
package share

import (
	"crypto/subtle"
	"encoding/hex"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on share links.
var Ops = &op.Set{Noun: "share", Group: "Data", Short: "Share one object by a link", InOrgs: true, Doc: "A share link is a token that grants its " +
	"bearer one relation to one object, for a limited time or a single use."}

// EntityShare is the entity name of share links in the audit trail.
const EntityShare = "share"

// Actions in the audit trail.
const (
	ActionCreate = "share_create"
	ActionUse    = "share_use"
	ActionRevoke = "share_revoke"
)

// Statuses of a share link. A link is also reported as revoked while its object or creator does
// not support it; this status is not stored.
const (
	StatusActive   = "active"
	StatusConsumed = "consumed"
	StatusExpired  = "expired"
	StatusRevoked  = "revoked"
)

// row is a stored share link. Instead of the token, it contains its SHA-256.
type row struct {
	ID urn.ID `cbor:"1,keyasint" json:"id"`
	// Object is the ID of the object in the internal form, prefixed with the type.
	Object     urn.ID     `cbor:"2,keyasint" json:"object"`
	Relation   string     `cbor:"3,keyasint" json:"relation"`
	CreatedAt  state.Time `cbor:"4,keyasint" json:"created_at"`
	CreatedBy  urn.ID     `cbor:"5,keyasint" json:"created_by"`
	ExpiresAt  state.Time `cbor:"6,keyasint" json:"expires_at"`
	SingleUse  bool       `cbor:"7,keyasint,omitempty" json:"single_use"`
	ConsumedAt state.Time `cbor:"8,keyasint,omitempty" json:"consumed_at,omitzero"`
	RevokedAt  state.Time `cbor:"9,keyasint,omitempty" json:"revoked_at,omitzero"`
	RevokedBy  urn.ID     `cbor:"10,keyasint,omitempty" json:"revoked_by,omitempty"`
	Digest     op.Digest  `cbor:"11,keyasint" json:"-"`
}

// byDigest finds a share link by the first half of its digest. The whole digest is then
// compared in constant time.
var byDigest = &state.Index[row]{
	Space: key.ShareDigest,
	Keys:  func(r *row, add func(key.Key)) { add(digestKey(r.Digest, r.ID)) },
}

// digestKey returns the index key for a digest.
func digestKey(digest op.Digest, id ...any) key.Key {
	return state.Key(key.ShareDigest, append([]any{hex.EncodeToString(digest[:16])}, id...)...)
}

var byObject = state.IndexOn(key.ShareObject, func(r *row) []any { return []any{typeOf(r.Object), r.Object, r.ID} })

var shares = state.NewTable(state.Spec[row]{
	Space: key.Share,
	Key:   func(r *row) key.Key { return state.Key(key.Share, r.ID) },
	References: func(r *row, to func(key.Key)) {
		to(state.Key(key.Principal, string(r.CreatedBy)))
		switch typeOf(r.Object) {
		case urn.PrefixObject:
			to(state.Key(key.Object, r.Object))
		case urn.PrefixOrg, urn.PrefixScope:
			to(state.Key(key.Scope, r.Object))
		}
	},
	Indexes: []*state.Index[row]{byDigest, byObject},
})

func find(v state.View, id urn.ID) (*row, bool) {
	if _, ok := id.Bytes(); !ok {
		return nil, false
	}
	return shares.Get(v, state.Key(key.Share, id))
}

// findByDigest returns the share link whose token has the digest, or nil.
func findByDigest(v state.View, digest op.Digest) (found *row) {
	byDigest.Open(v, state.Range{Prefix: digestKey(digest)}).Each(func(r *row) bool {
		if subtle.ConstantTimeCompare(r.Digest[:], digest[:]) == 1 {
			found = r
		}
		return true
	})
	return found
}

// Share is the representation of a share link in replies.
type Share struct {
	ID         urn.ID      `json:"id" doc:"ID of the share link"`
	ObjectType string      `json:"object_type" doc:"type of the object"`
	ObjectID   urn.ID      `json:"object_id" doc:"ID of the object; a UUID for your own types"`
	Relation   string      `json:"relation" doc:"relation that the link grants"`
	CreatedBy  urn.ID      `json:"created_by" doc:"who created the link"`
	CreatedAt  state.Time  `json:"created_at" doc:"when it was created"`
	ExpiresAt  state.Time  `json:"expires_at" doc:"when it expires"`
	SingleUse  bool        `json:"single_use" doc:"whether it can be used only once"`
	ConsumedAt *state.Time `json:"consumed_at" doc:"when it was used, for a link with a single use; null before"`
	RevokedAt  *state.Time `json:"revoked_at" doc:"when it was revoked; null before"`
	Status     string      `json:"status" doc:"active, consumed, expired or revoked; also revoked while the object is deleted or the creator cannot share it"`
}

// TableColumns implements op.Listed.
func (Share) TableColumns() []string {
	return []string{"id", "relation", "status", "expires_at", "created_by", "single_use", "object_id"}
}

// shown returns the representation of a share link as in effect in a view.
func (r *row) shown(v *op.View) Share {
	return Share{
		ID: r.ID, ObjectType: typeOf(r.Object), ObjectID: textOf(r.Object), Relation: r.Relation,
		CreatedBy: r.CreatedBy, CreatedAt: r.CreatedAt, ExpiresAt: r.ExpiresAt, SingleUse: r.SingleUse,
		ConsumedAt: optional.Of(r.ConsumedAt), RevokedAt: optional.Of(r.RevokedAt), Status: r.status(v),
	}
}

// status returns the first reason that prevents the use of the link, in the order that verify
// reports them.
func (r *row) status(v *op.View) string {
	switch {
	case r.RevokedAt != 0, !r.isBacked(v):
		return StatusRevoked
	case r.ConsumedAt != 0:
		return StatusConsumed
	case v.At >= r.ExpiresAt:
		return StatusExpired
	}
	return StatusActive
}

// end revokes the share link.
func (r *row) end(tx *op.Tx) {
	r.RevokedAt, r.RevokedBy = tx.Time(), tx.Caller.ID
	shares.Put(tx.Tx, r)
}

// record adds an audit record for a share link.
func (r *row) record(tx *op.Tx, action string, before, after any) {
	e := r.newRecord(action)
	e.Before, e.After = before, after
	tx.Record(e)
}

func (r *row) newRecord(action string) op.Record {
	e := op.Record{
		Action: action, Entity: EntityShare, TargetType: EntityShare, TargetID: r.ID,
		Metadata: []fault.Member{
			{Name: "object_type", Value: typeOf(r.Object)}, {Name: "object_id", Value: string(textOf(r.Object))}, {Name: "relation", Value: r.Relation},
		},
	}
	if t, ok := target(r.Object); ok && t.Entity == op.EntityScope {
		e.ScopeID = t.ID
	}
	return e
}

const exampleID urn.ID = "shr_01890a5d0c1e7000a000000000000040"

var example = Share{
	ID: exampleID, ObjectType: "doc", ObjectID: "01890a5d-0c1e-7000-a000-000000000041", Relation: "reader",
	CreatedBy: "alice", CreatedAt: sample.Time, ExpiresAt: 1767229200000000, SingleUse: true, Status: StatusActive,
}

// VerifyRow returns the ID of a stored share link and an invariant that it violates, or an empty text.
func VerifyRow(stored any) (id urn.ID, problem string) {
	r := stored.(*row)
	switch {
	case r.ConsumedAt != 0 && !r.SingleUse:
		return r.ID, "it is consumed, but is not for a single use"
	case r.RevokedAt == 0 && r.RevokedBy != "":
		return r.ID, "it was revoked, but is still in effect"
	}
	return r.ID, ""
}
