package tenancy

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// ChildrenInput is the input of Children and Descendants.
type ChildrenInput struct {
	ID urn.ID `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
	op.Paging
}

// Children returns the child scopes of a scope that are not archived.
var Children = op.NewQuery(Ops, op.Spec[ChildrenInput, op.Page[Scope]]{
	Name:    "children",
	Summary: "List the child scopes of a scope.",
	Route:   "GET /v1/scopes/{id}/children",
	Access:  op.May("read", op.Read, func(in ChildrenInput) op.Target { return op.Scope(in.ID) }),
	Example: ChildrenInput{ID: sample.Scope},
	Result:  op.NewPage([]Scope{example}, ""),
	Cursor:  []string{urn.PrefixScope},
}, func(v *op.View, in ChildrenInput) (op.Page[Scope], error) {
	show := func(h *Header) (Scope, bool) {
		if h.Archived || !visible(v, h.ID) {
			return Scope{}, false
		}
		return h.shown(), true
	}
	return op.PageOf(Below(v, in.ID, urn.ID(in.Cursor)).Each, in.Paging, show), nil
})

// Ancestors returns the scopes above a scope that the caller can see, nearest first. Membership
// in a scope does not make those above it visible.
var Ancestors = op.NewQuery(Ops, op.Spec[ScopeInput, op.Page[Scope]]{
	Name:    "ancestors",
	Summary: "List the scopes above a scope, nearest first.",
	Route:   "GET /v1/scopes/{id}/ancestors",
	Access:  op.May("read", op.Read, target),
	Example: ScopeInput{ID: sample.Scope},
	Result:  op.NewPage([]Scope{example}, ""),
}, func(v *op.View, in ScopeInput) (op.Page[Scope], error) {
	var items []Scope
	for _, id := range above(v, in.ID) {
		if h, ok := Find(v, id); ok && visible(v, id) {
			items = append(items, h.shown())
		}
	}
	return op.NewPage(items, ""), nil
})

// Path returns the scopes from the root to a scope, including the scope itself, that the caller
// can see.
var Path = op.NewQuery(Ops, op.Spec[ScopeInput, op.Page[Scope]]{
	Name:    "path",
	Summary: "List the scopes from the root to a scope.",
	Route:   "GET /v1/scopes/{id}/path",
	Access:  op.May("read", op.Read, target),
	Example: ScopeInput{ID: sample.Scope},
	Result:  op.NewPage([]Scope{example}, ""),
}, func(v *op.View, in ScopeInput) (op.Page[Scope], error) {
	var items []Scope
	for _, id := range append([]urn.ID{in.ID}, above(v, in.ID)...) {
		if h, ok := Find(v, id); ok && visible(v, id) {
			items = append(items, h.shown())
		}
	}
	slices.Reverse(items)
	return op.NewPage(items, ""), nil
})

// visible reports whether the caller can currently see a scope.
func visible(v *op.View, id urn.ID) bool {
	return v.Decide("read", op.Read, op.Scope(id)).Allowed
}
