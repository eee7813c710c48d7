package objects

import (
	"bytes"

	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// UndoEdit is op.Entity.Revert for an editor's own updates of an active object, or its upload of a file. It passes the checks
// of the update or the deletion that has the same result. The caller checks the rights, and that there is no later change.
func UndoEdit(tx *op.Tx, id urn.ID, past state.View) error {
	h, ok := Find(tx, id)
	if !ok {
		return op.NotFound()
	}
	c := changeOf(h, change.Undo, change.Update)
	c.reason = op.PlainText([]byte(byRollback))
	was, existed := Find(past, id)
	if !existed || was.Lifecycle != Active {
		c.Effect = change.Delete
		return commit(tx, c)
	}
	if err := tx.View().RequireUnredacted("update", id); err != nil {
		return err
	}
	c.from = current(past, was)
	if bytes.Equal(c.from.comparable(), current(tx, h).comparable()) && was.Deletes == h.Deletes {
		return op.NothingToRevert("the object has this content already")
	}
	h.Deletes = was.Deletes
	return commit(tx, c)
}
