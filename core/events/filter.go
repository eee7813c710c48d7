package events

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// maxTypes is the maximum number of types in a filter.
const maxTypes = 20

// Filter selects events. Empty fields are ignored.
type Filter struct {
	Type       string     `json:"type,omitempty" op:"query,max=2048,completes=event_type" doc:"only these types: up to 20, separated by commas; object.* matches all events of objects"`
	Effect     string     `json:"effect,omitempty" op:"query,max=64,schema=4" doc:"only events about objects with these effects, separated by commas: created, updated or deleted; includes rollbacks, restores and merges"`
	TargetID   urn.ID     `json:"target_id,omitempty" op:"query,max=512" doc:"only events about this record"`
	TargetType string     `json:"target_type,omitempty" op:"query,compared=object_type,max=128" doc:"only targets of this type"`
	ScopeID    urn.ID     `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"only events about this scope, its records, and the objects that were shared into it or granted to it at the time; without the scopes below it"`
	ActorID    urn.ID     `json:"actor_id,omitempty" op:"query,max=128" doc:"only changes by this principal"`
	Since      state.Time `json:"since,omitzero" op:"query" doc:"only from this time on"`
	Until      state.Time `json:"until,omitzero" op:"query" doc:"only up to this time"`
	Through    string     `json:"through,omitempty" op:"query,max=8192,schema=3" doc:"only events about the objects whose reference with inherit named one of these objects at the time, while you can read that one; up to 200 IDs, with commas between them"`
}

func (f *Filter) patterns() []string { return splitList(f.Type) }

func splitList(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
}

// Validate returns a fault for a filter that no event can match.
func (f *Filter) Validate() *fault.Fault {
	patterns := f.patterns()
	switch {
	case len(patterns) > maxTypes:
		return invalidParameter("type", "must list at most 20 types; use a wildcard, such as object.*")
	case f.Type != "" && len(patterns) == 0, slices.ContainsFunc(patterns, func(p string) bool { return !CheckType(p) }):
		return invalidParameter("type", "contains an unknown event type; use a type from event.types, in lower case, or a wildcard such as object.*")
	case f.Until != 0 && f.Until < f.Since:
		return invalidParameter("until", "must not be before since")
	case f.Through != "" && f.ScopeID != "":
		return invalidParameter("through", "selects the objects by itself; omit scope_id")
	}

	if invalid := f.validateEffects(); invalid != nil {
		return invalid
	}

	_, invalid := objects.ParseThrough(f.Through)

	return invalid
}

func invalidParameter(name, detail string) *fault.Fault {
	f := Invalid(name, detail)
	f.Items[0].Pointer, f.Items[0].Parameter = "", name
	return f
}

// Invalid returns the fault for a member of an input.
func Invalid(member, detail string) *fault.Fault {
	return fault.InvalidAs("/"+member, string(fault.ValidationFailed), detail)
}

// Matches reports whether an event matches the filter, apart from its scope and its effect; see InScopeWith.
func (f *Filter) Matches(e *Event) bool {
	return (f.TargetID == "" || f.TargetID == e.TargetID) && (f.TargetType == "" || f.TargetType == e.TargetType) &&
		(f.ActorID == "" || f.ActorID == e.ActorID) && f.Since <= e.Time && (f.Until == 0 || e.Time <= f.Until) &&
		MatchType(f.patterns(), e.Type)
}

// Selects reports whether an event matches the filter and the caller may see it.
func (f *Filter) Selects(v *op.View, e *Event) bool {
	return f.Matches(e) && f.contains(v, e) && Visible(v, e) && Wanted(v, e, f.ScopeID) && !omitted(v, e) &&
		!f.omitsInherited(v, e)
}

// contains reports whether an event has an effect of the filter, and is in its scope or belongs to one of its targets.
func (f *Filter) contains(v *op.View, e *Event) bool {
	if f.Through != "" {
		return f.readsThrough(v, e) && hasEffect(v, e, f.effects())
	}

	if f.ScopeID == "" && f.TargetID != "" {
		return hasEffect(v, e, f.effects())
	}

	return InScopeWith(v, e, f.ScopeID, f.effects())
}

// InScope reports whether the target of an event is a scope, belongs to it, or was shared into it or granted to it at
// the revision of the event. If the view has a caller, only the shares and grants count that the caller may see. An
// empty scope matches all events but those about objects in environments, which only their home matches.
func InScope(v *op.View, e *Event, scope urn.ID) (shared bool) {
	switch {
	case e.ScopeID == scope:
		return true
	case inEnvironment(v, e):
		return false
	case scope == "":
		return true
	case e.Entry.Entity != op.EntityObject:
		return false
	case e.OrgID == scope:
		return true
	case importedInto(v, e, scope):
		return true
	case e.Number == 0 && grantedTo(v, e, scope) && seesGrant(v, e, scope):
		return true
	}

	object := e.Shared()
	if e.Number > 0 && e.TargetType == objects.FileType { // the receipt of a connector names no parent
		object = state.OrZero(objects.Find(v.Now, e.TargetID)).ParentID
	}

	p, ok := tenancy.Projected(v.Now, scope, object)
	if !ok || v.Caller.ID != "" && !v.Caller.Holds(op.ReadAudit) && !seesProjection(v, p) {
		return false
	}
	if p.Version == 1 && p.ProjectedAt != e.Time && p.ConnectorID == "" {
		return p.ProjectedAt < e.Time
	}
	v.AtRevision(e.Revision, func(past state.View) {
		p, ok = tenancy.Projected(past, scope, object)
		shared = ok && p.Live() && (p.ConnectorID == "" || tenancy.RoutesImportsOf(past, p.ConnectorID, e.Time, true))
	})
	return shared
}

// inEnvironment reports whether an event is about an object that was in an environment after it.
func inEnvironment(v *op.View, e *Event) bool {
	switch e.Entry.Entity {
	case op.EntityObject:
		return e.ScopeID != "" && e.Entry.Action != objects.ActionPromote
	case Entity:
		return objects.HasHome(v.Now, e.TargetID)
	case flow.EntityStage:
		return tenancy.IsEnvironment(v.Now, e.ScopeID)
	}
	return false
}

// importedInto reports whether the target of an event is an import, and a scope is the incoming scope of its connector.
func importedInto(v *op.View, e *Event, scope urn.ID) bool {
	s, isScope := tenancy.Find(v.Now, scope)
	if !isScope || s.SourceID == "" {
		return false
	}
	h, ok := objects.Find(v.Now, e.TargetID)
	return ok && h.OwnerID == s.SourceID
}
