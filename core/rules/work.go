package rules

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// CheckWithinBudget runs a check of quotas or rate limits after the items of a command, and returns a fault if it needs too much
// work. Neither their rules nor the rows that they count have a limit.
func CheckWithinBudget(tx *op.Tx, check func() *fault.Fault) (f *fault.Fault) {
	if tx.Caller.ID == op.System {
		return check()
	}
	if tx.WithinSecondBudget(func() { f = check() }) {
		return f
	}
	return fault.New(fault.LimitExceeded, "checking the quotas and rate limits of the call needs more work than one command may do; make fewer changes at once, or unbind rules").
		With("max_work", int64(state.Budget))
}

// work returns the price of reading the rule.
func (r *row) work() int {
	units := state.RecordWork + len(r.Body.Other)*state.ByteWork/8 + len(r.Body.Hide)*4*state.StepWork
	units += len(r.Body.predicate()) * state.ByteWork / 8
	for _, c := range r.Body.When {
		units += len(c.AnyOf) * state.StepWork
	}
	return units
}
