package events

import (
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// The public follows the objects of a scope only in a stream that names it or one of them, and only from the moment
// at which that stream was opened. Lists, event.get, webhooks and notifications would give it a history.

// publicFacts are the members of the data of an event that the public sees.
var publicFacts = []string{audit.FactObject, objects.FactParent, factLifecycle, "level", factEarlierVersion}

// showPublicly returns an event as the public of the filter's scope sees it, if it sees it and the filter matches.
func (f *Filter) showPublicly(v *op.View, e *Event) (Event, bool) {
	object, ok := publicTarget(v, e, f.ScopeID)
	if !ok {
		return Event{}, false
	}

	return f.showFrom(v, e, f.ScopeID, object)
}

// showFrom returns an event about an object as the public of a scope sees it, if it sees it and the filter matches.
func (f *Filter) showFrom(v *op.View, e *Event, scope, object urn.ID) (Event, bool) {
	public := *e
	if h, ok := objects.Find(v.Now, object); !ok || h.OwnerID != e.ActorID { // other actors are members, hosts or agents
		public.ActorID = ""
	}
	if !f.Matches(&public) || !inOrg(v, e) || !hasEffect(v, e, f.effects()) {
		return Event{}, false
	}

	// A stream that selects effects lacks the end of the share, by which others learn that a promotion was undone.
	ended := f.Effect != "" && endsLiveObject(v, e) && access.ReadPubliclyAt(v, scope, object, e.Revision-1, e.Time)
	if !ended && !concernsPublic(v, e, scope, object) {
		return Event{}, false
	}

	shown := Show(v, &public)
	if e.Entry.Entity == op.EntityObject {
		shown.ScopeID = "" // the environment of a promoted object
	} else {
		shown.OrgID = ""
	}
	facts, bad := op.ParseInput(*shown.Data)
	if bad != nil {
		panic(state.Damaged(bad))
	}
	facts.Members = slices.DeleteFunc(facts.Members, func(m canon.Member) bool { return !slices.Contains(publicFacts, m.Name) })
	shown.Data = new(op.JSON(facts.Append(nil)))
	return shown, true
}

// showPublicObject is showPublicly for a filter that names an object in place of its public scope.
func (f *Filter) showPublicObject(v *op.View, e *Event) (Event, bool) {
	if f.TargetID != e.TargetID || e.Entry.Entity != op.EntityObject {
		return Event{}, false
	}

	for _, scope := range publicScopes(v, e.Shared(), e.SharedType(v.Now)) {
		inScope := *f
		inScope.ScopeID = scope
		if shown, ok := inScope.showPublicly(v, e); ok {
			return shown, true
		}
	}

	return f.showInherited(v, e)
}

// publicScopes returns the scopes that may publish an object of a type, by a share or a grant.
func publicScopes(v *op.View, object urn.ID, typ string) []urn.ID {
	scopes := slices.Clone(grants.NamedScopes(v.Now, typ))
	for share := range tenancy.Published(v.Now, object) {
		scopes = append(scopes, share.ScopeID)
	}

	return scopes
}

// publicTarget returns the object or file that an event is about, if the scope is public, and that object has ever been
// shared there or was granted to it at the time.
func publicTarget(v *op.View, e *Event, scope urn.ID) (object urn.ID, ok bool) {
	if h, ok := tenancy.Find(v.Now, scope); !ok || !h.IsPublic() {
		return "", false
	}
	switch e.Entry.Entity {
	case op.EntityObject:
		_, ok := tenancy.Projected(v.Now, scope, e.Shared())
		return e.TargetID, ok || grantedTo(v, e, scope)
	case tenancy.EntityProjection:
		if p, ok := tenancy.FindProjection(v.Now, e.TargetID); ok && p.ScopeID == scope {
			return p.ObjectID, true
		}
	}
	return "", false
}

// concernsPublic reports whether the public could read an object after an event, or lost it by that event.
func concernsPublic(v *op.View, e *Event, scope, object urn.ID) bool {
	if access.ReadPubliclyAt(v, scope, object, e.Revision, e.Time) {
		return true
	}

	byData := dependsOnData(v, e)
	if (byData && len(sides(v, e)) == 1) || !access.ReadPubliclyAt(v, scope, object, e.Revision-1, e.Time) {
		return false
	}

	// Another change in the batch that ends a share stays hidden.
	return stateAfter(v, e).Ended || (byData && endsPublicData(v, e, scope))
}

// endsPublicData reports whether an event is the write by which an object has left a scope's grant, or its target.
func endsPublicData(v *op.View, e *Event, scope urn.ID) bool {
	before, after := around(v, e, func(past state.View) bool { return grants.Gives(past, e.TargetID, scope) })
	if before && !after {
		return true
	}

	targets := targetsOf(v, e)
	_, hasTarget := around(v, e, func(past state.View) bool {
		_, ok := grants.Target(past, state.OrZero(objects.Find(past, e.TargetID)))

		return ok
	})

	return len(targets) == 2 || (len(targets) == 1 && !hasTarget)
}
