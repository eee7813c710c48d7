package account

import (
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
)

// CreateInput describes a new user.
type CreateInput struct {
	DisplayName *string `json:"display_name,omitempty" op:"min=1,max=255" doc:"display name; none if absent or null"`
}

// Create creates a user without credentials. A host can act for it; it can also be given an
// API key.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, User]{
	Name:    "create",
	Summary: "Create a user for whom a host can act.",
	Route:   "POST /v1/users",
	Status:  201,
	Access:  op.Holding("create", op.ActAsHost, op.Administer),
	Example: CreateInput{DisplayName: &exampleName},
	Result:  example,
	Undo:    op.Reversible("archive the principal with principal.archive"),
}, func(tx *op.Tx, in CreateInput) (User, error) {
	p := identity.Principal{Kind: identity.KindUser, DisplayName: optional.Or(in.DisplayName, "")}
	made, f := identity.Add(tx, p)
	if f != nil {
		return User{}, f
	}
	return show(made), nil
})
