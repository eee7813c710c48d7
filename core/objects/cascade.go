package objects

import (
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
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
