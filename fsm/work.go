package fsm

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm/entry"
)

// itemWork is the price of an operation without the parts that its input or the state can multiply.
const itemWork = 8 * state.RecordWork

// runIfRoom runs a command, unless the earlier ones have used up the work of the entry.
func (m *Machine) runIfRoom(b *state.Batch, c *entry.Command) (entry.Outcome, error) {
	if !b.HasRoom() {
		return postpone(b)
	}
	before := b.Work()
	out, err := m.run(b, c)
	out.Work = b.Work() - before
	return out, err
}

// runCharged runs an item within the budget of its command. The steps after the last item do not count against it, so that the
// items before the reported index fit. The checks of quotas and rate limits among them can end the command at its second budget.
func (e *execution) runCharged(index int) (err error) {
	item := &e.command.Items[index]
	run := func() {
		state.Charge(e.tx, itemWork+len(item.Input)*state.ByteWork)
		err = e.runItem(item)
	}
	if e.machine.isUnbounded(e.command) {
		run()
	} else if !e.tx.WithinBudget(run) {
		return &rejection{fault: tooMuchWork(index), overBudget: true}
	}
	return err
}

// isUnbounded reports whether a command runs to its end at any price, because it cannot be split. Otherwise a principal could add
// state until its access can no longer be revoked, or until a task of the cluster fails for all tenants. Tasks use state.HasRoom.
// Rationed operations revoke nothing.
func (m *Machine) isUnbounded(c *entry.Command) bool {
	if c.Actor == op.System {
		return true
	}
	o, ok := m.catalog.Lookup(c.Items[0].Op)
	return ok && c.Relieves(o) && !o.Rationed && len(c.Items) == 1
}

// tooMuchWork returns the fault for a command whose item at an index does not fit into the budget.
func tooMuchWork(index int) *fault.Fault {
	f := fault.New(fault.LimitExceeded, "the call needs more work than one command may do, and was not applied; include fewer objects or records")
	if index > 0 {
		f = fault.New(fault.LimitExceeded, "the batch needs more work than one command may do, and none of it was applied; send the operations before index %d in one batch, and then the others", index)
	}
	return f.With("max_work", int64(state.Budget))
}
