package access

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A grant of a contract to principals counts like a tuple that needs a membership, and one to a scope like a share.

// granted has the grants whose conditions an object meets.
type granted []grants.Held

func grantedOf(v state.View, h *objects.Header) granted {
	return slices.DeleteFunc(slices.Collect(grants.Of(v, h)), grants.Held.Inherits)
}

// addReasons appends the access of a subject by the grants to principals.
func (all granted) addReasons(
	why []op.Reason, v state.View, r *op.Request, s *tenancy.Subject, h *objects.Header,
) []op.Reason {
	for _, held := range all {
		if !held.IsToPrincipals() || r.OmitsGranted {
			continue
		}

		for i := range held.Receivers {
			to := &held.Receivers[i]
			group, ok := groupOf(v, s, to.ID)
			if !ok {
				continue
			}

			way := grantReason(held.Declaration, &group, to.OfferedBy())
			switch {
			case to.Suspended:
				way.Cut = cutSuspended
			case h.Lifecycle == objects.Tombstoned:
				way.Cut = cutTombstoned
			default:
				way.Cut = groupCut(v, &group, h.OrgID, r.Time)
			}

			if way.Cut != "" {
				way.Level = op.None
			}

			if way.Cut == "" || r.Explain {
				why = append(why, way)
			}
		}
	}

	return why
}

// groupOf returns the group of a subject with an ID, or the zero group for the ID of the subject itself.
func groupOf(v state.View, s *tenancy.Subject, id urn.ID) (relation.Group, bool) {
	if id == s.ID {
		return relation.Group{}, true
	}

	state.ChargeExempt(v, len(s.Groups)/8) // strangers can offer groups
	at := slices.IndexFunc(s.Groups, func(g relation.Group) bool { return g.ID == id })
	if at < 0 {
		return relation.Group{}, false
	}

	return s.Groups[at], true
}

// groupCut returns the reason why a grant to a group gives a member nothing in an organization, or "". Both the group
// and the organization can be empty.
func groupCut(v state.View, group *relation.Group, org urn.ID, at state.Time) string {
	switch {
	case group.ID == "":
		return ""
	case !group.Lasts(at):
		return cutExpired
	case !identity.IsActive(v, group.ID):
		return cutSuspended
	}

	return orgCut(v, org, group.ID, at)
}

func grantReason(d *grants.Declaration, group *relation.Group, offeredBy urn.ID) op.Reason {
	return op.Reason{
		Via: op.ViaGrant, Grant: d.Name, Level: d.Gives(),
		GroupID: group.ID, RelationshipID: group.RelationshipID, Givers: group.Givers(offeredBy),
	}
}

// withScopes returns the scopes of the grants, and then some others.
func (all granted) withScopes(others iter.Seq[urn.ID]) iter.Seq[urn.ID] {
	if len(all) == 0 {
		return others
	}

	return func(yield func(urn.ID) bool) {
		for _, scope := range grants.ScopesOf(slices.Values(all)) {
			if !yield(scope) {
				return
			}
		}

		others(yield)
	}
}

// addScopeReasons appends the access by the grants to one scope, for each membership that reaches it.
func (all granted) addScopeReasons(why []op.Reason, p *reachedScope, h *objects.Header, closed bool) []op.Reason {
	for _, held := range all {
		if held.IsToScope() && tenancy.SameScope(held.Receivers[0].ID, p.scope) {
			why = p.addGrantReasons(why, h, held.Declaration, closed)
		}
	}

	return why
}

// addGrantReasons is addReasons for a grant to this scope.
func (p *reachedScope) addGrantReasons(
	why []op.Reason, h *objects.Header, d *grants.Declaration, closed bool,
) []op.Reason {
	first := len(why)
	why = p.addReasons(why, h, &tenancy.Projection{Level: d.Gives(), Status: tenancy.StatusActive}, closed)
	for i := first; i < len(why); i++ {
		why[i].Grant = d.Name
	}

	return why
}

// addPublicByData appends the public access that the data of an active object give. types are as for publicWay. An
// object that its owner has not accepted is not public, since it would appear under that owner's name.
func (j *evaluator) addPublicByData(why []op.Reason, r *op.Request, h *objects.Header, types []string) []op.Reason {
	if !grants.Applies(j.view, h.Type, "") || !h.Accepted(j.view, j.at) {
		return why
	}

	for _, held := range grantedOf(j.view, h) {
		scope := held.Receivers[0].ID
		if held.ScopeID == "" || (r.PublicIn != op.AnyScope && r.PublicIn != scope) {
			continue
		}

		if way, _, ok := j.publicWay(scope, types...); ok {
			way.Grant = held.Name
			why = append(why, way)
		}
	}

	if target, ok := inheritedFrom(j.view, r, h); ok {
		why = append(why, j.publicThrough(*r, target, types)...)
	}

	return why
}
