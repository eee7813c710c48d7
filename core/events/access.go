package events

import (
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// A caller cannot see most events that end its access, and a stream for one scope omits those about its groups. A stream with
// access_changes sends a notice in their place, so that a client knows when to list again. The notice names neither the record
// nor the actor.

// AccessChanged is the type of that notice. Only streams have it.
const AccessChanged = "access.changed"

// accessNotice returns the notice that replaces an event.
func accessNotice(v *op.View, e *Event) Event {
	return Event{
		ID: e.ID, Type: AccessChanged, Time: e.Time, Sequence: e.Sequence, Revision: e.Revision,
		TargetType: op.EntityPrincipal, TargetID: v.Caller.ID, Data: new(op.JSON("{}")),
	}
}

// changesAccess reports whether an event may have changed which objects the caller reads. Public access counts only for the scope of
// the stream, which can be empty.
func changesAccess(v *op.View, e *Event, scope urn.ID) bool {
	switch e.Entry.Entity {
	case tenancy.EntityMembership:
		m, ok := tenancy.FindMembership(v.Now, e.TargetID)
		return ok && grantReachesCaller(v, e, m.PrincipalID)
	case relation.EntityRelationship:
		r, ok := relation.Find(v.Now, e.TargetID)
		return ok && r.Label == relation.MemberOf && grantReachesCaller(v, e, r.ChildID)
	case tuple.Entity:
		t, ok := tuple.Find(v.Now, e.TargetID)
		return ok && grantReachesCaller(v, e, t.SubjectID)
	case op.EntityPrincipal:
		return !changesLogin(e.Entry) && isCallerOrGroup(v, e, e.TargetID) && countsInOrg(v, e)
	case op.EntityScope:
		return e.Type != "scope.created" && countsInOrg(v, e) &&
			(changesPublicAccess(v, e, scope) || readBeforeOrAfter(v, e) || changesRouting(v, e))
	case op.EntityObject:
		return (e.Entry.Action == owned.ActionTransfer && readBeforeOrAfter(v, e)) || suspendsGrant(v, e) ||
			(isRollback(e) && changesUnseen(v, e, e.TargetID))
	case tenancy.EntityProjection:
		p, ok := tenancy.FindProjection(v.Now, e.TargetID)
		return ok && changesUnseen(v, e, p.ObjectID)
	case consent.Entity:
		return grantReachesCaller(v, e, urn.ID(e.Fact(factReceiver)))
	case contract.Entity:
		return changesDeclarations(v, e)
	case rules.Entity, rules.EntityBinding, tuple.EntityRules, connector.Entity:
		return Visible(v, e)
	}
	return false
}

// changesUnseen reports whether an event that the caller cannot see has given or ended its access to an object, as a
// share into a scope above its own does. The creation of the object has an event of its own.
func changesUnseen(v *op.View, e *Event, object urn.ID) bool {
	h, ok := objects.Find(v.Now, object)

	return ok && h.CreatedAt != e.Time && !Visible(v, e) && changesReading(v, e, op.Object(object))
}

// grantReachesCaller reports whether the receiver of the grant that an event is about stands for the caller.
func grantReachesCaller(v *op.View, e *Event, receiver urn.ID) bool {
	return isCallerOrGroup(v, e, receiver) && !refused(v, e) && countsInOrg(v, e)
}

// countsInOrg reports whether an event can change access within the organization of the call, if it has one. Unlike inOrg, it also
// holds for principals and groups of the cluster.
func countsInOrg(v *op.View, e *Event) bool {
	named := v.OrgID()
	if named == "" {
		return true
	}
	if org := OrgOf(v, e); org != "" {
		return org == named
	}
	return named == op.Personal || e.Entry.Entity == relation.EntityRelationship || e.Entry.Entity == op.EntityPrincipal
}

// isCallerOrGroup reports whether a principal is the caller, or was one of its groups before or after an event.
func isCallerOrGroup(v *op.View, e *Event, id urn.ID) bool {
	if id == v.Caller.ID {
		return true
	}
	if !relation.IsGroup(v.Now, id) {
		return false
	}
	before, after := around(v, e, func(past state.View) bool {
		return slices.ContainsFunc(relation.Groups(past, v.Caller.ID), func(g relation.Group) bool { return g.ID == id && g.Lasts(e.Time) })
	})
	return before || after
}

// readBeforeOrAfter reports whether the caller could read the target of an event before or after it.
func readBeforeOrAfter(v *op.View, e *Event) bool {
	before, after := around(v, e, func(past state.View) bool { return v.DecideAt(past, e.Time, "read", op.Read, e.target()).Allowed })
	return before || after
}

// changesRouting reports whether an event about an incoming scope has made the shares of its imports count, or has
// ended that, and one of them is into a scope that the caller reaches.
func changesRouting(v *op.View, e *Event) bool {
	for scope := range tenancy.ReroutedScopes(v.Now, e.TargetID, e.Entry.Action) {
		if !access.ReachesScope(v.Now, v.Caller.ID, scope, v.Time) {
			continue
		}

		before, after := around(v, e, func(past state.View) bool {
			incoming, ok := tenancy.Find(past, e.TargetID)
			return ok && incoming.Routes(past, e.Time, true)
		})

		return before != after
	}

	return false
}

// changesPublicAccess reports whether an event has made a scope public to the caller, or has ended that.
func changesPublicAccess(v *op.View, e *Event, scope urn.ID) bool {
	if scope == "" {
		return false
	}
	before, after := around(v, e, func(past state.View) bool { return access.IsPublicTo(past, v.Caller.ID, scope, e.Time) })
	return before != after
}

// around evaluates a condition in the states before and after an event.
func around(v *op.View, e *Event, holds func(past state.View) bool) (before, after bool) {
	v.AtRevision(e.Revision-1, func(past state.View) { before = holds(past) })
	v.AtRevision(e.Revision, func(past state.View) { after = holds(past) })
	return before, after
}
