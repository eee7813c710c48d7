package compliance

import (
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// checkMembershipTuples compares memberships with their tuples: first for each membership, then for
// each entry in the index of tuples, and finally for tuples that were written directly.
func checkMembershipTuples(c *checkRun) bool {
	return forRows(checkMembershipTuple, key.Membership)(c) && checkTupleIndex(c) && forRows(checkDirectTuple, key.Tuple)(c)
}

// checkMembershipTuple compares a membership with its tuple.
func checkMembershipTuple(c *checkRun, row any) {
	m := row.(*tenancy.Membership)
	if active := m.Status == tenancy.StatusActive; active != (m.TupleID != "") || active != (m.TupleAt != 0) {
		c.violation(m.ID, "it is %s, but its tuple is %q", m.Status, m.TupleID)
		return
	}
	scope, ok := tenancy.Find(c.v, m.ScopeID)
	if !ok || scope.Kind != tenancy.KindOrg || m.TupleID == "" {
		return
	}
	counts := scope.Shares() && identity.IsActive(c.v, m.PrincipalID) && m.EffectiveIn(c.v, scope, c.v.At).Status == tenancy.StatusActive &&
		!tenancy.Barred(c.v, scope, m.PrincipalID, c.v.At)
	// The member can have the same role by a group or by a later membership, with another tuple.
	found, _ := tuple.Holds(c.v, tuple.Key{Subject: m.PrincipalID, Relation: string(m.Role), Object: m.ScopeID}, c.v.At)
	if counts != (found == m.TupleID) {
		c.violation(m.ID, "whether it is in effect is %t, but its tuple is %q", counts, found)
	}
}

// checkTupleIndex compares the index of tuples with the memberships.
func checkTupleIndex(c *checkRun) bool {
	return c.walk(c.v, []key.Space{key.MembershipTuple}, func(k key.Key, _ []byte, _ any) {
		id := state.TailID(urn.PrefixTuple, k)
		if m, ok := tenancy.FindGrant(c.v, id); !ok || m.TupleID != id || m.Status != tenancy.StatusActive {
			c.violation(id, "the tuple is in the index, but no active membership corresponds to it")
		}
	})
}

// checkDirectTuple verifies that no tuple was written directly for a role that only memberships may
// grant.
func checkDirectTuple(c *checkRun, row any) {
	t, ok := row.(*tuple.Row)
	if !ok || !urn.IsValid(t.ObjectID, urn.PrefixOrg, urn.PrefixScope) {
		return
	}
	if role := tenancy.Role(""); role.UnmarshalText([]byte(t.Relation)) == nil {
		c.violation(t.ID, "it was written directly and grants the role %s in %s", t.Relation, t.ObjectID)
	}
}

// checkStay compares a membership in an organization with the others of the same stay.
func checkStay(c *checkRun, row any) {
	m := row.(*tenancy.Membership)
	org, ok := tenancy.Find(c.v, m.ScopeID)
	if !ok || org.Kind != tenancy.KindOrg {
		return
	}
	if m.Role == tenancy.Owner && m.ExpiresAt != 0 {
		c.violation(m.ID, "the membership of an owner has an expiration time")
	}
	next, passed := following(c.v, m)
	if passed && m.EffectiveIn(c.v, org, c.v.At).Status != tenancy.StatusRevoked {
		c.violation(next.ID, "%s is another live membership of the same principal", m.ID)
	}
	if replaced := passed && next.Replaces == m.ID; replaced != (m.EndReason == tenancy.EndRoleChange) {
		c.violation(m.ID, "its end reason is %q, but whether the next membership replaces it is %t", m.EndReason, replaced)
	}
	if m.Replaces == "" {
		if m.Root != m.ID || m.Since != m.CreatedAt {
			c.violation(m.ID, "it begins a stay, but names %s as its beginning", m.Root)
		}
		return
	}
	before, ok := tenancy.FindMembership(c.v, m.Replaces)
	switch {
	case !ok || before.ScopeID != m.ScopeID || before.PrincipalID != m.PrincipalID || before.Root != m.Root || before.Since != m.Since:
		c.violation(m.ID, "it follows %s, which is not part of the same stay", m.Replaces)
	case before.Status != tenancy.StatusRevoked:
		c.violation(m.ID, "it follows %s, which is still %s", m.Replaces, before.Status)
	case before.CreatedAt >= m.CreatedAt:
		c.violation(m.ID, "it follows %s, but is not newer", m.Replaces)
	default:
		if other, _ := following(c.v, before); other.ID != m.ID {
			c.violation(m.ID, "it follows %s, but so does %s", m.Replaces, other.ID)
		}
	}
}

// following returns the next membership of the same principal in the same scope. IDs increase with
// time, so comparing a membership with the next one only is sufficient, and the cost does not grow
// with their number.
func following(v state.View, m *tenancy.Membership) (next *tenancy.Membership, ok bool) {
	return state.First(tenancy.History(v, m.ScopeID, m.PrincipalID, m.ID).Each)
}

// checkOrganization checks the row of an organization.
func checkOrganization(c *checkRun, row any) {
	h := row.(*tenancy.Header)
	if h.Kind != tenancy.KindOrg {
		return
	}
	if h.ParentID != "" {
		c.violation(h.ID, "it is an organization, but has the parent scope %s", h.ParentID)
	}
	if holder, taken := tenancy.SlugHolder(c.v, h.Slug); h.Slug != "" && (taken && holder.ID == h.ID) == h.Archived {
		c.violation(h.ID, "it is %s, which contradicts the state of its slug %q", h.Status(), h.Slug)
	}
	if h.Archived != (h.EndedAt != 0) || h.Archived != (h.EndedBy != "") {
		c.violation(h.ID, "it is %s, but its end is recorded as %s by %q", h.Status(), h.EndedAt, h.EndedBy)
	}
	if h.Archived {
		c.members(h.ID, func(m *tenancy.Membership) {
			if _, belongs := tenancy.Current(c.v, h, m.PrincipalID, c.v.At); belongs {
				c.violation(h.ID, "it is revoked, but %s is still a member", m.PrincipalID)
			}
		})
		return
	}
	active := func(m *tenancy.Membership) bool { return m.EffectiveIn(c.v, h, c.v.At).Status == tenancy.StatusActive }
	if !state.Any(tenancy.Owners(c.v, h.ID), active) {
		c.reportOwnerless(h, "it has no active owner")
	}
}

// checkDerivedGrant compares a grant with the stay that it belongs to.
func checkDerivedGrant(c *checkRun, row any) {
	t, ok := row.(*tuple.Row)
	if !ok || t.Stay == "" {
		return
	}
	m, ok := tenancy.FindMembership(c.v, t.Stay)
	if !ok || m.Root != m.ID || m.PrincipalID != t.SubjectID {
		c.violation(t.ID, "it belongs to the stay %s, which is not one of %s", t.Stay, t.SubjectID)
		return
	}
	org, ok := tenancy.Find(c.v, m.ScopeID)
	goes := ok && org.Shares() && slices.ContainsFunc(tenancy.Held(c.v, m.ScopeID, m.PrincipalID), func(x *tenancy.Membership) bool {
		return x.Root == t.Stay && x.EffectiveIn(c.v, org, c.v.At).Status == tenancy.StatusActive
	})
	if !goes && t.InForce(c.v, c.v.At) {
		c.violation(t.ID, "it is in effect, although the stay %s has ended", t.Stay)
	}
}

// checkInvitation checks the row of an invitation.
func checkInvitation(c *checkRun, row any) {
	i := row.(*invitation.Row)
	if pending := i.Status == invitation.StatusPending; pending != (i.TerminalAt == 0) || pending && i.TerminalBy != "" {
		c.violation(i.ID, "it is %s, but its end is recorded as %s by %q", i.Status, i.TerminalAt, i.TerminalBy)
	}
	if accepted := i.Status == invitation.StatusAccepted; accepted != (i.UserID != "") {
		c.violation(i.ID, "it is %s, but the user who accepted it is %q", i.Status, i.UserID)
	}
	if i.StatusAt(c.v, c.v.At) != invitation.StatusPending {
		return
	}
	if org, ok := tenancy.Find(c.v, i.OrgID); !ok || org.Archived {
		c.violation(i.ID, "it is pending, but its organization no longer exists")
	}
	for _, other := range invitation.Pending(c.v, i.OrgID, i.Identifier) {
		if other.ID < i.ID && other.StatusAt(c.v, c.v.At) == invitation.StatusPending {
			c.violation(i.ID, "%s is also pending for the same identifier", other.ID)
		}
	}
}
