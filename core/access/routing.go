package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// With the term routing, the admins of an incoming scope share its imports into other scopes. Such a share is an
// ordinary one with the level read, but it counts only while routingCut is empty. No row changes when that ends.

// routingCut returns the reason why the shares of the imports of an incoming scope grant nothing, or "".
func routingCut(v state.View, incoming *tenancy.Header, at state.Time, past bool) string {
	switch {
	case incoming.Routes(v, at, past):
		return ""
	case incoming.Archived:
		return cutArchived
	case incoming.Suspended:
		return cutSuspended
	case !incoming.Routing:
		return cutRouting
	}

	return cutLease
}

// addRoutedReasons appends the access to an import by its shares. enough is as for objectReasons.
func addRoutedReasons(
	why []op.Reason, v state.View, r op.Request, h *objects.Header, incoming *tenancy.Header,
	enough func(why []op.Reason) bool,
) []op.Reason {
	if (!incoming.Routing && !r.Explain) || !tenancy.WasShared(v, h.ID) {
		return why
	}

	cut := cmp.Or(routingCut(v, incoming, r.Time, r.Past), orgCut(v, h.OrgID, r.Principal, r.Time))
	if cut != "" && !r.Explain {
		return why
	}

	withShares := func(held []tenancy.Holding) []op.Reason {
		var routed []op.Reason
		s := reachableScopes(v, r.Time, r.Explain, held)
		state.Charge(v, len(s.reached)*state.RecordWork)
		for i := range s.reached {
			if p, ok := tenancy.Projected(v, s.reached[i].scope, h.ID); ok {
				routed = s.reached[i].addReasons(routed, h, p, r.Explain)
			}
		}

		return slices.Concat(why, applyCut(routed, cut, r.Explain))
	}

	subject := tenancy.SubjectOf(v, r.Principal)

	return reasonsByShares(v, &subject, tenancy.SharedInto(v, h.ID), withShares, enough)
}

// isRouted reports whether a reason for access to an import is one of its shares.
func isRouted(way op.Reason) bool { return way.ProjectionID != "" }

// routes reports whether the shares of the imports of a connector's principal count for the query.
func (w *reader) routes(owner urn.ID) bool {
	return remember(&w.routing, owner, func() bool {
		return tenancy.RoutesImportsOf(w.view, owner, w.query.Time, w.query.Past)
	})
}

// asksToRoute reports whether a request is the one of scope.project about its object, and that object is an import.
func asksToRoute(v state.View, r *op.Request) bool {
	if r.Action != "projection" || r.Target.Entity != op.EntityObject {
		return false
	}

	h, ok := objects.Find(v, r.Target.ID)

	return ok && h.IsImport() && !h.IsFile() && feature.Routing.Enabled(v)
}

// grantRouting gives the level admin to the admins and owners among the members of an incoming scope. It is only for a
// request that asksToRoute, so the rules, freezes and limits of agents apply as to any other share.
func grantRouting(members []op.Reason) {
	for i := range members {
		if way := &members[i]; way.Level == op.Read && tenancy.Role(way.Role).OnScope() >= op.Admin {
			way.Level = op.Admin
		}
	}
}

var (
	routingNotAllowed = fault.Reason("import-routing-not-allowed", "the object is a copy from a partner, and the "+
		"terms of its connector do not allow sharing it; the partner can allow that with "+
		"weir connector set-terms --routing")
	routingNeedsAdmin = fault.Reason("import-routing-needs-admin", "the object is a copy from a partner, which "+
		"only the admins and owners of its connector's incoming scope can share; ask one of them")
)

// refuseRouting sets the cause of a denied request that asksToRoute.
func refuseRouting(v state.View, d *op.Decision) {
	about := d.Imported
	if d.DeniedBy != "" || d.Offered { // the usual faults name these
		d.Imported = nil
		return
	}

	reason := routingNotAllowed
	if incoming, ok := tenancy.IncomingOf(v, about.ConnectorID); ok && incoming.Routing {
		reason = routingNeedsAdmin
	}

	d.Refusal = about.Fault(reason)
}

// ReachesScope reports whether a principal has a membership by which it reads the shares of a scope, before any rule.
func ReachesScope(v state.View, principal, scope urn.ID, at state.Time) bool {
	subject := tenancy.SubjectOf(v, principal)
	held, _ := subject.Reaching(v, slices.Values([]urn.ID{scope}), nil)

	return reachableScopes(v, at, false, held).find(scope) != nil
}
