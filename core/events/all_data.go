package events

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A caller that lists objects with all_data sees no events about other owners' objects. A stream with all_data names
// the objects that have changed, and no more: the caller reads them by a list, which the audit trail records.

// checkAllData returns a fault if a stream has all_data, and a filter that a call with all_data cannot have.
func (in *StreamInput) checkAllData() *fault.Fault {
	if in.AllData && (in.ScopeID != "" || in.Through != "" || in.ActorID != "") {
		return invalidParameter(op.AllData, "cannot be combined with scope_id, through or actor_id; omit them")
	}

	return nil
}

// showAllData returns an event that the caller does not see otherwise, without its actor and its details.
func (in *StreamInput) showAllData(v *op.View, e *Event) (Event, bool) {
	if in.AccessChanges && changesReachedOrgs(v, e) {
		return accessNotice(v, e), true
	}

	isSelected := e.Entry.Entity == op.EntityObject && in.Matches(e) && hasEffect(v, e, in.effects())
	if !isSelected || !reachedByAllData(v, e) {
		return Event{}, false
	}

	return Event{
		ID: e.ID, Type: e.Type, Effect: EffectOf(v, e), Time: e.Time, Sequence: e.Sequence, Revision: e.Revision,
		TargetType: e.TargetType, TargetID: e.TargetID, Data: new(op.JSON("{}")),
	}, true
}

// reachedByAllData reports whether a call with all_data reaches the object of an event, or did at its time. The latter
// covers an object that has since been purged or has left the organization of the call.
func reachedByAllData(v *op.View, e *Event) bool {
	all := *v
	all.Caller.AllData = true

	now := all.Decide("read", op.Read, e.target())

	return now.Allowed || (now.DeniedBy == "" && readBeforeOrAfter(&all, e))
}

// changesReachedOrgs reports whether an event has revoked an organization, or has undone that.
func changesReachedOrgs(v *op.View, e *Event) bool {
	if e.Entry.Entity != op.EntityScope || !urn.IsValid(e.TargetID, urn.PrefixOrg) || !countsInOrg(v, e) {
		return false
	}

	before, after := around(v, e, func(past state.View) bool {
		return state.OrZero(tenancy.Find(past, e.TargetID)).Archived
	})

	return before != after
}
