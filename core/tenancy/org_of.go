package tenancy

import (
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// OrgOf returns the organization that a scope is or is below; empty if there is none. It returns
// false for a scope that does not exist.
func OrgOf(v state.View, scope urn.ID) (org urn.ID, ok bool) {
	h, ok := Find(v, scope)
	if ok {
		h, ok = h.Root(v)
	}
	if !ok || h.Kind != KindOrg {
		return "", ok
	}
	return h.ID, true
}

// OrgOfTarget returns the organization of an object or a scope; empty if it has none or does not exist.
func OrgOfTarget(v state.View, target op.Target) (org urn.ID) {
	if target.Entity == op.EntityScope {
		org, _ = OrgOf(v, target.ID)
	} else if h, ok := objects.Find(v, target.ID); ok && h.ID == target.ID {
		org = h.OrgID
	}
	return org
}

// onlyOrgKey is the question of OnlyOrg.
type onlyOrgKey struct {
	principal urn.ID
	at        state.Time
}

// OnlyOrg returns the organization of a principal that has joined exactly one, directly or by groups. It must not be modified.
func OnlyOrg(v state.View, principal urn.ID, at state.Time) (*Header, bool) {
	only := state.OncePerCommand(v, onlyOrgKey{principal, at}, func(v state.View) (only *Header) {
		s := Subject{ID: principal, Groups: relation.Groups(v, principal)} // EachJoinedOrg needs no more
		s.EachJoinedOrg(v, at, func(org *Header, _ Role) bool {
			if only != nil && only.ID != org.ID {
				org = nil
			}
			only = org
			return only != nil
		})
		return only
	})
	return only, only != nil
}

// OrgRole is the highest role of a principal in an organization.
type OrgRole struct {
	Org      *Header
	Role     Role
	Accepted bool
}

// OrgsOf returns up to limit organizations of a principal that are not suspended. Offered ones come last, unless their giver is blocked.
func OrgsOf(v state.View, principal urn.ID, at state.Time, limit int) (found []OrgRole) {
	s, accepted := SubjectOf(v, principal), true
	add := func(org *Header, role Role) bool {
		switch i := slices.IndexFunc(found, func(in OrgRole) bool { return in.Org.ID == org.ID }); {
		case !org.Shares():
		case i < 0:
			found = append(found, OrgRole{org, role, accepted})
		case role.exceeds(found[i].Role):
			found[i].Role = role
		}
		return len(found) < limit
	}
	s.EachJoinedOrg(v, at, add)
	accepted = false
	if len(found) < limit {
		s.EachOrg(v, at, add)
	}
	if len(found) > 0 && !found[len(found)-1].Accepted && consent.HasBlocks(v, principal) {
		state.AsLeftovers(v, func() {
			found = slices.DeleteFunc(found, func(in OrgRole) bool { return !in.Accepted && s.refuses(v, in.Org, at) })
		})
	}
	return found
}

// checkSameOrg returns an error if an object belongs to another organization than the scope into
// which it is shared. For objects without an organization, see checkPersonal.
func checkSameOrg(v state.View, scope urn.ID, object *objects.Header) *fault.Fault {
	if org, _ := OrgOf(v, scope); object.OrgID == "" || org == object.OrgID {
		return nil
	}
	return fault.New(fault.OrgMismatch, "the object belongs to an organization, and the scope is not part of it; share the object in a scope of its organization").
		With("org_id", string(object.OrgID))
}
