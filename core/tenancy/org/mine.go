package org

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// mine returns the organizations of the caller. It reads the memberships of the caller and of its groups, so a cursor consists
// of a member and a membership.
func (in *ListInput) mine(v *op.View) op.Page[Org] {
	s := tenancy.SubjectOf(v, v.Caller.ID)
	members := []urn.ID{s.ID}
	for _, g := range s.Groups {
		members = append(members, g.ID)
	}
	slices.Sort(members)
	lastMember, lastID, _ := strings.Cut(in.Cursor, " ")
	page := op.PageBuilder[Org]{Paging: in.Paging}
	for _, member := range members {
		var after urn.ID
		switch {
		case string(member) < lastMember:
			continue
		case string(member) == lastMember:
			after = urn.ID(lastID)
		}
		for m := range tenancy.InOrgs(v, member, after) {
			if o, ok := showOwn(v, &s, m); !page.Add(o, ok && in.matches(&o), op.Cursor(member+" "+m.ID)) {
				return page.Page()
			}
		}
	}
	return page.Page()
}

// showOwn returns the organization of a membership with the caller's role. Of several active memberships in one
// organization, it returns true only for the first.
func showOwn(v *op.View, s *tenancy.Subject, m *tenancy.Membership) (Org, bool) {
	h, ok := find(v, m.ScopeID)
	if !ok || m.Status != tenancy.StatusActive {
		return Org{}, false
	}
	held := s.Held(v, h.ID)
	i := slices.IndexFunc(held, func(x tenancy.Holding) bool { return x.EffectiveIn(v, h, v.At).Status == tenancy.StatusActive })
	if i < 0 || held[i].ID != m.ID || !v.Decide("read", op.Read, op.Scope(h.ID)).Allowed {
		return Org{}, false
	}
	o := show(v.Now, h)
	_, o.Role, _ = tenancy.OrgRank(v, h, s.ID, v.At)
	o.Accepted = new(tenancy.Joined(v, h.ID, s.ID, v.At))
	return o, true
}
