package fsm

import (
	"errors"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage/key"
)

// replayed returns the outcome of an earlier command with the same key.
func (m *Machine) replayed(b *state.Batch, tx *op.Tx, c *entry.Command) (entry.Outcome, bool, error) {
	if c.Idempotency == nil || !m.seen.mayHave(c.Idempotency.Key) {
		return entry.Outcome{}, false, nil
	}
	d, ok := findResult(tx, c.Idempotency, tx.Time())
	if !ok {
		return entry.Outcome{}, false, nil
	}
	if d.Erased {
		out, err := entry.Reject(b.Head().Revision, fault.New(fault.Erased, "%s", resultErased))
		return out, true, err
	}
	if d.Digest != c.Idempotency.Digest {
		out, err := entry.Reject(b.Head().Revision, fault.New(fault.IdempotencyKeyReused, "this Idempotency-Key was used with a different input; use a new key for each call"))
		return out, true, err
	}
	outputs, err := m.outputs(tx, c, d)
	if defect := (*Defect)(nil); errors.As(err, &defect) {
		out, err := m.rejectDefect(b, c, defect.Cause)
		return out, true, err
	}
	return entry.Outcome{Revision: d.Revision, Outputs: outputs, Replayed: true, Sealed: d.Sealed}, true, err
}

// outputs returns the outputs of a result. They are stored, or rebuilt from the rows as of its
// revision.
func (m *Machine) outputs(tx *op.Tx, c *entry.Command, d *storedResult) ([][]byte, error) {
	if d.Entity == "" {
		outputs, err := d.outputs(tx)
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

// findResult returns the stored result for an idempotency key, if it has not expired.
func findResult(v state.View, id *entry.Idempotency, now state.Time) (*storedResult, bool) {
	for _, day := range []state.Time{now, now - resultLifetime} {
		row := storedResult{Key: id.Key, At: day}
		if d, ok := dailyResults.Get(v, row.dailyKey()); ok && now < d.At+resultLifetime {
			return d, true
		}
	}
	d, ok := results.Get(v, state.Key(key.Idempotency, string(id.Key[:])))
	return d, ok && now < d.At+resultLifetime
}

// Happened reports whether a command with the same idempotency key was applied, so that its
// stored result will be returned.
func Happened(v state.View, c *entry.Command, now state.Time) bool {
	if c.Idempotency == nil {
		return false
	}
	_, ok := findResult(v, c.Idempotency, now)
	return ok
}

// Repeats reports whether a command with the same idempotency key and the same input was applied.
func Repeats(v state.View, id *entry.Idempotency, now state.Time) bool {
	d, ok := findResult(v, id, now)
	return ok && d.Digest == id.Digest
}

// storeResult stores the result of a successful command.
func (m *Machine) storeResult(otx *op.Tx, c *entry.Command, out *entry.Outcome) {
	if c.Idempotency == nil || omitsResult(otx, c) {
		return
	}
	tx := otx.Tx
	o, known := m.catalog.Lookup(c.Operation())
	if known && o.Waiting != nil && string(out.Outputs[0]) == op.NoItems {
		return
	}
	m.seen.add(c.Idempotency.Key, tx.Time())
	first := &storedResult{
		Key: c.Idempotency.Key, Digest: c.Idempotency.Digest, At: tx.Time(),
		Revision: out.Revision, Sealed: c.Idempotency.Sealed,
	}
	put := results.Put
	if tx.Head().Format >= sinceDaily {
		put = dailyResults.Insert
		// A warning from the basis cannot be rebuilt.
		if known && o.Rebuild != nil && (len(c.Basis) == 0 || canon.Peek(out.Outputs[0], "warning") == nil) {
			first.Entity = op.OutputID(out.Outputs[0])
			m.fresh[out.Revision] = out.Outputs
			put(tx, first)
			return
		}
	}
	if objects.SealingOf(tx).On {
		first.Caller = otx.Caller.ID
	}
	var outputs [][]byte
	outputs, first.Omitted = m.omitCopies(otx, c, out.Outputs)
	rows := first.splitOutputs(outputs)
	if slices.ContainsFunc(rows, oversized) {
		first.Outputs, first.Parts = nil, 0
		rows = first.splitEncoded(outputs)
	}
	for _, row := range rows[1:] {
		put(tx, row)
	}
	put(tx, first)
}

// removeExpiredResults removes expired results, a few more than an entry with n commands can
// add.
func (m *Machine) removeExpiredResults(b *state.Batch, n int) {
	m.removeExpiredDays(b, n)
	m.removeExpiredByTime(b, n)
}

// removeExpiredDays removes the results of days whose results have all expired. The last such day
// and the last removed key are cached only to save the scan.
func (m *Machine) removeExpiredDays(b *state.Batch, n int) {
	now := b.Head().Time
	kept := now/resultLifetime - 1
	if m.removed >= kept {
		return
	}
	tx := b.Begin(now, nil)
	rows := dailyResults.Open(tx, state.Range{Prefix: state.Key(key.IdempotencyDay), After: m.removedTo})
	m.removed = kept
	var expired []key.Key
	for found := 0; rows.Next(); {
		k := rows.Key()
		_, parts := key.Decode(k)
		day, _ := parts.Uint64(), parts.String()
		if state.Time(day) >= kept {
			break
		}
		if parts.End() == nil { // the first row of a result
			found++
		}
		if found > 2*n {
			m.removed = 0
			break
		}
		expired = append(expired, k)
	}
	rows.Close()
	for _, k := range expired {
		dailyResults.PutWithoutHistory(tx, k, nil)
		m.removedTo = k
	}
	tx.Keep()
}

// removeExpiredByTime removes expired results from before sinceDaily. The time of the oldest one
// is cached only to save the scan; a machine that has just started scans and removes the same
// rows.
func (m *Machine) removeExpiredByTime(b *state.Batch, n int) {
	now := b.Head().Time
	if m.oldest+resultLifetime > now {
		return
	}
	tx := b.Begin(now, nil)
	m.oldest = now
	rows := byTime.Open(tx, state.Range{Prefix: state.Key(key.IdempotencyTime)})
	var expired []key.Key
	for rows.Next() {
		d := rows.Row()
		if d.At+resultLifetime > now || len(expired) >= 2*n {
			m.oldest = d.At
			break
		}
		expired = append(expired, d.key())
		for part := range d.Parts {
			expired = append(expired, partKey(d.Key, part+1))
		}
	}
	rows.Close()
	for _, k := range expired {
		results.Delete(tx, k)
	}
	tx.Keep()
}
