package relation

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// ListInput selects a principal and filters its relationships.
type ListInput struct {
	ID         urn.ID `json:"id" op:"path,id=principal" doc:"the principal"`
	Direction  string `json:"direction,omitempty" op:"query,enum=parent|child|both" doc:"parent: relationships in which it is the parent; child: those in which it is the child; both if absent"`
	Label      string `json:"relationship,omitempty" op:"query,max=64" doc:"list only relationships of this type"`
	ActiveOnly *bool  `json:"active_only,omitempty" op:"query" doc:"false also lists relationships that were removed or have no effect; true if absent"`
	op.Paging
}

// List lists the relationships of a principal whose other end the caller can see: first
// those in which it is the parent, then those in which it is the child, each sorted by
// label and other end.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Relationship]]{
	Name:    "list",
	Summary: "List the relationships of a principal.",
	Route:   "GET /v1/principals/{id}/relationships",
	Access:  op.May("read", op.Read, func(in ListInput) op.Target { return op.Principal(in.ID) }),
	Faults:  []fault.Code{fault.InvalidCursor},
	Example: ListInput{ID: "alice", Direction: "child"},
	Result:  op.NewPage([]Relationship{example}, ""),
}, func(v *op.View, in ListInput) (op.Page[Relationship], error) {
	after, dir, f := in.start(v)
	if f != nil {
		return op.Page[Relationship]{}, f
	}
	page := op.EagerBuilder[Relationship]{Paging: in.Paging, MaxRows: op.PageScan}
	for ; dir != 0; dir, after = in.next(dir), nil {
		name := "parent"
		if dir == up {
			name = "child"
		}
		for row := range edges(v, in.ID, in.Label, dir, after).Each {
			r := row.shown(v, v.At)
			if !page.Add(r, in.lists(v, &r, dir) && !row.RefusedBy(v.Now, v.Caller.ID), op.Cursor(name+" "+string(r.ID))) {
				return page.Page(), nil
			}
		}
	}
	return page.Page(), nil
})

// start returns the direction and the relationship after which a page starts. The cursor
// contains the direction and the id of the last relationship that was read.
func (in *ListInput) start(v *op.View) (*Relationship, direction, *fault.Fault) {
	first := down
	if in.Direction == "child" {
		first = up
	}
	if in.Cursor == "" {
		return nil, first, nil
	}
	dir, id, _ := strings.Cut(in.Cursor, " ")
	r, ok := Find(v, urn.ID(id))
	switch {
	case ok && dir == "parent" && r.ParentID == in.ID:
		return r, down, nil
	case ok && dir == "child" && r.ChildID == in.ID:
		return r, up, nil
	}
	return nil, 0, op.ForeignCursor()
}

// next returns the direction to list after another one, or 0.
func (in *ListInput) next(dir direction) direction {
	if dir == down && in.Direction != "parent" {
		return up
	}
	return 0
}

// lists reports whether the filters select a relationship, and the caller can see its other end or manages it in an organization.
func (in *ListInput) lists(v *op.View, r *Relationship, dir direction) bool {
	all := in.ActiveOnly != nil && !*in.ActiveOnly
	if !all && r.Lifecycle != identity.Active || !r.has(in.Label) {
		return false
	}
	return identity.CanSee(v, r.end(dir)) || allowedInOrg(v, "read", r.OrgID, Target(r.ID)) != nil
}
