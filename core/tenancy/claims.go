package tenancy

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// ApplyClaims updates the role of an organization's active member to the one that the claims of
// its identity provider grant, if it is higher than the assigned role. Otherwise, it restores
// the assigned role. Claims neither grant nor change the role owner. While the organization
// does not accept changes, the role is only ever lowered.
func ApplyClaims(tx *op.Tx, org *Header, m *Membership, claimed Role) *Membership {
	own := m.assignedRole()
	role, below := own, Role("")
	if claimed.exceeds(own) {
		role, below = claimed, own
	}
	if role == m.Role || (role.exceeds(m.Role) && org.CheckWritable() != nil) {
		return m
	}
	return m.replace(tx, actionMembership, Membership{Role: role, Own: below, ExpiresAt: m.ExpiresAt, Extends: m.Extends})
}

// assignedRole returns the role that was assigned by an administrator, without claims.
func (m *Membership) assignedRole() Role {
	return cmp.Or(m.Own, m.Role)
}

// exceeds reports whether a role grants more than another. Any role exceeds an empty one.
func (r Role) exceeds(other Role) bool { return r.order() < other.order() }

func (r Role) order() int {
	for i, x := range rights {
		if x.role == r {
			return i
		}
	}
	return len(rights)
}

// Highest returns the role that grants the most, or an empty one if there are none.
func Highest(some []Role) Role {
	if len(some) == 0 {
		return ""
	}
	return slices.MinFunc(some, func(a, b Role) int { return a.order() - b.order() })
}

// CanAssign reports whether a principal can add members to an organization with a role, by their
// own right and not only on behalf of a caller.
func (h *Header) CanAssign(v *op.View, principal urn.ID, role Role) bool {
	d := v.Authorizer.Decide(v.Now, op.Request{
		Principal: principal, Action: actionMembership, Target: op.Scope(h.ID), Need: op.Admin, Time: v.Time, Environment: v.Trace.EnvironmentID,
	})
	if !d.Allowed {
		return false
	}
	rank, _, active := OrgRank(v.Now, h, principal, v.Time)
	if active && role.Rank() <= rank {
		return true
	}
	p, ok := identity.Find(v.Now, principal)
	return ok && p.Holds(v.Now, v.Time, op.ActAsHost)
}
