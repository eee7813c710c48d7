package review

import (
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// Any principal can give a group access to its own object. A review must not reveal the members of the group by that.

// seesMembers reports whether the caller may learn the members of a group that has a grant.
func seesMembers(v *op.View, group urn.ID, accepted bool) bool {
	return accepted || v.Caller.HoldsAny(op.Administer, op.ReadAudit) || v.Decide("read", op.Admin, op.Principal(group)).Allowed
}

// seesMembersOf is seesMembers for a membership. Its current row counts, so the result is the same for all revisions.
func seesMembersOf(v *op.View, membership urn.ID) bool {
	m, ok := tenancy.FindMembership(v.Now, membership)
	return ok && seesMembers(v, m.PrincipalID, m.IsAccepted(v.Now, v.Time))
}

// seesHoldersOf is seesMembersOf for a tuple.
func seesHoldersOf(v *op.View, id urn.ID) bool {
	t, ok := tuple.Find(v.Now, id)
	return ok && seesMembers(v, t.SubjectID, t.IsAccepted(v.Now, v.Time))
}

// hides reports whether a reason for an object in a state would reveal a member of a group to the caller.
func hides(v *op.View, past state.View, object urn.ID, way *op.Reason) bool {
	switch {
	case way.GroupID == "":
		return false
	case way.Via == op.ViaGrant:
		if !seesGranted(v, way.GroupID, tenancy.OrgOfTarget(past, op.Object(object)), way.Givers.OfGrant) {
			return true
		}
	case way.Via == op.ViaTuple && !seesHoldersOf(v, way.TupleID), way.Via != op.ViaTuple && !seesMembersOf(v, way.MembershipID):
		return true
	}
	// The principal's own group may only have been offered a place in the group that has the grant.
	own, ok := relation.Find(past, way.RelationshipID)
	return ok && own.ParentID != way.GroupID && !seesMembers(v, own.ParentID,
		slices.ContainsFunc(tenancy.SubjectOf(past, own.ParentID).Groups, func(g relation.Group) bool { return g.ID == way.GroupID && !g.Offered }))
}

// answerAt returns the answer of access.check in a state, without the access that the caller may not learn about.
func (t *timeline) answerAt(past state.View, at state.Time) access.Verdict {
	if _, ok := audiences[t.question.PrincipalID]; ok {
		return audienceAnswer(t.v, past, at, t.question)
	}
	full := t.question.Answer(t.v, past, at, t.publicIn, t.hidden)
	if t.own {
		return full
	}
	return withoutHidden(t.v, past, &t.question, full)
}

// withoutHidden removes the hidden reasons from the answer to a question, and the access that depends on them.
func withoutHidden(v *op.View, past state.View, q *access.Question, full access.Verdict) access.Verdict {
	known := access.Verdict{Why: []op.Reason{}, Partial: full.Partial}
	for _, way := range full.Why {
		if !hides(v, past, q.ObjectID, &way) {
			known.Why, known.Level = append(known.Why, way), max(known.Level, min(way.Level, full.Level))
			known.DeniedBy = full.DeniedBy
		}
	}
	if len(known.Why) == len(full.Why) {
		return full
	}
	known.Allowed = full.Allowed && known.Level >= q.Need()
	return known
}

// neverReached reports whether the caller asks about itself and an object that it cannot have had access to in the
// period. The answer then ignores the object, because the number of its changes would show in has_more.
func neverReached(v *op.View, q *access.Question, p period) bool {
	if q.ObjectID == "" || q.PrincipalID != v.Caller.ID || v.Caller.HoldsAny(op.Administer, op.ReadAudit) {
		return false
	}
	s := pastSources{v: v, object: objects.Granting(v.Now, q.ObjectID), period: p, own: true}
	owner := false
	if org := tenancy.OrgOfTarget(v.Now, op.Object(q.ObjectID)); org != "" {
		owner = state.Any(tenancy.History(v.Now, org, v.Caller.ID, "").Each, func(m *tenancy.Membership) bool { return m.Role == tenancy.Owner })
	}
	if owner || s.first(v.Caller.ID) != (way{}) {
		return false
	}

	s.findOwners()
	s.findReceivers()

	if s.first(v.Caller.ID) != (way{}) {
		return false
	}

	return !s.isExhausted() || !v.Decide("read", op.Read, op.Object(q.ObjectID)).Allowed
}
