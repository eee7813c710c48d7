package identifier

import (
	"encoding/hex"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ListInput selects a user.
type ListInput struct {
	op.Paging
	ID urn.ID `json:"id" op:"path,id=principal" doc:"the user"`
}

// List lists the identifiers of a user, for the user, hosts and cluster administrators.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Identifier]]{
	Name:    "list",
	Summary: "List the verified identifiers of a user.",
	Doc: "A user gets an identifier by accepting an invitation that was sent to it. Two users cannot have the same identifier; letter " +
		"case is ignored. Only the user, hosts and cluster administrators can call this.",
	Route:   "GET /v1/users/{id}/identifiers",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied},
	Example: ListInput{ID: sample.User},
	Result:  op.NewPage([]Identifier{example()}, ""),
}, func(v *op.View, in ListInput) (op.Page[Identifier], error) {
	if !v.Caller.Holds(op.Administer) && !v.Caller.Holds(op.ActAsHost) {
		if err := v.RequireLevel("read", op.Own, op.Principal(in.ID)); err != nil {
			return op.Page[Identifier]{}, err
		}
	}
	if _, ok := identity.Find(v, in.ID); !ok {
		return op.Page[Identifier]{}, op.NotFound()
	}

	r := state.Range{Prefix: state.Key(key.IdentifierPrincipal, string(in.ID))}
	if in.Cursor != "" {
		var after op.Digest
		if err := after.UnmarshalText([]byte(in.Cursor)); err != nil {
			return op.Page[Identifier]{}, op.ForeignCursor()
		}
		r.After = state.Key(key.IdentifierPrincipal, string(in.ID), string(after[:]))
	}

	show := func(b *binding) (Identifier, bool) { return b.shown(), !b.Released }
	cursor := func(b *binding) op.Cursor { return op.Cursor(hex.EncodeToString(b.Login[:])) }
	page := op.PageBy(byPrincipal.Scan(v, r), in.Paging, show, cursor)
	v.AuditContentRead(op.Record{Action: "read", Entity: Entity, TargetID: in.ID, Items: uint64(len(page.Items))})
	return page, nil
})
