package events

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The type of an event names the command, and its effect the result for the object. The effect is derived
// from the action of the audit entry and, where that leaves it open, from the history of the object. So the entries of
// earlier releases have one too.

// The effects of the events about objects.
const (
	Created = "created"
	Updated = "updated"
	Deleted = "deleted"
)

var allEffects = []string{Created, Updated, Deleted}

// factRollbackFrom is in the audit entries of rollbacks. An entry of object.restore has only their action.
const factRollbackFrom = "from_sequence"

// EffectOf returns the effect of an event on its object; empty for an event about another record.
func EffectOf(v *op.View, e *Event) string {
	if e.Entry.Entity == flow.EntityStage {
		return effectOfMove(v, e)
	}

	if e.Entry.Entity != op.EntityObject {
		return ""
	}

	if isRollback(e) {
		return effectOfRollback(v, e)
	}

	switch e.Entry.Action {
	case "create", "rollback", objects.ActionPromote:
		return Created
	case "update":
		return Updated
	case "delete", objects.ActionPurge:
		return Deleted
	}

	return effectOfMove(v, e)
}

// isRollback reports whether an event is a step of a rollback that has changed an object.
func isRollback(e *Event) bool {
	return e.Entry.Entity == op.EntityObject && e.Entry.Action == "rollback" && e.Fact(factRollbackFrom) != ""
}

// presence is where the readers of an object find it. The values are ordered by the number of such places.
type presence int

const (
	missing presence = iota
	tombstoned
	onlyInHome
	live
)

// presenceAround returns the presence of an event's object before and after its revision, which a batch shares.
func presenceAround(v *op.View, e *Event) (before, after presence) {
	at := func(revision uint64) (p presence) {
		v.AtRevision(revision, func(past state.View) {
			switch h, ok := objects.Find(past, e.TargetID); {
			case !ok:
				p = missing
			case h.Lifecycle != objects.Active:
				p = tombstoned
			case h.HomeID != "":
				p = onlyInHome
			default:
				p = live
			}
		})

		return p
	}

	return at(e.Revision - 1), at(e.Revision)
}

func effectOfRollback(v *op.View, e *Event) string {
	before, after := presenceAround(v, e)

	switch {
	case after <= tombstoned, after < before:
		return Deleted
	case after > before:
		return Created
	}

	return Updated
}

// effectOfMove returns the effect of a new owner, organization or stage. A deleted object can get these too, and must
// not return to a copy by that.
func effectOfMove(v *op.View, e *Event) string {
	if before, after := presenceAround(v, e); before == tombstoned && after == tombstoned {
		return Deleted
	}

	return Updated
}

// hasEffect reports whether an event has one of the effects. Without effects, all events match.
func hasEffect(v *op.View, e *Event, effects []string) bool {
	return len(effects) == 0 || slices.Contains(effects, EffectOf(v, e))
}

// endsLiveObject reports whether an event is a rollback that has deleted a live object, or undone its promotion.
func endsLiveObject(v *op.View, e *Event) bool {
	if !isRollback(e) {
		return false
	}

	before, after := presenceAround(v, e)

	return before == live && after != live
}

// InScopeWith is InScope for a subscriber that selects effects, if it has any. Such a subscriber gets no events about
// shares, so a rollback that ends an object also matches the scopes that had the object until then.
func InScopeWith(v *op.View, e *Event, scope urn.ID, effects []string) bool {
	if InScope(v, e, scope) {
		return hasEffect(v, e, effects)
	}

	if !slices.Contains(effects, Deleted) || !endsLiveObject(v, e) {
		return false
	}

	earlier := *e
	earlier.ScopeID = ""
	earlier.Revision--

	return InScope(v, &earlier, scope)
}

const onlyOfObjects = "selects only events about objects, but another event type is selected too; " +
	"use object.*, and subscribe to the other types separately"

// canHaveEffects reports whether each pattern matches some events with an effect. Commands call it, so it must not
// depend on the list of types.
func canHaveEffects(patterns []string) bool {
	return !slices.ContainsFunc(patterns, func(pattern string) bool {
		return pattern != wildcard && !strings.HasPrefix(pattern, op.EntityObject+".")
	})
}

// CheckEffects returns a fault if the effects of a subscriber would drop all events of one of its types.
func CheckEffects(effects, eventTypes []string) *fault.Fault {
	if len(effects) == 0 || canHaveEffects(eventTypes) {
		return nil
	}

	return Invalid("effects", onlyOfObjects)
}

func (f *Filter) effects() []string { return splitList(f.Effect) }

func (f *Filter) validateEffects() *fault.Fault {
	if f.Effect == "" {
		return nil
	}

	effects := f.effects()
	isUnknown := func(effect string) bool { return !slices.Contains(allEffects, effect) }
	if len(effects) == 0 || slices.ContainsFunc(effects, isUnknown) {
		return invalidParameter("effect", "must be created, updated or deleted, or several of them with commas")
	}

	if !canHaveEffects(f.patterns()) {
		return invalidParameter("effect", onlyOfObjects)
	}

	return nil
}
