package tenancy

import (
	"iter"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Routing is the sharing of imports within the organization that receives them. The access decision gives the right to
// share one; this file limits the scopes and the level, and has the condition under which the shares count.

// The audit actions for changes of Header.Routing.
const (
	ActionRoutingAllowed = "connector_routing_allowed"
	ActionRoutingEnded   = "connector_routing_ended"
)

// SetRouting records whether the terms of a connector let the admins of its incoming scope share imports.
func SetRouting(tx *op.Tx, incoming urn.ID, allowed bool) {
	h, ok := Find(tx, incoming)
	if !ok || h.Routing == allowed {
		return
	}

	action := ActionRoutingEnded
	if allowed {
		action = ActionRoutingAllowed
	}

	before := *h
	h.Routing = allowed
	h.change(tx, action, before)
}

// Routes reports whether the shares of the imports of an incoming scope count at a time. Leases have no history, so
// past must be set for an earlier revision.
func (h *Header) Routes(v state.View, at state.Time, past bool) bool {
	return h.Routing && h.Shares() && h.HoldsLease(v, at, past)
}

// RoutesImportsOf is Routes for the incoming scope of a connector. id is the connector or its principal.
func RoutesImportsOf(v state.View, id urn.ID, at state.Time, past bool) bool {
	incoming, ok := IncomingOf(v, id)

	return ok && incoming.Routes(v, at, past)
}

// byRouted lists the active shares of the imports of each connector.
var byRouted = state.IndexOn(key.ProjectionRouted, func(p *Projection) []any {
	return state.If(p.ConnectorID != "" && p.Live(), p.ConnectorID, p.ScopeID, p.ObjectID)
})

// HasRouted reports whether an import of a connector is shared into a scope. The share may not count at present.
func HasRouted(v state.View, connector, scope urn.ID) bool {
	_, ok := state.First(byRouted.Under(v, connector, scope))

	return ok
}

// RoutedScopes returns the scopes for which HasRouted is true. It costs one seek for each.
func RoutedScopes(v state.View, connector urn.ID) iter.Seq[urn.ID] {
	return func(yield func(urn.ID) bool) {
		r := state.Range{Prefix: state.Key(key.ProjectionRouted, connector)}
		for {
			p, ok := state.First(byRouted.Scan(v, r))
			if !ok || !yield(p.ScopeID) {
				return
			}

			_, r.After = key.Prefix(state.Key(key.ProjectionRouted, connector, p.ScopeID))
		}
	}
}

// ReroutedScopes returns the scopes whose members can have gained or lost imports by an audit entry about a scope.
func ReroutedScopes(v state.View, scope urn.ID, action string) iter.Seq[urn.ID] {
	none := func(func(urn.ID) bool) {}

	h, ok := Find(v, scope)
	switch {
	case !ok || !h.IsIncoming() || action == "scope_modify":
		return none
	case !h.Routing && action != ActionRoutingEnded:
		return none
	}

	return RoutedScopes(v, h.ConnectorID())
}

// WasShared reports whether an object has a share, which may have ended.
func WasShared(v state.View, object urn.ID) bool {
	rows := Shares(v, object)
	defer rows.Close()

	return rows.Next()
}

// isDormant reports whether the projection shares an import, and gives no access because of its connector.
func (p *Projection) isDormant(v *op.View) bool {
	return p.ConnectorID != "" && !RoutesImportsOf(v, p.ConnectorID, v.At, v.Past())
}

// administersImport reports whether an object is an import, and the caller has the level admin on its incoming scope.
// Such a caller lists and ends its shares, regardless of the terms and the lease.
func administersImport(v *op.View, action string, object urn.ID) (allowed bool) {
	h, ok := objects.Find(v.Now, object)
	if !ok || !h.IsImport() || h.IsFile() || !feature.Routing.Enabled(v.Now) {
		return false
	}

	state.ChargeIfVisible(v.Now, func() bool {
		incoming, ok := IncomingOf(v.Now, h.OwnerID)
		allowed = ok && v.Decide(action, op.Admin, op.Scope(incoming.ID)).Allowed

		return allowed
	})

	return allowed
}

var (
	routedOnward = fault.Reason("import-routed-onward", "the object is a copy from a partner, so it cannot be "+
		"sent on through a connector; ask the partner to send the original there")
	routedInPublic = fault.Reason("import-routed-in-public", "the object is a copy from a partner, so it cannot "+
		"be public; share it into a scope without public access")
	routedOutOfPlace = fault.Reason("import-routed-out-of-place", "the object is a copy from a partner, so it "+
		"cannot be shared into an environment or with a plugin; share it into an ordinary scope of its organization")
	routedForWriting = fault.Reason("import-routed-for-writing", "the object is a read-only copy from a partner; "+
		"share it with the level read")
)

// checkRouted returns an error if an object is an import that the caller cannot share into a scope at a level.
// checkSameOrg completes it.
func checkRouted(tx *op.Tx, scope *Header, object *objects.Header, level op.Level) error {
	if !object.IsImport() {
		return nil
	}

	if err := tx.RequireLevel("read", op.Read, op.Object(object.ID)); err != nil {
		return err
	}

	switch {
	case scope.ConnectorID() != "":
		return DescribeImport(tx, object).Fault(routedOnward)
	case scope.Readers != "":
		return DescribeImport(tx, object).Fault(routedInPublic)
	case !scope.AcceptsImports():
		return DescribeImport(tx, object).Fault(routedOutOfPlace)
	case level > op.Read:
		f := DescribeImport(tx, object).Fault(routedForWriting)
		return f.At(fault.Item{Pointer: "/level", Code: string(f.Code), Detail: f.Detail})
	}

	return nil
}

// AcceptsImports reports whether the scope is of a kind into which imports can be shared.
func (h *Header) AcceptsImports() bool {
	return (h.Kind == KindPlain || h.Kind == KindOrg) && h.ConnectorID() == ""
}

// DescribeImport returns the partner and the original of an import, for a refusal.
func DescribeImport(v state.View, h *objects.Header) *op.Imported {
	return &op.Imported{
		Partner:     state.OrZero(identity.Find(v, h.OwnerID)).DisplayName,
		ConnectorID: h.ConnectorID(),
		OriginID:    h.Origin.ObjectID,
	}
}
