package secrets

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Refs lists the references to a secret.
var Refs = op.NewQuery(Ops, op.Spec[PageInput, op.Page[ReferenceStatus]]{
	Name:     "refs",
	Summary:  "List the references to a secret with their last use, including those that have ended.",
	Doc:      "For its managers and principals with the permission audit.read.",
	Route:    "GET /v1/secrets/{id}/refs",
	Access:   op.Anyone[PageInput]("list"),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.StepUpRequired, fault.InvalidCursor},
	Example:  PageInput{Input: exampleInput},
	Result:   op.NewPage([]ReferenceStatus{exampleRef}, ""),
	Validate: func(in *PageInput) *fault.Fault { return in.CheckCursor(PrefixRef) },
}, func(v *op.View, in PageInput) (op.Page[ReferenceStatus], error) {
	if _, err := FindManaged(v, "list", in.ID, op.ReadAudit); err != nil {
		return op.Page[ReferenceStatus]{}, err
	}
	rows := bySecret.Scan(v, state.After(urn.ID(in.Cursor), key.SecretRefSecret, in.ID))
	return pageOfRefs(rows, in.Size(), func(r *Ref) (ReferenceStatus, bool) { return r.show(v, r.secret(v)), true }), nil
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
	return []string{"id", "name", "owner_id", "active_version", "scope_id", "expires_at"}
}

// HeldInput selects a page of the caller's references.
type HeldInput struct{ op.Paging }

// Held lists the live references of the caller.
var Held = op.NewQuery(Ops, op.Spec[HeldInput, op.Page[HeldReference]]{
	Name:     "held",
	Summary:  "List your live references, with the name and the active version of each secret.",
	Doc:      "Poll it to notice rotations: unlike secret.resolve, it writes nothing.",
	Route:    "GET /v1/secret-refs",
	Access:   op.Anyone[HeldInput]("list"),
	Faults:   []fault.Code{fault.InvalidCursor},
	Result:   op.NewPage([]HeldReference{{exampleRef, example.Name, example.OwnerID, 1}}, ""),
	Validate: func(in *HeldInput) *fault.Fault { return in.CheckCursor(PrefixRef) },
}, func(v *op.View, in HeldInput) (op.Page[HeldReference], error) {
	r := state.Range{Prefix: state.Key(key.SecretRefHolder, partOpen, string(v.Caller.ID))}
	if in.Cursor != "" {
		last, ok := FindRef(v.Now, urn.ID(in.Cursor))
		if !ok || last.HolderID != v.Caller.ID {
			return op.Page[HeldReference]{}, fault.New(fault.InvalidCursor, "the cursor does not belong to this list; start again without a cursor")
		}
		r.After = last.holderKey(false)
	}
	h := newHolder(v)
	return pageOfRefs(byHolder.Scan(v, r), in.Size(), func(r *Ref) (HeldReference, bool) {
		s := r.secret(v)
		now, _ := FindRef(v.Now, r.ID)
		return HeldReference{r.show(v, s), s.Name, s.OwnerID, s.ActiveVersion}, s.inOrg(v) && h.live(now, r.secret(v.Now))
	}), nil
})

// pageOfRefs returns a page of the references for which show reports true.
func pageOfRefs[T any](rows *state.Rows[Ref], size int, show func(r *Ref) (T, bool)) op.Page[T] {
	defer rows.Close()
	var items []T
	var last urn.ID
	for read := 0; rows.Next(); read++ {
		item, listed := show(rows.Row())
		if listed && len(items) == size || read == op.PageScan {
			return op.NewPage(items, op.Cursor(last))
		}
		if last = rows.Row().ID; listed {
			items = append(items, item)
		}
	}
	return op.NewPage(items, "")
}
