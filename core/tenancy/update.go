package tenancy

import (
	"bytes"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// UpdateInput is the input of Update. Absent fields keep their values.
type UpdateInput struct {
	ID          urn.ID           `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
	Name        *string          `json:"name,omitempty" op:"min=1,max=128" doc:"new name"`
	Description *string          `json:"description,omitempty" op:"max=4096" doc:"new description"`
	Metadata    op.JSON          `json:"metadata,omitempty" op:"max=16KiB" doc:"keys to set; null deletes a key, absent keys are kept"`
	Public      op.Patch[Public] `json:"public,omitzero" op:"schema=2,since=12" doc:"the access without a membership; null ends it"`
	ModelKey    op.Patch[string] `json:"model_key,omitzero" op:"max=400,schema=3,since=13" doc:"a unique key in the model of an application, such as crm/staff; null or an empty text removes it. Only cluster administrators can change it"`
	Version     uint64           `json:"version,omitempty" doc:"version that you read; the update fails if a newer one exists. Not checked if absent"`
}

// Update changes the name, description, metadata and public access of a scope.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Scope]{
	Name:    "update",
	Schema:  3,
	Summary: "Change the name, description, metadata or public access of a scope.",
	Doc: "Only a host or a cluster administrator can make a scope public or widen its public access. The scope must have no shares to get more readers. " +
		"Its administrators can narrow or end public access, also while it is frozen. No rollback undoes that.",
	Route:  "PATCH /v1/scopes/{id}",
	Access: orModelManager("scope_modify", op.Admin, func(in UpdateInput) urn.ID { return in.ID }).Impersonable(),
	Faults: []fault.Code{
		fault.PreconditionFailed, fault.NotFound, fault.PermissionDenied, fault.ScopeFrozen, fault.AlreadyTerminal,
		fault.VersionConflict, fault.PayloadTooLarge, fault.AlreadyExists,
	},
	Example:   UpdateInput{ID: sample.Scope, Metadata: op.JSON(`{"color":"blue"}`)},
	Result:    example,
	Undo:      op.Reversible("scope.update with the previous values; no rollback widens public access"),
	Versioned: true,
	Frozen:    op.Only(op.EndsAccess, "if it only narrows public access", narrowsPublic),
}, func(tx *op.Tx, in UpdateInput) (Scope, error) {
	h, ok := Find(tx, in.ID)
	if !ok {
		return Scope{}, op.NotFound()
	}
	if f := h.environmentError("change it with environment.update"); f != nil {
		return Scope{}, f
	}
	public := in.Public.Or(h.public())
	if err := h.checkPublisher(tx, public); err != nil {
		return Scope{}, err
	}

	modelKey := in.ModelKey.Or(h.ModelKey)
	if err := h.checkModelKey(tx, "scope_modify", modelKey, false); err != nil {
		return Scope{}, err
	}

	amend := h.Amend
	if in.onlyNarrows(h) && !h.Archived { // a freeze must not keep objects public
		amend = h.amend
	}

	if modelKey != h.ModelKey && !in.namesTexts() && public == h.public() {
		// An archived scope must not hold a key for good.
		amend = h.amend
	}

	f := amend(tx, in.Version, func() (f *fault.Fault) {
		if f := h.setPublic(tx, public); f != nil {
			return f
		}
		h.ModelKey = modelKey
		h.Name = optional.Or(in.Name, h.Name)
		h.Description = optional.Or(in.Description, h.Description)
		h.Metadata, f = op.Merge(h.Metadata, in.Metadata)
		return f
	})
	if f != nil {
		return Scope{}, f
	}
	return h.shown(), nil
})

func narrowsPublic(tx *op.Tx, in UpdateInput) bool {
	h, ok := Find(tx, in.ID)
	return ok && in.onlyNarrows(h)
}

// onlyNarrows reports whether the update takes public access away, and names nothing else.
func (in *UpdateInput) onlyNarrows(h *Header) bool {
	to := in.Public.Or(h.public())
	return !in.namesTexts() && to != h.public() && to.within(h.public()) == to
}

func (in *UpdateInput) namesTexts() bool {
	return in.Name != nil || in.Description != nil || len(in.Metadata) > 0
}

// Amend applies a change to the attributes of a scope if its state permits it and the version
// matches. If nothing changed, nothing is stored.
func (h *Header) Amend(tx *op.Tx, version uint64, change func() *fault.Fault) *fault.Fault {
	if f := h.checkEditable(tx); f != nil {
		return f
	}
	return h.amend(tx, version, change)
}

// amend is Amend for a scope in any state.
func (h *Header) amend(tx *op.Tx, version uint64, change func() *fault.Fault) *fault.Fault {
	if f := tx.CheckVersion(h.Version, version); f != nil {
		return f
	}
	before := *h
	if f := change(); f != nil {
		return f
	}
	if f := h.checkSlugFree(tx); f != nil {
		return f
	}
	if h.Name != before.Name || h.Slug != before.Slug || h.Description != before.Description || !bytes.Equal(h.Metadata, before.Metadata) || h.OwnsObjects != before.OwnsObjects ||
		h.MaySend != before.MaySend || h.RestrictsGuests != before.RestrictsGuests || h.public() != before.public() ||
		h.RefusesPersonal != before.RefusesPersonal || h.ModelKey != before.ModelKey || h.Agents != before.Agents {
		h.change(tx, "scope_modify", before)
	}
	return nil
}
