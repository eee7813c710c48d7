package blob

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
)

// CheckAgent requires the permission scope file.delete from an agent that deletes a file, and file.update from one that restores it.
// Both are also possible by the ID of the file, with the operations on objects.
func CheckAgent(tx *op.Tx, c *objects.Mutation) error {
	if tx.Caller.Agent == nil {
		return nil
	}
	needed := Update.Operation
	if c.Effect == change.Delete {
		needed = Delete.Operation
	}
	d := op.Ungranted(&tx.Caller, needed)
	if d == nil {
		return nil
	}
	return &op.AccessDenied{Fault: d.Fault(op.None), Action: c.Effect.String(), Target: op.Object(c.After.ID), Decision: *d}
}
