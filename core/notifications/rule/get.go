package rule

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// GetInput names a rule.
type GetInput struct {
	ID urn.ID `json:"id" op:"path,id=nrl" doc:"ID of the rule"`
}

// Get returns a rule.
var Get = op.NewQuery(Ops, op.Spec[GetInput, Rule]{
	Name:    "get",
	Summary: "Show a notification rule.",
	Route:   "GET /v1/notification-rules/{id}",
	Access:  rules.Seen("read"),
	Example: GetInput{ID: exampleID},
	Result:  example,
}, func(v *op.View, in GetInput) (Rule, error) {
	r, err := rules.Get(v, in.ID)
	if err != nil || v.Revision() != v.Now.Revision() {
		return r, err
	}
	return r.withBacklog(v), nil
})

// ListInput is the input of List.
type ListInput struct {
	ScopeID urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"only the rules of this scope; its administrators also see the rules of other principals"`
	Status  string `json:"status,omitempty" op:"query,enum=active|paused|archived" doc:"only the rules with this status; default: all but archived"`
	All     bool   `json:"all,omitempty" op:"query,schema=2" doc:"also the rules of other principals in the organizations that you own; for cluster administrators all rules, without their content"`
	op.Paging
}

// List returns the rules of the caller or of a scope.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Rule]]{
	Name:    "list",
	Schema:  2,
	Summary: "List your notification rules, or the rules of a scope that you administer.",
	Route:   "GET /v1/notification-rules",
	Access:  op.Anyone("list"),
	Result:  op.NewPage([]Rule{example}, ""),
	Cursor:  []string{prefix},
}, func(v *op.View, in ListInput) (op.Page[Rule], error) {
	from := record.Selection{All: in.All, ScopeID: in.ScopeID, Paging: in.Paging}
	return record.PageOf(v, rules, from, func(r *Rule) (Rule, bool) {
		shown := r.withBacklog(v)
		if in.All && !rules.Manages(v, r) {
			shown = shown.withoutContent()
		}
		return shown, record.HasStatus(r.Status, in.Status)
	}), nil
})

const exampleID = "nrl_01890a5d0c1e7000a000000000000090"

var example = Rule{ID: exampleID, OwnerID: "alice", Version: 1, CreatedAt: sample.Time, UpdatedAt: sample.Time, Settings: Settings{
	EventTypes: []string{"object.updated"}, ScopeID: sample.Scope, Recipients: Recipients{Roles: []tenancy.Role{tenancy.Viewer}},
	Channels: []string{InApp}, Topic: defaultTopic, Title: DefaultTitle, Body: DefaultBody, Status: Active,
}}
