package inbox

import (
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ListInput selects sources.
type ListInput struct {
	ScopeID urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"only the sources of this scope"`
	All     bool   `json:"all,omitempty" op:"query,schema=2" doc:"also the other sources of the organizations that you own"`
	op.Paging
}

// List returns active sources in the order of their creation.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Source]]{
	Name:    "list",
	Schema:  2,
	Summary: "List the active sources of the scopes that you administer.",
	Route:   "GET /v1/inbox-sources",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied},
	Example: ListInput{ScopeID: example.ScopeID},
	Result:  op.NewPage([]Source{example}, ""),
	Cursor:  []string{Prefix},
}, func(v *op.View, in ListInput) (op.Page[Source], error) {
	show := func(s *Source) (Source, bool) {
		return *s, s.Status == Active && (owned.Administers(v, s.ScopeID) || in.All && owned.OwnsOrg(v, s.OrgID))
	}
	if in.ScopeID == "" {
		return op.PageOf(sources.Table.After(v, urn.ID(in.Cursor)), in.Paging, show), nil
	}
	org, _ := tenancy.OrgOf(v.Now, in.ScopeID)
	if err := v.RequireLevel("list", op.Admin, op.Scope(in.ScopeID)); err != nil && (!in.All || !owned.OwnsOrg(v, org)) {
		return op.Page[Source]{}, err
	}
	return op.PageOf(byScope.After(v, urn.ID(in.Cursor), in.ScopeID), in.Paging, show), nil
})
