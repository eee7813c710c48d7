package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A connector adds two sources of access, and both grant only the read level. Its principal reads the
// objects in its outgoing scope, and the members of its incoming scope read its imports. That principal
// has no other access. Imports have other readers only by routing (routing.go).

// connectorReasons returns the access of a connector's principal. It counts as a member of the
// connector's organization.
func connectorReasons(v state.View, r op.Request) []op.Reason {
	scope, ok := tenancy.OutgoingOf(v, r.Principal)
	if !ok || r.Target.Entity != op.EntityObject {
		return nil
	}
	h, ok := objects.Find(v, r.Target.ID)
	if !ok || (h.IsFile() && !state.Wired[Wiring](v).SendsFiles(v, scope.ConnectorID())) {
		return nil
	}

	shared := h.Granting(v)
	p, ok := tenancy.Projected(v, scope.ID, shared.ID)
	if !ok {
		return nil
	}

	cut := cmp.Or(outgoingCut(v, scope), ownerCut(v, shared, p, r.Time))
	if cut == "" && h.IsFile() && h.Lifecycle == objects.Tombstoned {
		cut = cutTombstoned
	}

	return addOutgoingReason(nil, cut, shared, p, r.Explain)
}

// OwnerCannotShare reports whether a personal object is in an outgoing scope into which its owner may not share. The connector
// does not send it then. An owner that has not accepted the object does not count, or a leaver could transfer it to a member.
func OwnerCannotShare(v state.View, h *objects.Header, p *tenancy.Projection, at state.Time) bool {
	if h.OrgID != "" || !p.Live() || h.Lifecycle != objects.Active || !feature.OwnerWithdrawals.Enabled(v) {
		return false
	}
	r := op.Request{Principal: h.OwnerID, Target: op.Scope(p.ScopeID), Time: at}
	return !identity.IsActive(v, h.OwnerID) || !h.Accepted(v, at) || highest(scopeReasons(v, r)) < op.Write
}

// ownerCut returns cutOwner for an object whose owner cannot share it, and otherwise "".
func ownerCut(v state.View, h *objects.Header, p *tenancy.Projection, at state.Time) string {
	if OwnerCannotShare(v, h, p, at) {
		return cutOwner
	}
	return ""
}

// outgoingCut returns the reason why an outgoing scope grants nothing, or "".
func outgoingCut(v state.View, scope *tenancy.Header) string {
	org, ok := tenancy.Find(v, scope.ParentID)
	switch {
	case !ok || org.Archived || scope.Archived:
		return cutArchived
	case org.Suspended || scope.Suspended:
		return cutSuspended
	}
	return ""
}

// addOutgoingReason appends the access by a projection into an outgoing scope, whose outgoingCut is cut.
func addOutgoingReason(why []op.Reason, cut string, h *objects.Header, p *tenancy.Projection, explain bool) []op.Reason {
	switch {
	case cut != "":
	case !p.Live():
		cut = cutRevoked
	case h.Lifecycle == objects.Tombstoned:
		cut = cutTombstoned
	}
	return addReadReason(why, op.Reason{Via: op.ViaConnector, ScopeID: p.ScopeID, ProjectionID: p.ID}, cut, explain)
}

// addReadReason appends a reason with the read level. If cut is set, it appends it without a level,
// and only to an explanation.
func addReadReason(why []op.Reason, way op.Reason, cut string, explain bool) []op.Reason {
	way.Cut = cut
	if cut == "" {
		way.Level = op.Read
	} else if !explain {
		return why
	}
	return append(why, way)
}

// importReasons returns the reasons for access to an import. enough is as for objectReasons.
func importReasons(v state.View, r op.Request, h *objects.Header, enough func(why []op.Reason) bool) []op.Reason {
	scope, ok := tenancy.IncomingOf(v, h.OwnerID)
	if !ok {
		return nil
	}

	why := memberReasons(v, r, h, scope)
	if scope.Routing && r.Need > op.Read && asksToRoute(v, &r) {
		grantRouting(why)
	}

	return addRoutedReasons(why, v, r, h, scope, enough)
}

// memberReasons returns the access to an import by the memberships in its incoming scope.
func memberReasons(v state.View, r op.Request, h *objects.Header, scope *tenancy.Header) []op.Reason {
	cut := orgCut(v, h.OrgID, r.Principal, r.Time)
	if cut == "" && h.Lifecycle == objects.Tombstoned {
		cut = cutTombstoned
	}

	subject := tenancy.SubjectOf(v, r.Principal)

	return incomingReasons(v, r, scope, subject.Held(v, scope.ID), cut)
}

// incomingReasons returns the access to imports that memberships in an incoming scope grant, with any role.
// If forAll is set, it is the reason why none of them counts.
func incomingReasons(v state.View, r op.Request, scope *tenancy.Header, held []tenancy.Holding, forAll string) (why []op.Reason) {
	if len(held) == 0 {
		return nil
	}
	s := reachability{view: v, at: r.Time, scopes: map[urn.ID]*tenancy.Header{scope.ID: scope}}
	chain := s.chain(scope.ID)
	for i := range held {
		cut := cmp.Or(endedReason(held[i].Membership, r.Time), forAll)
		if cut == "" {
			cut = s.ineffectiveReason(&held[i], chain)
		}
		if cut == "" && !scope.HoldsLease(v, r.Time, r.Past) {
			cut = cutLease
		}
		why = addReadReason(why, reasonBy(&held[i]), cut, r.Explain)
	}
	return why
}

// importOf describes the target of a request that would change an import or grant access to it. It
// returns nil for all other requests.
func importOf(v state.View, r *op.Request) *op.Imported {
	if !changesObject(r) {
		return nil
	}
	h, ok := objects.Find(v, r.Target.ID)
	if !ok || !h.IsImport() {
		return nil
	}
	return tenancy.DescribeImport(v, h)
}

// addOutgoing adds the only source of a connector's principal.
func (w *objectIterator) addOutgoing() {
	scope, ok := tenancy.OutgoingOf(w.view, w.query.Principal)
	if !ok || w.query.Owned || outgoingCut(w.view, scope) != "" {
		return
	}
	g := w.query
	for _, g.Type = range w.types {
		rows := tenancy.Listed(w.view, scope.ID, g)
		w.add(&source{rows: rows, shared: rows})
	}
}

// addImports adds the sources for the imports that the memberships in an incoming scope can read.
func (w *objectIterator) addImports(scope *tenancy.Header) {
	g, why := w.query, w.importReasons(scope)
	if len(why) == 0 {
		return
	}
	g.Principal, g.OrgID = scope.SourceID, scope.ParentID
	for _, g.Type = range w.types {
		for _, rows := range objects.Owned(w.view, g) {
			w.add(&source{rows: rows, imports: why})
		}
	}
}

// addImportsOfOrgs calls addImports for the incoming scopes of organizations. A cluster has few of
// them, so the cost does not depend on the number of the principal's scopes.
func (w *objectIterator) addImportsOfOrgs(orgs []urn.ID) {
	if len(orgs) == 0 {
		return
	}
	tenancy.IncomingScopes(w.view).Each(func(scope *tenancy.Header) bool {
		if slices.Contains(orgs, scope.ParentID) {
			w.addImports(scope)
		}
		return true
	})
}

// addImportsOfHeld calls addImports for the incoming scopes of memberships, whose rows s has read.
func (w *objectIterator) addImportsOfHeld(s *reachability, held []tenancy.Holding) {
	var added []urn.ID
	for i := range held {
		if scope := s.scopes[held[i].ScopeID]; scope != nil && scope.IsIncoming() && !slices.Contains(added, scope.ID) {
			added = append(added, scope.ID)
			w.addImports(scope)
		}
	}
}
