package objects

import (
	"cmp"

	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// DeleteByCascade deletes an active object whose reference has lost its target. It cannot be refused.
func (h *Header) DeleteByCascade(tx *op.Tx) {
	c := changeOf(h, change.Cascade, change.Delete)
	c.reason = op.PlainText([]byte(change.Cascade.String()))
	mustCommit(tx, c)
}

// UndoCascade restores an object that DeleteByCascade has deleted. The caller checks the rights, and records the change.
func (h *Header) UndoCascade(tx *op.Tx) error {
	c := changeOf(h, change.Cascade, change.Restore)
	c.from, c.reason = current(tx, h), op.PlainText([]byte(byRollback))
	return commit(tx, c)
}

// Deleter returns the principal for which a deleted object was deleted; empty for an active one.
func Deleter(v state.View, object urn.ID) urn.ID {
	t := state.OrZero(openTombstone(v, object))

	return cmp.Or(t.OnBehalfOf, t.TombstonedBy)
}
