package secrets

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/urn"
)

// Refs lists the references to a secret.
var Refs = op.NewQuery(Ops, op.Spec[PageInput, op.Page[ReferenceStatus]]{
	Name:    "refs",
	Summary: "List the references to a secret with their last use, including those that have ended.",
	Doc:     "For its managers and principals with the permission audit.read.",
	Route:   "GET /v1/secrets/{id}/refs",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.StepUpRequired},
	Example: PageInput{Input: exampleInput},
	Result:  op.NewPage([]ReferenceStatus{exampleRef}, ""),
	Cursor:  []string{PrefixRef},
}, func(v *op.View, in PageInput) (op.Page[ReferenceStatus], error) {
	if _, err := FindManaged(v, "list", in.ID, op.ReadAudit); err != nil {
		return op.Page[ReferenceStatus]{}, err
	}
	rows := reference.OfSecret(v, in.ID, urn.ID(in.Cursor))
	return op.PageOf(rows, in.Paging, func(r *reference.Row) (ReferenceStatus, bool) { return showRef(v, r, Of(v, r)), true }), nil
})

// HeldReference is a reference of the caller with the name and the active version of its secret.
type HeldReference struct {
	ReferenceStatus
	Name          string `json:"name" doc:"name of the secret"`
	OwnerID       urn.ID `json:"owner_id" doc:"owner of the secret"`
	ActiveVersion uint64 `json:"active_version" doc:"the version that the reference returns"`
}

// Columns implements op.Tabular.
func (HeldReference) Columns() []string {
	return []string{"id", "name", "owner_id", "accepted", "active_version", "scope_id", "expires_at"}
}

// HeldInput selects a page of the caller's references.
type HeldInput struct{ op.Paging }

// Held lists the live references of the caller.
var Held = op.NewQuery(Ops, op.Spec[HeldInput, op.Page[HeldReference]]{
	Name:    "held",
	Summary: "List your live references, with the name and the active version of each secret.",
	Doc:     "Poll it to notice rotations: unlike secret.resolve, it writes nothing.",
	Route:   "GET /v1/secret-refs",
	Access:  op.Anyone("list"),
	Result:  op.NewPage([]HeldReference{{exampleRef, example.Name, example.OwnerID, 1}}, ""),
	Cursor:  []string{PrefixRef},
}, func(v *op.View, in HeldInput) (op.Page[HeldReference], error) {
	last, ok := reference.Find(v.Now, urn.ID(in.Cursor))
	if in.Cursor != "" && (!ok || last.HolderID != v.Caller.ID) {
		return op.Page[HeldReference]{}, op.ForeignCursor()
	}
	h := newHolder(v)
	return op.PageOf(reference.OfHolder(v, v.Caller.ID, last), in.Paging, func(r *reference.Row) (HeldReference, bool) {
		s := Of(v, r)
		now, _ := reference.Find(v.Now, r.ID)
		return HeldReference{showRef(v, r, s), s.Name, s.OwnerID, s.ActiveVersion}, s.inOrg(v) && !h.ignores(now) && h.live(now, Of(v.Now, r))
	}), nil
})
