package template

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// ListInput is the input of List.
type ListInput struct{ op.Paging }

// ListOfInput is the input of ListOf.
type ListOfInput struct {
	OrgID urn.ID `json:"org_id" op:"path,id=org" doc:"the organization"`
	op.Paging
}

// List returns the templates that apply to messages without an organization.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Template]]{
	Name:    "list",
	Summary: "List the templates of the cluster, and the built-in ones for the other kinds of e-mail.",
	Route:   "GET /v1/admin/mail-templates",
	Access:  op.Holding("list", op.Administer),
	Result:  op.NewPage([]Template{example}, ""),
}, func(v *op.View, in ListInput) (op.Page[Template], error) { return list(v, "", in.Paging), nil })

// ListOf returns the templates that apply to the messages of an organization.
var ListOf = op.NewQuery(Ops, op.Spec[ListOfInput, op.Page[Template]]{
	Name:    "list_of",
	Summary: "List the templates that apply to the notifications and digests of your organization.",
	Route:   "GET /v1/orgs/{org_id}/mail-templates",
	Access:  op.May("list", op.Admin, func(in ListOfInput) op.Target { return op.Scope(in.OrgID) }),
	Faults:  []fault.Code{fault.NotFound},
	Example: ListOfInput{OrgID: exampleOrg},
	Result:  op.NewPage([]Template{exampleOf}, ""),
}, func(v *op.View, in ListOfInput) (op.Page[Template], error) { return list(v, in.OrgID, in.Paging), nil })

func list(v *op.View, org urn.ID, p op.Paging) op.Page[Template] {
	names := slices.DeleteFunc(namesOf(org), func(name string) bool { return name <= p.Cursor })
	show := func(name string) (Template, bool) { return For(v, org, name), true }
	return op.PageBy(slices.Values(names), p, show, func(name string) op.Cursor { return op.Cursor(name) })
}
