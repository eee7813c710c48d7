package tenancy

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// InFrozenOrg reports whether a scope or an object belongs to an organization that is frozen and not revoked.
func InFrozenOrg(v state.View, place op.Target) bool {
	id := place.ID
	if !urn.IsValid(id, urn.PrefixOrg) {
		id = OrgOfTarget(v, place)
	}

	if id == "" {
		return false
	}

	org, ok := headers.Peek(v, state.Key(key.Scope, id))
	return ok && org.ID == id && org.Frozen && !org.Archived
}

// blocksChanges reports whether a handler has to refuse a change because the scope itself is frozen. The freeze of an
// organization is left to the stage of the pipeline.
func (h *Header) blocksChanges(v state.View) bool {
	return h.Frozen && (h.Kind != KindOrg || !op.LeavesFreezeToStage(v))
}

var (
	_ = op.Declare(Ops, op.Freezing{Entity: op.EntityScope, Allows: restrictsScope})
	_ = op.Declare(Ops, op.Freezing{Entity: EntityMembership, Place: scopeOfMembership, Allows: restrictsMembership})
	_ = op.Declare(Ops, op.Freezing{Entity: EntityProjection, Allows: restrictsShare})
)

// scopeOfMembership saves the search for the member's newest row, which would add to the work of commands.
func scopeOfMembership(v state.View, id urn.ID) op.Target {
	return op.Scope(state.OrZero(FindMembership(v, id)).ScopeID)
}

// restrictsScope reports whether a change archives or freezes a scope, narrows its public access, or changes only the
// state of an organization.
func restrictsScope(_ *op.Tx, before, after *op.EntityState) bool {
	if before == nil || after.Ended {
		return after.Ended
	}

	was := before.Content.(scopeContent)
	is := after.Content.(scopeContent)
	if urn.IsValid(after.ScopeID, urn.PrefixOrg) {
		if was.Frozen != is.Frozen {
			return true // the settings change while it is not frozen
		}

		was.Status = is.Status
	}

	if is.Frozen && !before.Ended {
		was.Status = is.Status
		was.Frozen = true
	}

	was.Public = is.Public // a rollback never widens it
	return was == is
}

// restrictsMembership reports whether a change ends or suspends a membership.
func restrictsMembership(_ *op.Tx, before, after *op.EntityState) bool {
	if before == nil || after.Ended {
		return after.Ended
	}

	was := before.Content.(Terms)
	is := after.Content.(Terms)
	return !before.Ended && is.Status == StatusSuspended && is.Role == was.Role
}

// restrictsShare reports whether a change ends a share or lowers its level.
func restrictsShare(_ *op.Tx, before, after *op.EntityState) bool {
	is, _ := after.Content.(projectionContent) // a probe has none for a share that would end
	if is.Status != StatusActive {
		return true
	}

	return before != nil && !before.Ended && is.Level < before.Content.(projectionContent).Level
}
