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
	if r.Err != nil {
		return nil, r.Err
	}

	c.Basis = e.tx.Basis
	if err == nil && r.Succeeded != nil {
		r.Succeeded(e.tx, e.outcome.Outputs)
	}

	rejected, ok := errors.AsType[*rejection](err)
	if !ok {
		return nil, err
	}

	if rejected.fault != r.Refusal && !rejected.overBudget {
		return nil, nil // the log rejects the command
	}

	if Happened(r.View, c, r.View.Time) {
		c.Basis = nil
		return nil, nil
	}

	return rejected.fault, nil
}
