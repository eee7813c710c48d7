package objects

import (
	"bytes"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// byRollback is the reason recorded in versions and tombstones that a rollback creates.
const byRollback = "rollback"

// revert implements op.Entity. Old data becomes a new version; an object that did not exist
// at the target revision is deleted; a deleted object is restored. If owner is false, the current
// owner and home remain.
func revert(tx *op.Tx, id urn.ID, past state.View, owner bool) error {
	h, ok := Find(tx, id)
	if !ok {
		return op.NotFound()
	}
	if h.ErasedAt != 0 {
		return CheckErased(tx, id)
	}
	was, existed := Find(past, id)
	if !existed {
		if h.Lifecycle == Tombstoned {
			return op.NothingToRevert("the object is deleted already")
		}
		return UndoCreation(tx, id, past)
	}
	if was.Version != h.Version || owner && (was.OwnerID != h.OwnerID || was.HomeID != h.HomeID) {
		if err := tx.View().RequireUnredacted("rollback", id); err != nil {
			return err
		}
	}
	from := current(past, was)
	if !owner || h.IsFile() {
		kept := *was
		kept.OwnerID, kept.HomeID = h.OwnerID, h.HomeID
		was = &kept
	}
	changed := !bytes.Equal(from.comparable(), current(tx, h).comparable()) || was.Deletes != h.Deletes
	if !changed && was.OwnerID == h.OwnerID && was.Lifecycle == h.Lifecycle && was.HomeID == h.HomeID {
		return op.NothingToRevert("the object has this content already")
	}
	effects := effectsOfReturn(h, was, changed)
	c := changeOf(h, change.Rollback, effects.Main())
	c.also, c.reason = effects, op.PlainText([]byte(byRollback))
	if h.HomeID == "" && was.HomeID != "" { // a promotion counts as a create, so its rollback passes the guards of a deletion
		c.also |= change.Delete
	}
	if effects&change.Update != 0 {
		c.from, h.Deletes = from, was.Deletes
	}
	if err := c.returnTo(tx, was); err != nil {
		return err
	}
	if changed && was.OrgID != h.OrgID {
		return c.checkAsAdopted(tx)
	}
	return nil
}

// effectsOfReturn returns the effects of giving an object an earlier state. changed reports whether that has other data.
func effectsOfReturn(h, was *Header, changed bool) (all change.Effect) {
	switch {
	case h.Lifecycle == Active && was.Lifecycle == Tombstoned:
		all |= change.Delete
	case h.Lifecycle == Tombstoned && was.Lifecycle == Active:
		all |= change.Restore | change.Update // it writes a version
	}
	if changed {
		all |= change.Update
	}
	switch {
	case h.HomeID != "" && was.HomeID == "":
		all |= change.Enter
	case h.HomeID != was.HomeID || h.OwnerID != was.OwnerID:
		all |= change.Transfer
	}
	return all
}

// returnTo commits the change of a rollback, with the home and the owner of an earlier header.
func (c *Mutation) returnTo(tx *op.Tx, was *Header) error {
	h := c.After
	if was.HomeID != h.HomeID {
		for _, moving := range state.Wired[Wiring](tx).Moving {
			if err := moving(tx, h, was); err != nil {
				return err
			}
		}
		h.HomeID = was.HomeID
		h.offerTo(tx, was.OwnerID, "")
	}
	if err := h.mayReturn(tx, was); err != nil {
		return err
	}
	if was.OwnerID == h.OwnerID {
		return commit(tx, c)
	}
	h.offerTo(tx, was.OwnerID, consent.Reoffered(tx, was.OwnerID, h.OrgID))
	if err := commit(tx, c); err != nil {
		return err
	}
	return tx.RunCallbacks(Transfer.Operation, TransferInput{ID: h.ID, OwnerID: h.OwnerID})
}

var inactiveOwner = fault.Reason("the owner that the object would have again is not active", "the previous owner of the object is not active")

// mayReturn checks that the object can return to an earlier state: the earlier owner must
// be active, and only the current owner can return the object to another principal.
func (h *Header) mayReturn(tx *op.Tx, was *Header) error {
	moves := was.OwnerID != h.OwnerID
	if moves {
		if err := tx.RequireLevel("rollback", op.Own, op.Object(h.ID)); err != nil {
			return err
		}
		if f := identity.CheckPluginManager(tx.View(), was.OwnerID, fault.New(fault.PreconditionFailed, "%s", inactiveOwner)); f != nil {
			return f
		}
	}
	returns := h.Lifecycle == Tombstoned && was.Lifecycle == Active
	if (moves || returns) && h.HomeID == "" && !h.IsFile() && !identity.IsActive(tx, was.OwnerID) {
		return fault.New(fault.PreconditionFailed, "%s", inactiveOwner)
	}
	return nil
}
