package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The state of a scope consists of three flags. A plain scope can be frozen or archived; only a
// rollback restores an archived one. An organization can also be suspended, independently of
// being frozen, and cannot be restored once it is revoked. All operations and rollbacks use
// these functions to change the flags.

var orgNotActive = fault.Reason("the organization is %s, so nothing can be added to it or given in it", "the organization is %s, so it accepts no new members, records or grants")

// CheckWritable returns an error if no members, child scopes or shares can be added to the scope. It includes the
// freeze of an organization at every level, for code that decides what to leave out.
func (h *Header) CheckWritable() *fault.Fault {
	switch {
	case h.Kind == KindOrg && !h.Shares():
		return fault.New(fault.OrgNotActive, orgNotActive, h.Status()).With("status", h.Status())
	case h.Frozen || h.Archived:
		return frozenError(h.Status())
	}
	return nil
}

// CheckAllWritable returns the first error of CheckWritable for scopes and organizations. It ignores unknown IDs.
func CheckAllWritable(v state.View, ids ...urn.ID) *fault.Fault {
	for _, id := range ids {
		if h, ok := Find(v, id); ok && h.CheckWritable() != nil {
			return h.CheckWritable()
		}
	}
	return nil
}

// CheckOpen is CheckWritable for a handler, which leaves the freeze of an organization to the stage of the pipeline.
func (h *Header) CheckOpen(v state.View) *fault.Fault {
	if h.Frozen && h.Shares() && !h.blocksChanges(v) {
		return nil
	}

	return h.CheckWritable()
}

// CheckOpenWithOrg is CheckAllOpen for a scope and its organization.
func CheckOpenWithOrg(v state.View, scope urn.ID) *fault.Fault {
	org, _ := OrgOf(v, scope)
	return CheckAllOpen(v, scope, org)
}

// CheckAllOpen returns the first error of CheckOpen for scopes and organizations. It ignores empty and unknown IDs.
func CheckAllOpen(v state.View, ids ...urn.ID) *fault.Fault {
	for _, id := range ids {
		if h, ok := Find(v, id); ok && h.CheckOpen(v) != nil {
			return h.CheckOpen(v)
		}
	}
	return nil
}

// checkEditable returns an error if the name and other attributes of the scope cannot be changed.
// A suspended organization can be edited.
func (h *Header) checkEditable(v state.View) *fault.Fault {
	switch {
	case h.Archived:
		return h.endedError()
	case h.blocksChanges(v):
		return frozenError(StatusFrozen)
	}
	return nil
}

// endedError returns the error for changing an archived scope or a revoked organization.
func (h *Header) endedError() *fault.Fault {
	if h.Kind == KindOrg {
		return fault.New(fault.AlreadyTerminal, "the organization is revoked, which cannot be undone").With("status", StatusRevoked)
	}
	return frozenError(h.Status())
}

func frozenError(status string) *fault.Fault {
	return fault.New(fault.ScopeFrozen, "the scope is %s, so this cannot be changed in it", status).With("status", status)
}

// Freeze makes a scope read-only.
func (h *Header) Freeze(tx *op.Tx) *fault.Fault {
	switch {
	case h.Archived:
		return h.endedError()
	case h.Frozen:
		return frozenError(StatusFrozen)
	}
	return h.setFlag(tx, func() { h.Frozen = true })
}

// Unfreeze makes a frozen scope active again.
func (h *Header) Unfreeze(tx *op.Tx) *fault.Fault {
	switch {
	case h.Archived:
		return h.endedError()
	case !h.Frozen:
		return fault.New(fault.InvalidTransition, "the scope is not frozen").With("status", h.Status())
	}
	return h.setFlag(tx, func() { h.Frozen = false })
}

// Suspend makes all memberships and shares of an organization ineffective until it is
// reinstated.
func (h *Header) Suspend(tx *op.Tx) *fault.Fault {
	switch {
	case h.Archived:
		return h.endedError()
	case h.Suspended:
		return fault.New(fault.AlreadyTerminal, "the organization is already suspended").With("status", StatusSuspended)
	}
	return h.setFlag(tx, func() { h.Suspended = true })
}

// Reinstate ends the suspension of an organization.
func (h *Header) Reinstate(tx *op.Tx) *fault.Fault {
	if h.Archived || !h.Suspended {
		return fault.New(fault.InvalidTransition, "only a suspended organization can be reinstated").With("status", h.Status())
	}
	return h.setFlag(tx, func() { h.Suspended = false })
}

// setFlag changes a flag if the version matches the caller's precondition.
func (h *Header) setFlag(tx *op.Tx, flag func()) *fault.Fault {
	if f := tx.CheckVersion(h.Version, 0); f != nil {
		return f
	}
	before := *h
	flag()
	h.change(tx, "lifecycle_change", before)
	return nil
}

// Archive ends a scope in any state.
func (h *Header) Archive(tx *op.Tx) *fault.Fault {
	if h.Archived {
		return h.endedError()
	}
	if f := h.checkOrdinary(); f != nil {
		return f
	}
	if f := tx.CheckVersion(h.Version, 0); f != nil {
		return f
	}
	before := *h
	h.close(tx)
	tx.Record(op.Record{
		Action: "scope_dissolve", Entity: op.EntityScope, TargetID: h.ID, ScopeID: h.ID, Before: &before, After: h,
		Metadata: endCounts(tx, h.ID),
	})
	return nil
}

// close marks a scope as archived. For an organization it stores the time and the actor, which
// also apply to its memberships. Public access ends for good, so that no rollback brings it back.
func (h *Header) close(tx *op.Tx) {
	h.Archived = true
	h.Readers, h.Sharers = "", ""
	if h.Kind == KindOrg {
		h.EndedAt, h.EndedBy = tx.Time(), tx.Caller.ID
	}
	h.put(tx)
}
