// Package reference stores the references by which principals read secrets, and finds them by their secret, their holder or a
// name. Package secrets decides what they allow.
package reference

import (
	"crypto/subtle"
	"iter"
	"strings"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Prefix is the ID prefix of references.
const Prefix = "sref"

// Limits restrict the use of a reference.
type Limits struct {
	ScopeID   urn.ID     `cbor:"1,keyasint,omitempty" json:"scope_id,omitempty" op:"id=scp|org" doc:"the reference works only in calls that name this scope, while the holder is a member of it"`
	NotBefore state.Time `cbor:"2,keyasint,omitempty" json:"not_before,omitzero" doc:"the reference works from this time on"`
	ExpiresAt state.Time `cbor:"3,keyasint,omitempty" json:"expires_at,omitzero" doc:"the reference works until this time"`
	MaxUses   uint64     `cbor:"4,keyasint,omitempty" json:"max_uses,omitempty" op:"min=1,max=1000000" doc:"how often the reference can be resolved"`
}

// Row is a stored reference.
type Row struct {
	ID        urn.ID `cbor:"1,keyasint"`
	SecretID  urn.ID `cbor:"2,keyasint"`
	HolderID  urn.ID `cbor:"3,keyasint"`
	GrantedBy urn.ID `cbor:"4,keyasint"`
	// Digest is the SHA-256 of the random part of the token.
	Digest op.Digest `cbor:"5,keyasint"`
	Limits `cbor:"6,keyasint"`
	// Revision is the revision of the grant.
	Revision  uint64     `cbor:"7,keyasint"`
	CreatedAt state.Time `cbor:"8,keyasint"`
	RevokedAt state.Time `cbor:"9,keyasint,omitempty"`
	// Offer is zero for a reference that is stored as accepted.
	Offer Offer `cbor:"10,keyasint,omitzero"`
}

// Offer contains consent.Grant.OfferedBy, and the organization and the name of the secret, which never change.
type Offer struct {
	By    urn.ID `cbor:"1,keyasint,omitempty"`
	OrgID urn.ID `cbor:"2,keyasint,omitempty"`
	Name  string `cbor:"3,keyasint,omitempty"`
}

// Accepted reports whether the holder has accepted the reference.
func (r *Row) Accepted(v state.View, at state.Time) bool {
	return consent.Accepted(v, consent.Grant{ReceiverID: r.HolderID, OrgID: r.Offer.OrgID, OfferedBy: r.Offer.By}, at)
}

// Refused reports whether the reference is an offer of a giver that its holder has blocked. Only the holder may learn that.
func (r *Row) Refused(v state.View, at state.Time) bool {
	return consent.Blocks(v, r.HolderID, r.Offer.By) && !r.Accepted(v, at)
}

var (
	bySecret = state.IndexOn(key.SecretRefSecret, func(r *Row) []any { return []any{r.SecretID, r.ID} })
	byHolder = &state.Index[Row]{Space: key.SecretRefHolder, Keys: func(r *Row, add func(key.Key)) { add(r.holderKey(r.RevokedAt != 0)) }}
	rows     = state.NewTable(state.Spec[Row]{
		Space:   key.SecretRef,
		Parts:   func(r *Row) []any { return []any{r.ID} },
		Indexes: []*state.Index[Row]{bySecret, byHolder, byOffer, byOfferedName},
		References: func(r *Row, to func(key.Key)) {
			to(state.Key(key.Secret, r.SecretID))
			to(state.Key(key.Principal, string(r.HolderID)))
		},
	})
)

// Find returns a reference.
func Find(v state.View, id urn.ID) (*Row, bool) {
	return rows.FindByID(v, Prefix, id)
}

// The random part of a token has TokenSize bytes, which are TokenLength characters in base64url.
const (
	TokenSize   = 32
	TokenLength = 43
)

// ParseToken splits the token of a reference. It reports false if the text has another form.
func ParseToken(text string) (urn.Token, bool) {
	at := len(text) - TokenLength - 1
	if at < 0 || text[at] != '_' || !urn.IsValid(urn.ID(text[:at]), Prefix) || strings.ContainsAny(text[at:], " \t\r\n") {
		return urn.Token{}, false
	}
	return urn.Token{KeyID: urn.ID(text[:at]), Secret: text[at+1:]}, true
}

// FindByToken returns the reference with an ID if its token has the digest, even if it has ended.
func FindByToken(v state.View, id urn.ID, digest op.Digest) (*Row, bool) {
	r, ok := Find(v, id)
	if !ok || subtle.ConstantTimeCompare(r.Digest[:], digest[:]) != 1 {
		return nil, false
	}
	return r, true
}

// OfSecret returns the references to a secret that follow an ID, or all of them if it is empty.
func OfSecret(v state.View, secret, after urn.ID) iter.Seq[*Row] {
	return bySecret.After(v, after, secret)
}

// Put stores a new or accepted reference to the secret with a name.
func (r *Row) Put(tx *op.Tx, name string) {
	rows.Put(tx.Tx, r)
	if h := (&holding{r.HolderID, name, r.SecretID}); r.Offer.By == "" && !holdings.Has(tx, h.key()) {
		holdings.Insert(tx.Tx, h)
	}
}

// Revoke ends the reference without an audit entry.
func (r *Row) Revoke(tx *op.Tx) (changed bool) {
	if r.RevokedAt != 0 {
		return false
	}
	r.RevokedAt = tx.Time()
	rows.Put(tx.Tx, r)
	return true
}
