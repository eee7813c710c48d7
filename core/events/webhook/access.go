package webhook

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Manageable reports whether the caller owns the endpoint or its organization, or administers its scope.
func (e *Endpoint) Manageable(v *op.View) bool { return endpoints.Manages(v, e) }

// findOwned returns an endpoint that the caller owns and that is not archived.
func findOwned(tx *op.Tx, action string, id urn.ID) (*Endpoint, error) {
	e, err := endpoints.FindManaged(tx.View(), action, id)
	if err != nil {
		return nil, err
	}
	if e.OwnerID != tx.Caller.ID {
		return nil, endpoints.Denied(action, e.ID, fault.New(fault.PermissionDenied, "only the owner of the webhook can do this; you can pause or archive it"))
	}
	err = e.checkOpen(tx)
	return e, err
}

// forOwner is the Access of an operation whose handler calls findOwned.
func forOwner(action string) op.Access {
	return op.Anyone(action).InHandler(owned.Owner.String(), fault.NotFound, fault.PermissionDenied, fault.PreconditionFailed)
}

func (e *Endpoint) checkOpen(v state.View) error {
	if e.StatusIn(v) == Archived {
		return fault.New(fault.PreconditionFailed, archivedDetail)
	}
	return nil
}

// setURL sets the URL. The caller will receive the events there, so the restrictions of its credential apply to them.
func (e *Endpoint) setURL(tx *op.Tx, action, url string) error {
	if f := mayListEvents(tx.View()).Fault(op.None); f != nil {
		return endpoints.Denied(action, e.ID, f)
	}
	if err := apikey.RefuseLeased(tx, action, op.Target{Entity: Entity, ID: e.ID}); err != nil {
		return err
	}
	e.URL, e.Restrictions, e.OnlyOrg = url, apikey.RestrictionsOf(tx), cmp.Or(tx.View().OrgID(), e.OnlyOrg)
	e.ConfiguredIn = system.CopyID(tx)
	return nil
}

func mayListEvents(v *op.View) *op.Decision {
	return op.Authorize(events.List.Operation, *v, events.List.Example)
}

// OwnerView returns v with the owner as its caller, under the restrictions of the endpoint. It returns false if such a
// caller could not list events, or has left the organization of the endpoint.
func (e *Endpoint) OwnerView(v *op.View) (*op.View, bool) {
	caller, ok := e.Restrictions.Caller(v.Now, e.OwnerID, v.Time)
	owner := *v
	owner.Caller, owner.Trace = caller, op.Trace{OrgID: e.OnlyOrg}
	return &owner, ok && owned.Counts(v, e.OwnerID, e.OrgID) && mayListEvents(&owner).Allowed
}

// Lapse returns why the owner can receive no events at all: CredentialEnded or AccessEnded. It is empty while the owner can.
func (e *Endpoint) Lapse(v *op.View) string {
	if !feature.Departures.Enabled(v.Now) || e.StatusIn(v) == Archived {
		return ""
	}
	switch owner, allowed := e.OwnerView(v); {
	case allowed:
		return ""
	case owner.Caller.ID == "":
		return CredentialEnded
	}
	return AccessEnded
}

// Matches reports whether an event passes the filters. Tests and the creation of the endpoint itself never do.
func (e *Endpoint) Matches(v *op.View, event *events.Event) bool {
	switch {
	case e.Plugin != nil:
		return e.Hook(event) != "" && !causedByPlugins(v.Now, event.Entry, e.ID) && events.InScope(v, event, "")
	case event.Type == "webhook.test", event.Type == "webhook.created" && event.TargetID == e.ID:
		return false
	case len(e.EventTypes) > 0 && !events.MatchType(e.EventTypes, event.Type):
		return false
	case len(e.TargetTypes) > 0 && !slices.Contains(e.TargetTypes, event.TargetType):
		return false
	}
	return events.InScopeWith(v, event, e.ScopeID, e.Effects)
}

// Wants reports whether the owner, which is the caller of the view, has asked for an event that it can see.
func (e *Endpoint) Wants(owner *op.View, event *events.Event) bool {
	return events.Wanted(owner, event, e.ScopeID)
}

// Concerns reports whether a matching event is about the owner, an object of the owner, or a scope that the owner is or
// was a member of. Only such events are stored as suppressed; otherwise each endpoint would store the events of all tenants.
// A custom or inbound event needs an accepted membership.
func (e *Endpoint) Concerns(v state.View, event *events.Event) bool {
	if e.Plugin != nil { // no operation lists its suppressed events
		return false
	}
	if event.ScopeID.IsBranch() && objects.OriginalOf(v, event.TargetID) != "" { // the number of undelivered events would reveal the draft
		return false
	}
	custom := event.Entry.Entity == events.Entity
	joined := func(scope urn.ID) bool {
		return slices.ContainsFunc(tenancy.Held(v, scope, e.OwnerID), func(m *tenancy.Membership) bool { return !custom || m.IsAccepted(v, event.Time) })
	}
	if e.ScopeID != "" || !custom && event.TargetID == e.OwnerID || urn.IsValid(event.ScopeID, urn.PrefixScope, urn.PrefixOrg) && joined(event.ScopeID) {
		return true
	}
	if custom || !urn.IsValid(event.TargetID, urn.PrefixObject) {
		return false
	}
	if h, ok := objects.Find(v, event.TargetID); ok && h.OwnerID == e.OwnerID {
		return true
	}
	for scope := range tenancy.SharedInto(v, event.Shared()) {
		if joined(scope) {
			return true
		}
	}

	return slices.ContainsFunc(grants.Scopes(v, state.OrZero(objects.Find(v, event.Shared()))), joined)
}
