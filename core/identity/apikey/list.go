package apikey

import (
	"iter"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ListInput selects the principal whose keys are listed.
type ListInput struct {
	PrincipalID urn.ID `json:"id" op:"path,id=principal" doc:"owner of the keys"`
	op.Paging
}

// List lists the keys of a principal with their status, including expired and revoked ones,
// without their secrets.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Key]]{
	Name:    "list",
	Summary: "List the API keys of a principal.",
	Route:   "GET /v1/principals/{id}/keys",
	Access:  op.May("list", op.Own, func(in ListInput) op.Target { return op.Principal(in.PrincipalID) }).OrHolding(op.Administer),
	Example: ListInput{PrincipalID: "alice"},
	Result:  op.NewPage([]Key{{example, StatusActive}}, ""),
}, func(v *op.View, in ListInput) (op.Page[Key], error) {
	rows := state.Where(keysOf(v, in.PrincipalID, urn.ID(in.Cursor)), func(c *Credential) bool { return v.InOrg(op.Credential(c.ID)) })
	show := func(c *Credential) (Key, bool) { return c.withStatus(v, v.At), true }
	return op.EagerPageBy(rows, in.Paging, show, func(c *Credential) op.Cursor { return op.Cursor(c.ID) }), nil
})

// AdminList lists the keys of a user, for principals that manage keys.
var AdminList = op.AdminQuery(Ops, List, "GET /v1/admin/users/{id}/api-keys", op.ManageKeys, op.Administer)

// keysOf returns the keys of a principal after a given one.
func keysOf(v state.View, principal, after urn.ID) iter.Seq[*Credential] {
	return byPrincipal.After(v, after, string(principal))
}
