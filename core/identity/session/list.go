package session

import (
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Item is the representation of a session in responses.
type Item struct {
	Session
	ExpiresAt state.Time `json:"expires_at" doc:"time at which it expires unless it is refreshed"`
	Current   bool       `json:"current" doc:"whether it is the session of this request"`
}

// TableColumns implements op.Listed.
func (Item) TableColumns() []string {
	return []string{"id", "revoked_at?!", "current", "auth_method", "last_seen_at", "device", "expires_at"}
}

// ListInput selects a page of sessions.
type ListInput struct{ op.Paging }

// List lists the sessions of the caller, including ended ones.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Item]]{
	Name:    "list",
	Summary: "List your sessions, including ended ones.",
	Doc:     "Sessions that have not ended are listed first.",
	Route:   "GET /v1/auth/sessions",
	Access:  op.Anyone("list"),
	Result:  op.NewPage([]Item{{example, example.until(), true}}, ""),
	Cursor:  []string{urn.PrefixSession},
}, func(v *op.View, in ListInput) (op.Page[Item], error) { return page(v, v.Caller.ID, in.Paging), nil })

// ListOfInput selects a user.
type ListOfInput struct {
	ID urn.ID `json:"id" op:"path,id=principal" doc:"the user"`
	op.Paging
}

// ListOf lists the sessions of a user, for administrators.
var ListOf = op.NewQuery(Ops, op.Spec[ListOfInput, op.Page[Item]]{
	Name:    "list_of",
	Summary: "List the sessions of a user.",
	Route:   "GET /v1/admin/users/{id}/sessions",
	Access:  op.Holding("list", op.ListSessions, op.Administer),
	Example: ListOfInput{ID: example.PrincipalID},
	Result:  op.NewPage([]Item{{example, example.until(), false}}, ""),
	Cursor:  []string{urn.PrefixSession},
}, func(v *op.View, in ListOfInput) (op.Page[Item], error) {
	if _, ok := identity.Find(v, in.ID); !ok {
		return op.Page[Item]{}, op.NotFound()
	}
	return page(v, in.ID, in.Paging), nil
})

func page(v *op.View, principal urn.ID, p op.Paging) op.Page[Item] {
	r := state.Range{Prefix: state.Key(key.SessionPrincipal, string(principal))}
	if last, ok := find(v, urn.ID(p.Cursor)); ok {
		r.After = last.indexKey()
	}
	show := func(s *Session) (Item, bool) { return Item{*s, s.until(), s.ID == v.Caller.Credential}, !s.Waits }
	return op.PageOf(byPrincipal.Scan(v, r), p, show)
}
