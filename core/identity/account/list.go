package account

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// ListInput filters users.
type ListInput struct {
	Status string `json:"status,omitempty" op:"query,enum=active|suspended|archived" doc:"list only users with this status; all if absent"`
	op.Paging
}

// List lists the users that the caller can see, in order of creation. It leaves out
// principals of kind user with an id of the caller's choice, because organizations can
// refer only to ids with the prefix usr.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[User]]{
	Name:    "list",
	Summary: "List the users that you can see.",
	Doc:     "Hosts and cluster administrators see all users. Principals of kind user with a custom ID are listed only by principal.list.",
	Route:   "GET /v1/users",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.InvalidCursor},
	Example: ListInput{Status: identity.Active},
	Result:  op.NewPage([]User{Example}, ""),
}, func(v *op.View, in ListInput) (op.Page[User], error) {
	visible := func(p *identity.Principal) (User, bool) {
		matches := p.Kind == identity.KindUser && (in.Status == "" || p.Lifecycle == in.Status)
		if !matches || !urn.IsValid(p.ID, urn.PrefixUser) || !identity.CanSee(v, p.ID) {
			return User{}, false
		}
		return Show(p), true
	}
	rows := identity.Walk(v, identity.KindUser, in.Status, urn.ID(in.Cursor))
	return op.PageOf(rows, in.Paging, visible), nil
})
