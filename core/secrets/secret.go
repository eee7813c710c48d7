// Package secrets stores credentials with their versions, and the references by which principals
// read them. Values are sealed before the log and opened after the commit of each read.
package secrets

import (
	"cmp"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops contains the operations on secrets.
var Ops = &op.Set{
	Noun: "secret", Group: "Data", Short: "Store, rotate and hand out secrets", Credentials: true, InOrgs: true,
	Doc: "A secret is a named value with versions. Only its owner and the holders of a reference can read it, and each read is recorded.",
}

// The names of secrets, references and the policies of classifications in audit entries.
const (
	Entity       = audit.EntitySecret
	EntityRef    = audit.EntitySecretRef
	EntityPolicy = "secret_policy"
)

// The prefixes of the IDs of secrets and references.
const (
	Prefix    = "sec"
	PrefixRef = reference.Prefix
)

// The actions of audit entries.
const (
	ActionCreate     = "secret_create"
	ActionUpdate     = "update"
	ActionTransfer   = "secret_transfer"
	ActionRotate     = "secret_rotate"
	ActionCompromise = "secret_version_compromise"
	ActionDestroy    = "secret_version_destroy"
	ActionRevoke     = "secret_revoke"
	ActionGrant      = "secret_ref_grant"
	ActionResolve    = audit.ActionSecretResolve
	ActionRead       = audit.ActionSecretRead
	ActionPolicy     = "secret_policy_change"
)

// Content is the part of a secret that a rollback restores.
type Content struct {
	Description    string     `cbor:"1,keyasint,omitempty"`
	Classification string     `cbor:"2,keyasint"`
	ExpiresAt      state.Time `cbor:"3,keyasint,omitempty"`
	Rotation       *Rotation  `cbor:"4,keyasint,omitempty"`
	Policy         Policy     `cbor:"5,keyasint,omitzero"`
	Archived       bool       `cbor:"6,keyasint,omitempty"`
	// RotationIn is the system.CopyID with which Rotation was set.
	RotationIn string `cbor:"7,keyasint,omitempty" json:",omitempty"`
}

// Row is a stored secret.
type Row struct {
	ID      urn.ID `cbor:"1,keyasint"`
	Name    string `cbor:"2,keyasint"`
	OwnerID urn.ID `cbor:"3,keyasint"`
	ScopeID urn.ID `cbor:"4,keyasint,omitempty"`
	OrgID   urn.ID `cbor:"5,keyasint,omitempty"`
	// SealID is the random text that the ciphertexts of all versions are bound to. The ID can't serve
	// for this, because the first value is sealed before the secret has one.
	SealID        string `cbor:"6,keyasint"`
	Content       `cbor:"7,keyasint"`
	ActiveVersion uint64     `cbor:"8,keyasint"`
	NewestVersion uint64     `cbor:"9,keyasint"`
	LastRotatedAt state.Time `cbor:"10,keyasint"`
	// Cutoff ends the references from before the last archiving or acceptance, also after a rollback.
	Cutoff    reference.Cutoff `cbor:"11,keyasint,omitzero"`
	CreatedAt state.Time       `cbor:"12,keyasint"`
	UpdatedAt state.Time       `cbor:"13,keyasint"`
	// OfferedBy is consent.Grant.OfferedBy for the ownership.
	OfferedBy urn.ID     `cbor:"14,keyasint,omitempty"`
	OfferedAt state.Time `cbor:"15,keyasint,omitempty"`
	// Acceptances counts the accepted offers. A rollback restores no rotation from before the last one.
	Acceptances uint64 `cbor:"16,keyasint,omitempty"`
	// NamedInOrg selects the index byOrgName instead of byName. Each write from feature.SecretNamesByOrg on sets it.
	NamedInOrg bool `cbor:"17,keyasint,omitempty"`
}

var (
	byOwner = state.IndexOn(key.SecretOwner, func(s *Row) []any { return []any{string(s.OwnerID), s.ID} })
	byScope = state.IndexOn(key.SecretScope, func(s *Row) []any { return state.If(s.ScopeID != "", s.ScopeID, s.ID) })
	secrets = state.NewTable(state.Spec[Row]{
		Space:   key.Secret,
		Parts:   func(s *Row) []any { return []any{s.ID} },
		Indexes: []*state.Index[Row]{byName, byOrgName, byOwner, byScope, byOffer},
		References: func(s *Row, to func(key.Key)) {
			to(state.Key(key.Principal, string(s.OwnerID)))
			to(state.Key(key.SecretVersion, s.ID, s.ActiveVersion))
			if s.ScopeID != "" {
				to(state.Key(key.Scope, s.ScopeID))
			}
		},
	})
)

// Find returns a secret.
func Find(v state.View, id urn.ID) (*Row, bool) {
	return secrets.FindByID(v, Prefix, id)
}

// All returns the secrets that follow an ID, or all of them if it is empty.
func All(v state.View, after urn.ID) *state.Rows[Row] {
	return secrets.Open(v, state.After(after, key.Secret))
}

// HasInOrg reports whether an organization has a secret in its own scope, or one that a principal owns. Archived ones
// count, since a rollback can restore them.
func HasInOrg(v state.View, org, owner urn.ID) bool {
	inOrg := func(s *Row) bool { return s.OrgID == org }

	return state.Any(byScope.Under(v, org), inOrg) ||
		state.Any(state.ChargeLeftovers(v, byOwner.Under(v, string(owner))), inOrg)
}

// Target returns the access target of a secret.
func Target(id urn.ID) op.Target { return op.Target{Entity: Entity, ID: id} }

// put stores the secret and returns its previous row, or nil.
func (s *Row) put(tx *op.Tx) (before *Row) {
	before, _ = Find(tx, s.ID)
	s.UpdatedAt = tx.Time()
	s.NamedInOrg = feature.SecretNamesByOrg.Enabled(tx)
	secrets.Put(tx.Tx, s)
	after := *s
	tx.AfterHandler(func() error { return state.Wired[Wiring](tx).Changed(tx, before, &after) })
	return before
}

// Save stores the secret and records the change.
func (s *Row) Save(tx *op.Tx, action string, facts ...fault.Member) {
	r := s.Record(action, facts...)
	if before := s.put(tx); before != nil {
		r.Before = before.State()
	}
	r.After = s.State()
	tx.Record(r)
}

// Record returns an audit entry about the secret, without states.
func (s *Row) Record(action string, facts ...fault.Member) op.Record {
	if s.OrgID != "" {
		facts = append(facts, fault.Member{Name: "org_id", Value: string(s.OrgID)})
	}
	return op.Record{Action: action, Entity: Entity, TargetType: Entity, TargetID: s.ID, ScopeID: s.ScopeID, Metadata: facts}
}

// Standard is the default classification.
const Standard = "standard"

// classification returns the stored form of a classification in an input.
func classification(name string) string {
	if name == "general" {
		return Standard
	}
	return cmp.Or(name, Standard)
}

// checkFuture returns a fault if the member expires_at is set and has passed.
func checkFuture(expires, now state.Time) *fault.Fault {
	if expires != 0 && expires <= now {
		return fault.Invalid("/expires_at", "must be in the future")
	}
	return nil
}

// State is a secret in its history and in the digests of audit entries.
type State struct {
	Metadata
	Policy Policy `json:"policy,omitzero"`
}

// State returns the secret for its history.
func (s *Row) State() State { return State{s.metadata(), s.Policy} }

// SetContent replaces the content of the secret without an audit entry, for a rollback.
func (s *Row) SetContent(tx *op.Tx, c Content) error {
	if c.Archived && !s.Archived {
		s.Cutoff = reference.NewCutoff(tx)
	}
	s.Content = c
	if s.CheckNameFree(tx) != nil {
		return fault.New(fault.PreconditionFailed, "the owner has another active secret with this name; archive that one first")
	}
	s.put(tx)
	return nil
}
