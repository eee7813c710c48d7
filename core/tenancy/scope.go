// Package tenancy implements scopes, their members and the objects that are shared into them.
// It stores them and checks who can change them. Access decisions are made in core/access,
// which callers use through op.Authorizer.
package tenancy

import (
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on scopes.
var Ops = &op.Set{Noun: "scope", Group: "Data", Short: "Group members and the objects shared with them", InOrgs: true, Doc: "Scopes contain " +
	"members and objects that are shared into them. Members can access the objects in their scope and read those in the scopes above it."}

// Kinds of scopes. An organization is always a root scope. The scope of an environment or a plugin has the same digits as that.
const (
	KindPlain       = "plain"
	KindOrg         = "org"
	KindEnvironment = "environment"
	KindPlugin      = "plugin"
)

// Statuses of scopes, memberships and projections.
const (
	StatusActive    = "active"
	StatusFrozen    = "frozen"
	StatusSuspended = "suspended"
	StatusArchived  = "archived"
	StatusRevoked   = "revoked"
)

// Header is the stored row of a scope. ID, kind, parent and depth never change, so there are no
// cycles. When a scope ends, its memberships and projections become ineffective because readers
// check this row. They are not rewritten, so a rollback restores exactly the previous state.
type Header struct {
	ID       urn.ID `cbor:"1,keyasint" json:"id"`
	Kind     string `cbor:"2,keyasint" json:"kind"`
	ParentID urn.ID `cbor:"3,keyasint,omitempty" json:"parent_id,omitempty"`
	// Depth is the number of scopes above this one.
	Depth uint64 `cbor:"4,keyasint,omitempty" json:"depth"`
	// OwnerID is the principal who created the scope. It grants nothing; owners are those with
	// an owner membership.
	OwnerID     urn.ID     `cbor:"5,keyasint" json:"owner_id"`
	Name        string     `cbor:"6,keyasint,omitempty" json:"name,omitempty"`
	Slug        string     `cbor:"7,keyasint,omitempty" json:"slug,omitempty"`
	Description string     `cbor:"8,keyasint,omitempty" json:"description,omitempty"`
	Metadata    op.JSON    `cbor:"9,keyasint,omitempty" json:"metadata,omitempty"`
	Archived    bool       `cbor:"10,keyasint,omitempty" json:"archived"`
	Frozen      bool       `cbor:"11,keyasint,omitempty" json:"frozen"`
	Suspended   bool       `cbor:"12,keyasint,omitempty" json:"suspended"`
	CreatedAt   state.Time `cbor:"13,keyasint" json:"created_at"`
	Version     uint64     `cbor:"14,keyasint" json:"version"`
	EntryID     urn.ID     `cbor:"15,keyasint" json:"registry_entry_id"`
	// EndedAt and EndedBy are set when an organization is revoked. They also apply to its
	// memberships, which are not rewritten.
	EndedAt   state.Time `cbor:"16,keyasint,omitempty" json:"ended_at,omitzero"`
	EndedBy   urn.ID     `cbor:"17,keyasint,omitempty" json:"ended_by,omitempty"`
	UpdatedAt state.Time `cbor:"18,keyasint,omitempty" json:"updated_at,omitzero"`
	// OwnsObjects makes objects belong to the organization that its members create without naming
	// one.
	OwnsObjects bool `cbor:"19,keyasint,omitempty" json:"owns_objects,omitempty"`
	// SourceID marks the incoming scope of a connector: its members read the objects that this
	// principal owns.
	SourceID urn.ID `cbor:"20,keyasint,omitempty" json:"source_id,omitempty"`
	// Leased limits that access to the time before LeaseOf. Hidden records that the lease is over.
	Leased bool `cbor:"21,keyasint,omitempty" json:"leased,omitempty"`
	Hidden bool `cbor:"22,keyasint,omitempty" json:"hidden,omitempty"`
	// IncomingID marks the outgoing scope of a connector, and is its incoming scope.
	IncomingID urn.ID `cbor:"23,keyasint,omitempty" json:"incoming_id,omitempty"`
	// MaySend lets an organization mail its invitations. Only cluster administrators change it, so rollbacks leave it as it is.
	MaySend bool `cbor:"24,keyasint,omitempty" json:"may_send,omitempty"`
	// RestrictsGuests is set for an organization that has turned guests_create off.
	RestrictsGuests bool `cbor:"25,keyasint,omitempty" json:"restricts_guests,omitempty"`
	// Readers is the audience that reads the objects of a public scope, and empty for other scopes.
	Readers Audience `cbor:"26,keyasint,omitempty" json:"public_read,omitempty"`
	// Sharers is the audience that can share its own objects into a public scope, if there is one.
	Sharers Audience `cbor:"27,keyasint,omitempty" json:"public_share,omitempty"`
	// WasPublic stays set when public access ends, so that a review of the past finds the scope.
	WasPublic bool `cbor:"28,keyasint,omitempty" json:"-"`
	// RefusesPersonal is set for an organization that has turned personal_objects off.
	RefusesPersonal bool `cbor:"29,keyasint,omitempty" json:"refuses_personal,omitempty"`
	// ModelKey ties the scope to the model of an application; see package modelkey.
	ModelKey string `cbor:"30,keyasint,omitempty" json:"model_key,omitempty"`
	// Agents is the setting agents of an organization: AgentsPropose, AgentsRead, or empty.
	Agents string `cbor:"31,keyasint,omitempty" json:"agents,omitempty"`
	// Routing is set for an incoming scope while the terms of its connector let its admins share imports. It follows the
	// terms, so rollbacks leave it as it is.
	Routing bool `cbor:"32,keyasint,omitempty" json:"routing,omitempty"`
}

// Status returns the status that results from the flags.
func (h *Header) Status() string {
	switch {
	case h.Archived && h.Kind == KindOrg:
		return StatusRevoked
	case h.Archived:
		return StatusArchived
	case h.Suspended:
		return StatusSuspended
	case h.Frozen:
		return StatusFrozen
	}
	return StatusActive
}

// Shares reports whether memberships and projections of the scope are in effect.
func (h *Header) Shares() bool { return !h.Archived && !h.Suspended }

// Inherits reports whether the members of a scope read the objects of the scopes above it.
func (h *Header) Inherits() bool { return h.Kind != KindEnvironment && h.Kind != KindPlugin }

var byParent = state.IndexOn(key.ScopeParent, func(h *Header) []any { return state.If(h.ParentID != "", h.ParentID, h.ID) })

var headers = state.NewTable(state.Spec[Header]{
	Space:     key.Scope,
	Watched:   true,
	Cacheable: state.AlwaysCacheable[Header],
	Key:       func(h *Header) key.Key { return state.Key(key.Scope, h.ID) },
	References: func(h *Header, to func(key.Key)) {
		to(state.Key(key.Principal, string(h.OwnerID)))
		to(state.Key(key.Registry, h.EntryID))
		if h.ParentID != "" {
			to(state.Key(key.Scope, h.ParentID))
		}
	},
	Indexes: []*state.Index[Header]{byParent, bySlug, byIncoming, byModelKey},
})

// bySlug finds an organization by slug. Revoked organizations release theirs.
var bySlug = state.IndexOn(key.OrgSlug, func(h *Header) []any {
	return state.If(h.Kind == KindOrg && h.Slug != "" && !h.Archived, h.Slug)
})

// SlugHolder returns the organization that has a slug.
func SlugHolder(v state.View, slug string) (*Header, bool) {
	return state.First(bySlug.Under(v, slug))
}

// Find returns a scope by ID.
func Find(v state.View, id urn.ID) (*Header, bool) {
	if _, ok := id.Bytes(); !ok {
		return nil, false
	}
	h, ok := headers.Get(v, state.Key(key.Scope, id))
	return h, ok && h.ID == id
}

// Below returns the child scopes of a scope, ordered by ID, after a given one.
func Below(v state.View, parent, after urn.ID) *state.Rows[Header] {
	return byParent.Open(v, state.After(after, key.ScopeParent, parent))
}

// Scope is the representation of a scope in replies.
type Scope struct {
	ID          urn.ID     `json:"id" doc:"ID of the scope"`
	Name        string     `json:"name" doc:"display name; need not be unique"`
	Description string     `json:"description" doc:"purpose of the scope"`
	ParentID    *urn.ID    `json:"parent_id" doc:"ID of the parent scope; null for a root scope"`
	OwnerID     urn.ID     `json:"owner_id" doc:"who created it; the current owners are the members with the role owner"`
	Status      string     `json:"status" doc:"active, frozen or archived; for organizations, also suspended, and revoked instead of archived; for the scopes of a connector, also suspended"`
	Metadata    op.JSON    `json:"metadata" doc:"your own data"`
	CreatedAt   state.Time `json:"created_at" doc:"when it was created"`
	Version     uint64     `json:"version" doc:"incremented with each change"`
	Depth       uint64     `json:"depth" doc:"number of scopes above it"`
	Public      *Public    `json:"public,omitempty" doc:"the access without a membership; absent unless the scope is public"`
	ModelKey    string     `json:"model_key,omitempty" doc:"the unique key of the scope in the model of an application; absent if it has none"`
}

// TableColumns implements op.Listed.
func (Scope) TableColumns() []string {
	return []string{
		"id", "name", "model_key?", "status", "public?", "parent_id?", "owner_id", "description?", "created_at",
	}
}

// ETagVersion returns the version for the ETag header.
func (s Scope) ETagVersion() uint64 { return s.Version }

func (h *Header) shown() Scope {
	s := Scope{
		ID: h.ID, Name: h.Name, Description: h.Description, OwnerID: h.OwnerID, Status: h.Status(),
		Metadata: h.Metadata, CreatedAt: h.CreatedAt, Version: h.Version, Depth: h.Depth, ParentID: optional.Of(h.ParentID), Public: h.Public(),
		ModelKey: h.ModelKey,
	}
	s.Metadata = canon.OrEmptyObject(s.Metadata)
	return s
}

// put stores the next version of a scope.
func (h *Header) put(tx *op.Tx) {
	h.Version++
	h.UpdatedAt = tx.Time()
	notifyOrgChange(tx, h)
	headers.Put(tx.Tx, h)
}

// change stores the next version of a scope and adds an audit record.
func (h *Header) change(tx *op.Tx, action string, before Header, more ...fault.Member) {
	h.put(tx)
	tx.Record(op.Record{Action: action, Entity: op.EntityScope, TargetID: h.ID, ScopeID: h.ID, Before: &before, After: h, Metadata: more})
}

const exampleOwner urn.ID = "alice"

var example = Scope{
	ID: sample.Scope, Name: "Team", Description: "Shared files of the team", OwnerID: exampleOwner, Status: StatusActive,
	Metadata: op.JSON(`{"color":"blue"}`), CreatedAt: sample.Time, Version: 1,
}
