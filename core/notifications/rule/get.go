package rule

import (
	"cmp"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// findManaged returns the current state of a rule that the caller can manage.
func findManaged(v *op.View, action string, id urn.ID) (*Rule, error) {
	r, ok := Find(v.Now, id)
	if !ok || !r.owned().Manageable(v) {
		return nil, system.MissingTarget(v, action, op.Target{Entity: Entity, ID: id})
	}
	return r, nil
}

// GetInput names a rule.
type GetInput struct {
	ID urn.ID `json:"id" op:"path,id=nrl" doc:"ID of the rule"`
}

// Get returns a rule.
var Get = op.NewQuery(Ops, op.Spec[GetInput, Rule]{
	Name:    "get",
	Summary: "Show a notification rule.",
	Doc:     "For its owner, the administrators of its scope and the owners of its organization.",
	Route:   "GET /v1/notification-rules/{id}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: GetInput{ID: exampleID},
	Result:  example,
}, func(v *op.View, in GetInput) (Rule, error) {
	if _, err := findManaged(v, "read", in.ID); err != nil {
		return Rule{}, err
	}
	r, ok := Find(v, in.ID)
	if !ok {
		return Rule{}, op.NotFound()
	}
	return *r, nil
})

// ListInput is the input of List.
type ListInput struct {
	ScopeID urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"only the rules of this scope; its administrators also see the rules of other principals"`
	Status  string `json:"status,omitempty" op:"query,enum=active|archived" doc:"only those with this status; default active"`
	All     bool   `json:"all,omitempty" op:"query,schema=2" doc:"also the rules of other principals in the organizations that you own"`
	op.Paging
}

// List returns the rules of the caller or of a scope.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Rule]]{
	Name:     "list",
	Schema:   2,
	Summary:  "List your notification rules, or the rules of a scope that you administer.",
	Route:    "GET /v1/notification-rules",
	Access:   op.Anyone("list"),
	Faults:   []fault.Code{fault.InvalidCursor},
	Result:   op.NewPage([]Rule{example}, ""),
	Validate: func(in *ListInput) *fault.Fault { return in.CheckCursor(prefix) },
}, func(v *op.View, in ListInput) (op.Page[Rule], error) {
	from := owned.Selection{All: in.All, ScopeID: in.ScopeID, Paging: in.Paging}
	return owned.List(v, kind, from, func(r *Rule) (Rule, bool) { return *r, r.Status == cmp.Or(in.Status, Active) }), nil
})

const exampleID = "nrl_01890a5d0c1e7000a000000000000090"

var example = Rule{ID: exampleID, OwnerID: "alice", Version: 1, CreatedAt: 1767225600000000, UpdatedAt: 1767225600000000, Settings: Settings{
	EventTypes: []string{"object.updated"}, ScopeID: "scp_01890a5d0c1e7000a000000000000004", Recipients: Recipients{Roles: []tenancy.Role{tenancy.Viewer}},
	Channels: []string{InApp}, Topic: defaultTopic, Title: DefaultTitle, Body: DefaultBody, Status: Active,
}}
