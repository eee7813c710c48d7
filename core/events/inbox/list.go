package inbox

import (
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ListInput selects sources.
type ListInput struct {
	ScopeID urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"only the sources of this scope"`
	All     bool   `json:"all,omitempty" op:"query,schema=2" doc:"also the other sources of the organizations that you own"`
	op.Paging
}

// List returns active sources in the order of their creation.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Source]]{
	Name:     "list",
	Schema:   2,
	Summary:  "List the active sources of the scopes that you administer.",
	Route:    "GET /v1/inbox-sources",
	Access:   op.Anyone("list"),
	Faults:   []fault.Code{fault.InvalidCursor, fault.NotFound, fault.PermissionDenied},
	Example:  ListInput{ScopeID: example.ScopeID},
	Result:   op.NewPage([]Source{example}, ""),
	Validate: func(in *ListInput) *fault.Fault { return in.CheckCursor(prefix) },
}, func(v *op.View, in ListInput) (op.Page[Source], error) {
	show := func(s *Source) (Source, bool) {
		return *s, s.Status == Active && (owned.Administers(v, s.ScopeID) || in.All && owned.OwnsOrg(v, s.OrgID))
	}
	cursor := func(s *Source) op.Cursor { return op.Cursor(s.ID) }
	if in.ScopeID == "" {
		return op.PageBy(sources.Open(v, state.After(urn.ID(in.Cursor), key.InboxSource)).Each, in.Paging, show, cursor), nil
	}
	org, _ := tenancy.OrgOf(v.Now, in.ScopeID)
	if err := v.RequireLevel("list", op.Admin, op.Scope(in.ScopeID)); err != nil && (!in.All || !owned.OwnsOrg(v, org)) {
		return op.Page[Source]{}, err
	}
	return op.PageBy(byScope.Open(v, state.After(urn.ID(in.Cursor), key.InboxScope, in.ScopeID)).Each, in.Paging, show, cursor), nil
})
