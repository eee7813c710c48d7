package identifier

import (
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
)

// FindInput filters principals, optionally by e-mail address.
type FindInput struct {
	identity.ListInput
	Email string `json:"email,omitempty" op:"query,min=1,max=320" doc:"list only the user with this e-mail address; letter case is ignored, and partial addresses do not match"`
	// Named contains the digests of the address.
	Named *op.Identifier `json:"named,omitempty" op:"prepared" doc:"the address, sealed, and its digests"`
}

// Find lists all principals, or the user with an e-mail address, for callers that manage
// users.
var Find = op.NewQuery(identity.Ops, op.Spec[FindInput, op.Page[identity.Principal]]{
	Name:    "admin_list",
	Schema:  6,
	Summary: "List all principals, or find a user by e-mail address.",
	Doc:     "A search by address is recorded in the audit trail with the user that was found, without the address.",
	Route:   "GET /v1/admin/users",
	Access:  op.Holding("list", op.ReadUsers, op.Administer),
	Example: FindInput{Email: "alice@example.com"},
	Result:  op.NewPage([]identity.Principal{identity.Example}, ""),
	Prepare: func(env op.Env, in *FindInput) (string, error) {
		if in.Email == "" {
			return "", nil
		}
		named, err := Lookup(env, in.Email)
		in.Email, in.Named = "", &named
		return "", err
	},
}, func(v *op.View, in FindInput) (op.Page[identity.Principal], error) {
	if in.Named == nil {
		return in.Page(v), nil
	}
	holder, _ := Holder(v, *in.Named)
	page := in.PageOf(v, holder)
	found := op.Record{Action: "read", Entity: "operation", TargetID: "principal.admin_list"}
	if len(page.Items) > 0 {
		found = op.Record{Action: "read", Entity: Entity, TargetID: holder, Items: 1}
	}
	v.AuditRead(found)
	return page, nil
})
