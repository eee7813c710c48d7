package fsm

import (
	"errors"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/fsm/entry"
)

// Relief commands pass the budget of writes, so that a revocation always works. The functions in this file keep a caller that has
// overdrawn the budget from storing anything else by them.

var errNoEffect = errors.New("fsm: the operation wrote no row")

// executeWithinOverdraft is execute. For an overdrawn caller, it drops the audit records of a Relief operation that writes no row.
// A command that is left without records is then refused. Rationed operations have a bound of their own.
func executeWithinOverdraft(tx *op.Tx, o *op.Operation, in any, decision *op.Decision) (out any, err error) {
	if !o.Relief || o.Rationed || !growth.IsOverdrawn(tx) {
		return execute(tx, o, in, decision)
	}
	before := tx.KeysWritten()
	err = tx.Attempt(func() (err error) {
		out, err = execute(tx, o, in, decision)
		if err == nil && tx.KeysWritten() == before {
			return errNoEffect
		}
		return err
	})
	if errors.Is(err, errNoEffect) {
		return out, nil
	}
	return out, err
}

// omitsResult reports whether the result of a command is not stored for its idempotency key. Otherwise each revocation of an
// overdrawn caller could store the outputs of 99 operations that change nothing.
func omitsResult(tx *op.Tx, c *entry.Command) bool {
	isOrdinary := func(item entry.Item) bool {
		o, ok := tx.Catalog.Lookup(item.Op)
		return !ok || !o.Relief
	}
	return len(c.Items) > 1 && !slices.ContainsFunc(c.Items, isOrdinary) && growth.IsOverdrawn(tx)
}
