package secrets

import (
	"crypto/subtle"
	"strings"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Limits restrict the use of a reference.
type Limits struct {
	ScopeID   urn.ID     `cbor:"1,keyasint,omitempty" json:"scope_id,omitempty" op:"id=scp|org" doc:"the reference works only in calls that name this scope, while the holder is a member of it"`
	NotBefore state.Time `cbor:"2,keyasint,omitempty" json:"not_before,omitzero" doc:"the reference works from this time on"`
	ExpiresAt state.Time `cbor:"3,keyasint,omitempty" json:"expires_at,omitzero" doc:"the reference works until this time"`
	MaxUses   uint64     `cbor:"4,keyasint,omitempty" json:"max_uses,omitempty" op:"min=1,max=1000000" doc:"how often the reference can be resolved"`
}

// Ref is a stored reference.
type Ref struct {
	ID        urn.ID `cbor:"1,keyasint"`
	SecretID  urn.ID `cbor:"2,keyasint"`
	HolderID  urn.ID `cbor:"3,keyasint"`
	GrantedBy urn.ID `cbor:"4,keyasint"`
	// Digest is the SHA-256 of the random part of the token.
	Digest op.Digest `cbor:"5,keyasint"`
	Limits `cbor:"6,keyasint"`
	// Revision is that of the grant.
	Revision  uint64     `cbor:"7,keyasint"`
	CreatedAt state.Time `cbor:"8,keyasint"`
	RevokedAt state.Time `cbor:"9,keyasint,omitempty"`
}

var (
	bySecret = &state.Index[Ref]{Space: key.SecretRefSecret, Keys: func(r *Ref, add func(key.Key)) {
		add(state.Key(key.SecretRefSecret, r.SecretID, r.ID))
	}}
	byHolder = &state.Index[Ref]{Space: key.SecretRefHolder, Keys: func(r *Ref, add func(key.Key)) { add(r.holderKey(r.RevokedAt != 0)) }}
	refs     = state.NewTable(state.Spec[Ref]{
		Space:   key.SecretRef,
		Key:     func(r *Ref) key.Key { return state.Key(key.SecretRef, r.ID) },
		Indexes: []*state.Index[Ref]{bySecret, byHolder},
		References: func(r *Ref, to func(key.Key)) {
			to(state.Key(key.Secret, r.SecretID))
			to(state.Key(key.Principal, string(r.HolderID)))
		},
	})
)

// The first part of the keys of byHolder separates revoked references from the others, so that they never slow down a read.
const (
	partOpen    = "open"
	partRevoked = "revoked"
)

func (r *Ref) holderKey(revoked bool) key.Key {
	part := partOpen
	if revoked {
		part = partRevoked
	}
	return state.Key(key.SecretRefHolder, part, string(r.HolderID), r.SecretID, r.ID)
}

// FindRef returns a reference.
func FindRef(v state.View, id urn.ID) (*Ref, bool) {
	if !urn.IsValid(id, PrefixRef) {
		return nil, false
	}
	return refs.Get(v, state.Key(key.SecretRef, id))
}

// secret returns the secret of the reference.
func (r *Ref) secret(v state.View) *Row {
	s, _ := Find(v, r.SecretID)
	return s
}

// The random part of a token has tokenSize bytes, which are tokenLength characters in base64url.
const (
	tokenSize   = 32
	tokenLength = 43
)

// ParseToken splits the token of a reference. It reports false if the text has another form.
func ParseToken(text string) (urn.Token, bool) {
	at := len(text) - tokenLength - 1
	if at < 0 || text[at] != '_' || !urn.IsValid(urn.ID(text[:at]), PrefixRef) || strings.ContainsAny(text[at:], " \t\r\n") {
		return urn.Token{}, false
	}
	return urn.Token{KeyID: urn.ID(text[:at]), Secret: text[at+1:]}, true
}

// FindByToken returns the reference with an ID if its token has the digest, even if it has ended.
func FindByToken(v state.View, id urn.ID, digest op.Digest) (*Ref, bool) {
	r, ok := FindRef(v, id)
	if !ok || subtle.ConstantTimeCompare(r.Digest[:], digest[:]) != 1 {
		return nil, false
	}
	return r, true
}

// use counts the successful reads by a reference.
type use struct {
	RefID      urn.ID     `cbor:"1,keyasint"`
	Uses       uint64     `cbor:"2,keyasint"`
	LastUsedAt state.Time `cbor:"3,keyasint"`
}

var uses = state.NewTable(state.Spec[use]{
	Space: key.SecretRefUse,
	Key:   func(u *use) key.Key { return state.Key(key.SecretRefUse, u.RefID) },
})

func (r *Ref) use(v state.View) *use {
	if u, ok := uses.Get(v, state.Key(key.SecretRefUse, r.ID)); ok {
		return u
	}
	return &use{RefID: r.ID}
}

// Uses returns how often the reference was resolved. It needs the newest state.
func (r *Ref) Uses(v state.View) uint64 { return r.use(v).Uses }

// cutoff revokes the references that were granted up to a revision, without a write for each.
type cutoff struct {
	Revision uint64     `cbor:"1,keyasint,omitempty"`
	At       state.Time `cbor:"2,keyasint,omitempty"`
}

func newCutoff(tx *op.Tx) cutoff { return cutoff{tx.Revision(), tx.Time()} }

// revocation has one row, which applies to the references of all secrets.
var revocation = state.NewTable(state.Spec[cutoff]{
	Space: key.SecretRevocation,
	Key:   func(*cutoff) key.Key { return state.Key(key.SecretRevocation) },
})

// A backup can contain references that were revoked after it was taken.
var _ = op.NewGuard(Ops, auth.RevokeAll, func(tx *op.Tx, in auth.RevokeAllInput) error {
	if in.After == "" && system.LevelOf(tx) >= Since {
		revocation.Put(tx.Tx, new(newCutoff(tx)))
	}
	return nil
})

// revokedAt returns when the reference was revoked, by itself or by a cutoff; 0 if it was not.
func (r *Ref) revokedAt(v state.View, s *Row) state.Time {
	switch {
	case r.RevokedAt != 0:
		return r.RevokedAt
	case r.Revision <= s.LastArchived.Revision:
		return s.LastArchived.At
	}
	if all, ok := revocation.Get(v, state.Key(key.SecretRevocation)); ok && r.Revision <= all.Revision {
		return all.At
	}
	return 0
}

// The statuses of a reference.
const (
	statusActive    = "active"
	statusPending   = "pending"
	statusExpired   = "expired"
	statusExhausted = "exhausted"
	statusRevoked   = "revoked"
)

// status returns the status of the reference at a time. Uses have no history, so they are always the current ones.
func (r *Ref) status(v *op.View, s *Row) string {
	switch {
	case r.revokedAt(v, s) != 0:
		return statusRevoked
	case r.ExpiresAt != 0 && v.At >= r.ExpiresAt:
		return statusExpired
	case r.MaxUses != 0 && r.Uses(v.Now) >= r.MaxUses:
		return statusExhausted
	case v.At < r.NotBefore:
		return statusPending
	}
	return statusActive
}

// Reference is a reference in outputs.
type Reference struct {
	ID        urn.ID `json:"id" doc:"ID of the reference"`
	SecretID  urn.ID `json:"secret_id" doc:"ID of the secret"`
	HolderID  urn.ID `json:"holder_id" doc:"the principal that can read the secret"`
	GrantedBy urn.ID `json:"granted_by" doc:"the principal that granted the reference"`
	Limits
	CreatedAt state.Time `json:"created_at" doc:"time of the grant"`
	RevokedAt state.Time `json:"revoked_at,omitzero" doc:"time of the revocation"`
}

// State returns the reference for its history.
func (r *Ref) State() Reference {
	return Reference{ID: r.ID, SecretID: r.SecretID, HolderID: r.HolderID, GrantedBy: r.GrantedBy, Limits: r.Limits, CreatedAt: r.CreatedAt, RevokedAt: r.RevokedAt}
}

// ReferenceStatus is a reference with its status and its uses.
type ReferenceStatus struct {
	Reference
	Status     string     `json:"status" doc:"active, pending (before not_before), expired, exhausted (max_uses) or revoked"`
	Uses       uint64     `json:"uses" doc:"how often the reference was resolved until now"`
	LastUsedAt state.Time `json:"last_used_at,omitzero" doc:"when it was last resolved"`
}

// Columns implements op.Tabular.
func (ReferenceStatus) Columns() []string {
	return []string{"id", "holder_id", "status", "expires_at", "uses", "last_used_at"}
}

func (r *Ref) show(v *op.View, s *Row) ReferenceStatus {
	u := r.use(v.Now)
	shown := ReferenceStatus{Reference: r.State(), Status: r.status(v, s), Uses: u.Uses, LastUsedAt: u.LastUsedAt}
	shown.RevokedAt = r.revokedAt(v, s)
	return shown
}
