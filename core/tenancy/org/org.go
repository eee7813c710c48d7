// Package org implements the operations on organizations: root scopes whose members have
// exactly one role each. Package tenancy stores them and enforces the rules for memberships.
package org

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Ops are the operations on organizations.
var Ops = &op.Set{Noun: "org", Group: "Identity", Short: "Manage organizations and their members", InOrgs: true, Doc: "Organizations are root " +
	"scopes. Each member has exactly one role, and there is always at least one owner."}

// Org is the representation of an organization in replies.
type Org struct {
	ID           urn.ID       `json:"id" doc:"ID of the organization"`
	Status       string       `json:"status" doc:"active, suspended or revoked"`
	Frozen       bool         `json:"frozen" doc:"whether it is read-only, except for the removal of members"`
	Name         *string      `json:"name" doc:"display name; null if it has none"`
	Slug         *string      `json:"slug" doc:"unique name for URLs; null if it has none"`
	OwnsObjects  bool         `json:"owns_objects,omitempty" doc:"whether objects that members create belong to the organization; absent if not"`
	GuestsCreate *bool        `json:"guests_create,omitempty" doc:"whether guests without the write level in any of its scopes can create objects in it; absent below feature level 12"`
	MaySend      bool         `json:"may_send,omitempty" doc:"whether a cluster administrator has allowed it to mail invitations; absent if not"`
	CreatedAt    state.Time   `json:"created_at" doc:"when it was created"`
	UpdatedAt    state.Time   `json:"updated_at" doc:"when it was last changed"`
	Version      uint64       `json:"version" doc:"incremented with each change"`
	Role         tenancy.Role `json:"role,omitempty" doc:"your highest role in it; only in org.list with mine"`
	Accepted     *bool        `json:"accepted,omitempty" doc:"false if your membership is only an offer; only in org.list with mine"`

	PersonalObjects *bool `json:"personal_objects,omitempty" doc:"false if personal objects cannot be shared into its scopes; absent otherwise"`

	Agents string `json:"agents,omitempty" doc:"propose if agents can change its objects only in branches, and read if they can change nothing; absent for write"`
	op.Examined
}

// TableColumns implements op.Listed.
func (Org) TableColumns() []string {
	return []string{"id", "name", "slug", "status", "role?", "accepted?", "owns_objects?", "created_at"}
}

// ETagVersion returns the version for the ETag header.
func (o Org) ETagVersion() uint64 { return o.Version }

// show returns the representation of an organization.
func show(v state.View, h *tenancy.Header) Org {
	o := Org{ID: h.ID, Status: tenancy.StatusActive, Frozen: h.Frozen, Name: optional.Of(h.Name), Slug: optional.Of(h.Slug), OwnsObjects: h.OwnsObjects, MaySend: h.MaySend, CreatedAt: h.CreatedAt, UpdatedAt: max(h.UpdatedAt, h.CreatedAt), Version: h.Version}
	if feature.Oversight.Enabled(v) {
		o.GuestsCreate = new(!h.RestrictsGuests)
	}
	o.Agents = h.Agents
	if h.RefusesPersonal {
		o.PersonalObjects = new(false)
	}
	switch {
	case h.Archived:
		o.Status = tenancy.StatusRevoked
	case h.Suspended:
		o.Status = tenancy.StatusSuspended
	}
	return o
}

// find returns an organization by ID.
func find(v state.View, id urn.ID) (*tenancy.Header, bool) {
	h, ok := tenancy.Find(v, id)
	return h, ok && h.Kind == tenancy.KindOrg
}

// Input names an organization for a change of its state.
type Input struct {
	ID     urn.ID `json:"id" op:"path,id=org" doc:"ID of the organization"`
	Reason string `json:"reason,omitempty" op:"max=1024,schema=2,since=4" doc:"reason, for the audit trail"`
}

func target(in Input) op.Target { return op.Scope(in.ID) }

var example = Org{ID: sample.Org, Status: tenancy.StatusActive, Name: text("Example"), Slug: text("example"), GuestsCreate: new(true), CreatedAt: sample.Time, UpdatedAt: sample.Time, Version: 1}

func text(s string) *string { return &s }
