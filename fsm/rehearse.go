package fsm

import (
	"errors"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm/entry"
)

// Rehearse runs a command in a batch that is never committed, and sets its basis. It returns the fault of the command if
// an answer refused it, or if it exceeds its budget of work. Any other rejection is left to the log, with the answers up to that point; a repeated call needs none.
func Rehearse(b *state.Batch, c *entry.Command, r *op.Rehearsal) (_ *fault.Fault, err error) {
	defer state.Guard(&err)
	defer func() {
		if p := recover(); p != nil {
			err = &Defect{Operation: c.Operation(), Cause: panicError(p)}
		}
	}()
	c.Basis = nil
	e := &execution{machine: &Machine{catalog: r.View.Catalog}, batch: b, command: c}
	e.begin(r.View.Time, nil)
	if e.authenticate() != nil {
		return nil, nil // the log rejects the command
	}
	e.tx.Rehearsal = r
	err = e.runItems()
	f := faultOf(err)
	rejected, _ := errors.AsType[*rejection](err)
	refuses := f != nil && (f == r.Refusal || rejected != nil && rejected.overBudget)
	switch {
	case r.Err != nil:
		return nil, r.Err
	case refuses && Happened(r.View, c, r.View.Time):
		return nil, nil
	}
	c.Basis = e.tx.Basis
	switch {
	case refuses:
		return f, nil
	case f != nil:
		return nil, nil
	}
	return nil, err
}
