package org

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// UpdateInput is the input of Update. Absent fields keep their values.
type UpdateInput struct {
	ID   urn.ID           `json:"id" op:"path,id=org" doc:"ID of the organization"`
	Name op.Patch[string] `json:"name,omitzero" op:"min=1,max=256" doc:"new display name"`
	Slug op.Patch[string] `json:"slug,omitzero" doc:"new unique name for URLs: 1 to 63 characters of a-z, 0-9 and hyphens, which cannot be first or last; the old one becomes available immediately"`
	// OwnsObjects applies to objects that are created later.
	OwnsObjects  *bool  `json:"owns_objects,omitempty" op:"schema=2,since=7" doc:"whether objects that members create from now on belong to the organization"`
	MaySend      *bool  `json:"may_send,omitempty" op:"schema=3,since=11" doc:"whether its owners and admins can have invitations mailed; requires cluster.admin"`
	Version      uint64 `json:"version,omitempty" doc:"version that you read; the update fails if a newer one exists. Not checked if absent"`
	GuestsCreate *bool  `json:"guests_create,omitempty" op:"schema=4,since=12" doc:"whether guests without the write level in any of its scopes can create and import objects in it"`

	PersonalObjects *bool `json:"personal_objects,omitempty" op:"schema=5,since=13" doc:"whether personal objects, which its guards do not cover, can be shared into its scopes; with false, the findings report the existing shares"`

	Agents string `json:"agents,omitempty" op:"enum=write|propose|read,schema=6,since=13" doc:"whether agents can write its objects, only propose changes in branches, or only read"`
}

func (in UpdateInput) target() op.Target { return op.Scope(in.ID) }

// decideMaySend allows a cluster administrator an update that sets only MaySend.
func decideMaySend(v *op.View, in UpdateInput) *op.Decision {
	if in.MaySend == nil || in != (UpdateInput{ID: in.ID, MaySend: in.MaySend, Version: in.Version}) || !v.Caller.Holds(op.Administer) {
		return nil
	}
	return &op.Decision{Allowed: true, Visible: true, ByPermission: true}
}

func setsMaySend(tx *op.Tx, in UpdateInput) bool { return decideMaySend(tx.View(), in) != nil }

// Update changes the name, slug or settings of an organization. It also works while the
// organization is suspended.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Org]{
	Name:    "update",
	Schema:  6,
	Summary: "Change the name, slug or settings of an organization.",
	Doc:     "Only cluster administrators change may_send, for which they need no role in the organization. No rollback changes it.",
	Route:   "PATCH /v1/orgs/{id}",
	Access: op.Or(op.May("scope_modify", op.Admin, UpdateInput.target).Impersonable(),
		"for may_send alone, cluster administrators", decideMaySend),
	Faults:    []fault.Code{fault.NotFound, fault.PermissionDenied, fault.AlreadyTerminal, fault.ScopeFrozen, fault.VersionConflict, fault.OrgSlugFormat, fault.OrgSlugConflict},
	Example:   UpdateInput{ID: sample.Org, Name: op.Put("Example"), Slug: op.Clear[string]()},
	Result:    example,
	Undo:      op.Reversible("org.update with the previous values"),
	Versioned: true,
	Validate:  func(in *UpdateInput) *fault.Fault { return checkSlug(in.Slug.Value) },
	Frozen:    op.Only(op.ByOperator, "for `may_send` alone", setsMaySend),
}, func(tx *op.Tx, in UpdateInput) (Org, error) {
	h, ok := find(tx, in.ID)
	if !ok {
		return Org{}, op.NotFound()
	}
	maySend := h.MaySend
	if in.MaySend != nil && *in.MaySend != maySend {
		if err := tx.RequirePermission("scope_modify", in.target(), op.Administer); err != nil {
			return Org{}, err
		}
		maySend = *in.MaySend
	}

	f := h.Amend(tx, in.Version, func() *fault.Fault {
		h.Name, h.Slug, h.MaySend = in.Name.Or(h.Name), in.Slug.Or(h.Slug), maySend
		h.OwnsObjects = optional.Or(in.OwnsObjects, h.OwnsObjects)
		h.RestrictsGuests = !optional.Or(in.GuestsCreate, !h.RestrictsGuests)
		h.RefusesPersonal = !optional.Or(in.PersonalObjects, !h.RefusesPersonal)
		h.SetAgents(in.Agents)
		return nil
	})
	if f != nil {
		return Org{}, f
	}
	return show(tx, h), nil
})
