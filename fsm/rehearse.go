package fsm

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm/entry"
)

// Rehearse runs a command in a batch that is never committed, and sets its basis. It returns the fault of the command if
// an answer refused it, or if it exceeds its budget of work. Any other rejection is left to the log, with the answers up to that point; a repeated call needs none.
func Rehearse(b *state.Batch, c *entry.Command, r *op.Rehearsal) (refusal *fault.Fault, err error) {
	defer state.Guard(&err)
	defer func() {
		if p := recover(); p != nil {
			err = &Defect{Operation: c.Operation(), Cause: panicError(p)}
		}
	}()
	m := &Machine{catalog: r.View.Catalog, sight: r.View.Authorizer}
	tx := b.Begin(r.View.Time, nil)
	c.Basis = nil
	caller, f := m.caller(tx, c, m.claim(c))
	if f != nil {
		return nil, nil
	}
	otx := m.newTx(tx, c, caller)
	otx.Rehearsal = r
	_, rejected, err := m.runItems(otx, c)
	switch {
	case r.Err != nil:
		return nil, r.Err
	case rejected == nil || rejected.fault != r.Refusal && !rejected.overBudget:
	case Happened(r.View, c, r.View.Time):
		return nil, nil
	default:
		refusal = rejected.fault
	}
	c.Basis = otx.Basis
	return refusal, err
}
