package tenancy

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// MembersInput is the input of Members.
type MembersInput struct {
	ID         urn.ID `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
	Role       Role   `json:"role,omitempty" op:"query" doc:"only members with this role"`
	ActiveOnly *bool  `json:"active_only,omitempty" op:"query" doc:"false includes ended memberships; true if absent"`
	Expand     bool   `json:"expand,omitempty" op:"query" doc:"after each group that has accepted its membership, also list the principals that are members by it, with group_id"`
	Names      bool   `json:"names,omitempty" op:"query" doc:"add the display_name of each member, also of former members that had accepted their membership"`
	op.Paging
}

// Members returns the members of a scope, ordered by when they first joined.
var Members = op.NewQuery(Ops, op.Spec[MembersInput, op.Page[Membership]]{
	Name:    "members",
	Schema:  3,
	Summary: "List the members of a scope.",
	Route:   "GET /v1/scopes/{id}/members",
	Access:  op.May("list", op.Read, func(in MembersInput) op.Target { return op.Scope(in.ID) }),
	Faults:  []fault.Code{fault.PermissionDenied, fault.InvalidCursor, fault.InvalidRole},
	Example: MembersInput{ID: sample.Scope, Role: Viewer},
	Result:  op.NewPage([]Membership{exampleMember}, ""),
	Validate: func(in *MembersInput) *fault.Fault {
		p := in.Paging
		if in.Expand {
			p.Cursor, _, _ = strings.Cut(p.Cursor, " ")
		}
		return p.CheckCursor(urn.PrefixMembership)
	},
}, func(v *op.View, in MembersInput) (op.Page[Membership], error) {
	none := op.Page[Membership]{}
	scope, ok := Find(v, in.ID)
	if !ok {
		return none, op.NotFound()
	}
	if f := scope.CheckList(v); f != nil {
		return none, f
	}
	show := func(m *Membership) (Membership, bool) {
		s := m.EffectiveIn(v, scope, v.At).Shown(v, v.At)
		return s, (in.Role == "" || s.Role == in.Role) && (s.Status == StatusActive || (in.ActiveOnly != nil && !*in.ActiveOnly))
	}
	if in.Expand {
		return in.named(v, in.expand(v, show)), nil
	}
	return in.named(v, op.PageOf(MembersAfter(v, in.ID, urn.ID(in.Cursor)), in.Paging, show)), nil
})

// named adds the display names, if the caller asked for them. A principal that never accepted its
// membership is named only if the caller can see it.
func (in *MembersInput) named(v *op.View, page op.Page[Membership]) op.Page[Membership] {
	if !in.Names {
		return page
	}
	for i, m := range page.Items {
		d := v.Decide("read", op.Read, op.Principal(m.PrincipalID))
		if p, ok := identity.Find(v, m.PrincipalID); ok && (d.Allowed || d.DeniedBy == "" && m.OfferedBy == "") {
			page.Items[i].DisplayName = p.DisplayName
		}
	}
	return page
}

// expand returns a page with the members of each group after the group. A cursor
// within a group contains its membership and the position among its members.
func (in *MembersInput) expand(v *op.View, show func(m *Membership) (Membership, bool)) op.Page[Membership] {
	page := op.PageBuilder[Membership]{Paging: in.Paging}
	within := func(m *Membership, after relation.Position) bool {
		x, matches := show(m)
		if !m.Extends || x.Status != StatusActive || !matches || !m.IsAccepted(v, v.At) && !v.Caller.Holds(op.Administer) {
			return true
		}
		for position, member := range relation.Members(v, m.PrincipalID, after) {
			x.PrincipalID, x.GroupID = member, m.PrincipalID
			if !page.Add(x, member != "", m.cursor()+" "+position.Cursor()) {
				return false
			}
		}
		return true
	}
	last, after, inside := strings.Cut(in.Cursor, " ")
	if inside {
		if m, ok := FindMembership(v, urn.ID(last)); ok && m.ScopeID == in.ID && !within(m, relation.ParsePosition(after)) {
			return page.Page()
		}
	}
	for m := range MembersAfter(v, in.ID, urn.ID(last)) {
		x, matches := show(m)
		cursor := m.cursor()
		if m.Extends {
			cursor += " "
		}
		if !page.Add(x, matches, cursor) || !within(m, nil) {
			break
		}
	}
	return page.Page()
}

// CheckList returns an error if the caller cannot list the members of the scope. Members can,
// except guests of an organization, and so can cluster administrators; for organizations, hosts
// can too.
func (h *Header) CheckList(v *op.View) *fault.Fault {
	need := op.None
	if h.Kind == KindOrg {
		need = op.Read
	}
	if v.Caller.Holds(op.Administer) || h.Kind == KindOrg && v.Caller.Holds(op.ActAsHost) {
		return nil
	}
	return checkMember(v, h.ID, need)
}

// checkMember returns an error unless the caller is a member of the scope itself, with a role
// that grants the level on its contents. Seeing the scope from above, or as a cluster
// administrator, is not enough.
func checkMember(v *op.View, scope urn.ID, need op.Level) *fault.Fault {
	d := v.Decide("list", op.Read, op.Scope(scope))
	in := func(r op.Reason) bool {
		return r.Via == op.ViaMembership && r.DeniedBy == "" && Role(r.Role).Cap() >= need
	}
	if d.Allowed && slices.ContainsFunc(d.Reasons, in) {
		return nil
	}
	return fault.New(fault.PermissionDenied, "only members of the scope can see this")
}

func (m *Membership) cursor() op.Cursor { return op.Cursor(m.ID) }
