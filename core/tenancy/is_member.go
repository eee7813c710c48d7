package tenancy

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// OfPrincipalInput is the input of OfPrincipal.
type OfPrincipalInput struct {
	ID         urn.ID `json:"id" op:"path,id=principal" doc:"ID of the principal"`
	ActiveOnly *bool  `json:"active_only,omitempty" op:"query" doc:"false includes ended memberships; true if absent"`
	op.Paging
}

// OfPrincipal returns the memberships of a principal, ordered by scope, and then those by each of
// its groups. The principal itself and cluster administrators can call it.
var OfPrincipal = op.NewQuery(Ops, op.Spec[OfPrincipalInput, op.Page[Membership]]{
	Name:    "of_principal",
	Summary: "List the memberships of a principal, including those by its groups.",
	Route:   "GET /v1/principals/{id}/memberships",
	Access:  op.May("list", op.Read, func(in OfPrincipalInput) op.Target { return op.Principal(in.ID) }),
	Faults:  []fault.Code{fault.PermissionDenied},
	Example: OfPrincipalInput{ID: "bob"},
	Result:  op.NewPage([]Membership{exampleMember}, ""),
	Cursor:  []string{urn.PrefixMembership},
}, func(v *op.View, in OfPrincipalInput) (op.Page[Membership], error) {
	if in.ID != v.Caller.ID && !v.Caller.Holds(op.Administer) {
		return op.Page[Membership]{}, fault.New(fault.PermissionDenied, "only the principal itself and cluster administrators can see this")
	}
	s := SubjectOf(v, in.ID)
	list, from := append([]relation.Group{{}}, s.Groups...), 0
	r := state.Range{}
	if in.Cursor != "" {
		last, ok := FindMembership(v, urn.ID(in.Cursor))
		if ok && last.PrincipalID != in.ID {
			from = slices.IndexFunc(list, func(g relation.Group) bool { return g.ID == last.PrincipalID })
		}
		if !ok || from < 0 {
			return op.Page[Membership]{}, fault.New(fault.InvalidCursor, "the cursor is not valid for this list")
		}
		r.After = state.Key(key.Membership, string(last.PrincipalID), last.ScopeID, last.ID)
	}
	page := op.PageBuilder[Membership]{Paging: in.Paging}
	for _, g := range list[from:] {
		r.Prefix = state.Key(key.Membership, string(cmp.Or(g.ID, in.ID)))
		for m := range memberships.Scan(v, r) {
			scope, _ := Find(v, m.ScopeID)
			held := s.heldBy(m, g)
			x := held.shown(v, scope, v.At)
			counts := (g.ID == "" || m.Extends) && (in.ID != v.Caller.ID || !held.Refused(v.Now, v.Time))
			selected := x.Status == StatusActive || in.ActiveOnly != nil && !*in.ActiveOnly
			if !page.Add(x, counts && selected && v.InOrg(op.Scope(m.ScopeID)), m.cursor()) {
				break
			}
		}
		r.After = nil
	}
	return page.Page(), nil
})

// StandingInput is the input of IsMember.
type StandingInput struct {
	ID          urn.ID `json:"id" op:"path,id=scp|org" doc:"ID of the scope"`
	PrincipalID urn.ID `json:"principal_id" op:"path,id=principal" doc:"ID of the principal"`
}

// Standing is the result of IsMember.
type Standing struct {
	IsMember    bool         `json:"is_member" doc:"whether the principal has at least one membership in effect"`
	Memberships []Membership `json:"memberships" doc:"the memberships in effect"`
}

// IsMember returns the memberships of a principal in a scope. The principal itself can call it
// even if it cannot see the scope anymore; so can members and cluster administrators.
var IsMember = op.NewQuery(Ops, op.Spec[StandingInput, Standing]{
	Name:    "is_member",
	Summary: "Check whether a principal is a member of a scope, directly or by a group, and with which role.",
	Route:   "GET /v1/scopes/{id}/members/{principal_id}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied},
	Example: StandingInput{ID: sample.Scope, PrincipalID: "bob"},
	Result:  Standing{IsMember: true, Memberships: []Membership{exampleMember}},
}, func(v *op.View, in StandingInput) (Standing, error) {
	none := Standing{Memberships: []Membership{}}
	scope, ok := Find(v, in.ID)
	if in.PrincipalID != v.Caller.ID && !v.Caller.Holds(op.Administer) {
		if err := v.RequireLevel("read", op.Read, op.Scope(in.ID)); err != nil {
			return none, err
		}
		if ok {
			if f := scope.CheckList(v); f != nil {
				return none, f
			}
		}
	}
	if !ok || !v.InOrg(op.Scope(in.ID)) {
		return none, nil
	}
	s := none
	about := SubjectOf(v, in.PrincipalID)
	for _, h := range about.Held(v, in.ID) {
		if x := h.shown(v, scope, v.At); x.Status == StatusActive {
			s.Memberships = append(s.Memberships, x)
		}
	}
	s.IsMember = len(s.Memberships) > 0
	return s, nil
})
