package temporal

import (
	"errors"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// callInput has the members of an input, by name.
type callInput map[string]any

// directCall is an ordinary command by which the caller could make a change. A rollback runs it for its checks.
type directCall struct {
	// names are the operations that take the input. The first one that the caller may call is used.
	names []string
	input callInput
}

func newCall(name string, input callInput) *directCall { return &directCall{[]string{name}, input} }

// or adds an operation with the same effect and other permissions.
func (c *directCall) or(name string) *directCall {
	c.names = append(c.names, name)
	return c
}

// authorize makes the decision that precedes the handler. The operation is nil unless the decision allows it.
func (c *directCall) authorize(tx *op.Tx) (_ *op.Operation, in any, d op.Decision) {
	input, f := canon.Parse(canonical(c.input))
	if f != nil {
		return nil, nil, d
	}

	for _, name := range c.names {
		o, known := tx.Catalog.Lookup(name)
		if !known {
			continue
		}

		if in, f = op.Load(o, input); f != nil {
			continue
		}

		if d = *op.Authorize(o, *tx.View(), in); d.Allowed {
			return o, in, d
		}
	}

	return nil, nil, d
}

// run runs the command for the caller, and returns its audit records instead of adding them. After an error, the
// caller must undo the writes.
func (c *directCall) run(tx *op.Tx) ([]op.Record, error) {
	state.Charge(tx, stepWork)
	o, in, d := c.authorize(tx)
	if o == nil {
		return nil, &op.AccessDenied{Fault: d.Fault(op.None), Action: "rollback", Decision: d}
	}

	if err := session.StepUpPermitted(tx.View(), &d); err != nil {
		return nil, err
	}

	// In the context of the rollback, the command would also run what earlier steps have left to AfterHandler.
	own := op.NewTx(tx.Tx, tx.Caller, tx.Trace, 0)
	own.Catalog = tx.Catalog
	own.SetOperation(o.Name)
	own.Basis = tx.Basis
	own.Rehearsal = tx.Rehearsal
	_, err := op.Execute(o, own, in)
	tx.Basis = own.Basis
	tx.Outdated = tx.Outdated || own.Outdated

	return own.Records(), err
}

var errTrial = errors.New("temporal: end of a trial")

// tryAndUndo calls a function, and undoes its writes.
func tryAndUndo(tx *op.Tx, change func() error) (err error) {
	_ = tx.Attempt(func() error {
		err = change()
		return errTrial
	})

	return err
}

// canonical returns the encoding of a value that the store has made.
func canonical(value any) op.JSON { return contentOf(&op.EntityState{Content: value}) }

// membersOf returns the encoded members of a value; none unless it is an object.
func membersOf(value any) map[string]op.JSON {
	var all map[string]op.JSON
	if op.Unmarshal(canonical(value), &all) != nil {
		return nil
	}

	return all
}
