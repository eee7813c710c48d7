package fsm

import (
	"errors"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/results"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm/entry"
)

// replay ends a command whose idempotency key has a stored result. It follows authenticate, so that a key that was revoked meanwhile
// cannot read stored results.
func (e *execution) replay() error {
	id := e.command.Idempotency
	if id == nil || !e.machine.seen.MayHave(id.Key) {
		return nil
	}
	d, ok := results.Find(e.tx, id.Key, e.tx.Time())
	switch {
	case !ok:
		return nil
	case d.Erased:
		return refusal(fault.New(fault.Erased, "%s", resultErased))
	case d.Digest != id.Digest:
		return refusal(fault.New(fault.IdempotencyKeyReused, "this Idempotency-Key was used with a different input; use a new key for each call"))
	}
	outputs, err := e.machine.outputs(e.tx, e.command, d)
	if err != nil {
		return err
	}
	if outputs, err = e.withCurrentRights(outputs); err != nil {
		return err
	}
	e.outcome = entry.Outcome{Revision: d.Revision, Outputs: outputs, Replayed: true, Sealed: d.Sealed}
	return errReplayed
}

// withCurrentRights returns the outputs of a result with the content that the caller may see now.
func (e *execution) withCurrentRights(outputs [][]byte) ([][]byte, error) {
	shown := slices.Clone(outputs) // the first call may have them too
	for i, output := range outputs {
		o, known := e.machine.catalog.Lookup(e.command.Items[i].Op)
		if !known {
			continue
		}
		var err error
		e.tx.Caller.AllData = e.tx.Caller.UsesAllDataIn(o, e.command.Items[i].Input)
		shown[i], err = objects.Repeat(e.tx, o, output)
		e.tx.Caller.AllData = false
		if err != nil {
			return nil, &Defect{Operation: o.Name, Cause: err}
		}
	}
	return shown, nil
}

var resultErased = fault.Reason("result-erased", "the call was applied earlier, and its reply has been erased since; it was not applied again")

// outputs returns the outputs of a result. They are stored, or rebuilt from the rows as of its
// revision.
func (m *Machine) outputs(tx *op.Tx, c *entry.Command, d *results.Result) ([][]byte, error) {
	if d.Entity == "" {
		outputs, err := d.AllOutputs(tx)
		if err != nil {
			return nil, err
		}
		return m.restoreOmitted(tx, c, d, outputs), nil
	}
	if outputs, ok := m.fresh[d.Revision]; ok {
		return outputs, nil
	}
	o, ok := m.catalog.Lookup(c.Operation())
	if !ok || o.Rebuild == nil {
		return nil, &Defect{Operation: c.Operation(), Cause: errors.New("its output cannot be rebuilt")}
	}
	v := tx.View()
	v.View, v.At = tx.Past(d.Revision), d.At
	output, err := op.Marshal(o.Rebuild(v, d.Entity))
	if err != nil {
		return nil, &Defect{Operation: o.Name, Cause: err}
	}
	return [][]byte{output}, nil
}

// Happened reports whether a command with the same idempotency key was applied, so that its
// stored result will be returned.
func Happened(v state.View, c *entry.Command, now state.Time) bool {
	if c.Idempotency == nil {
		return false
	}
	_, ok := results.Find(v, c.Idempotency.Key, now)
	return ok
}

// Repeats reports whether a command with the same idempotency key and the same input was applied.
func Repeats(v state.View, id *entry.Idempotency, now state.Time) bool {
	d, ok := results.Find(v, id.Key, now)
	return ok && d.Digest == id.Digest
}

// DigestForAnyInput returns the digest of a stored result, unless that needs the original input to restore its omitted members.
func DigestForAnyInput(v state.View, name [32]byte, now state.Time) (digest [32]byte, ok bool) {
	d, ok := results.Find(v, name, now)
	if !ok || slices.ContainsFunc(d.Omitted, func(o results.Omission) bool { return o.Input != "" }) {
		return digest, false
	}
	return d.Digest, true
}

// storeResult stores the result of a successful command.
func (e *execution) storeResult() error {
	m, c, tx, outputs := e.machine, e.command, e.tx, e.outcome.Outputs
	if c.Idempotency == nil || omitsResult(tx, c) {
		return nil
	}

	o, known := m.catalog.Lookup(c.Operation())
	if known && o.Waiting != nil && string(outputs[0]) == op.NoItems {
		return nil
	}

	m.seen.Add(c.Idempotency.Key, tx.Time())
	d := &results.Result{Key: c.Idempotency.Key, Digest: c.Idempotency.Digest, At: tx.Time(), Revision: e.outcome.Revision, Sealed: c.Idempotency.Sealed}
	if feature.DailyResults.Enabled(tx) && known && o.Rebuild != nil && canRebuild(c, outputs[0]) {
		d.Entity = op.OutputID(outputs[0])
		m.fresh[d.Revision] = outputs
		d.Store(tx.Tx, nil)
		return nil
	}

	if objects.SealingOf(tx).On {
		d.Caller = tx.Caller.ID
	}

	outputs, d.Omitted = m.omitCopies(tx, c, outputs)
	d.Store(tx.Tx, outputs)
	return nil
}

// canRebuild reports whether an output follows from the object alone. A warning from the basis and the audiences of a scope do not.
func canRebuild(c *entry.Command, output []byte) bool {
	return (len(c.Basis) == 0 || canon.Peek(output, "warning") == nil) && canon.Peek(output, "public") == nil
}
