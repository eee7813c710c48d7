// Package results stores the results of commands under their idempotency keys. The state machine writes and replays them.
package results

import (
	"errors"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// lifetime is how long a stored result is returned for repeated calls.
const lifetime = state.Day

// maxPart is the target size of a row. Results with more output are split into several rows,
// since the engine limits the size of a value.
const maxPart = 256 << 10

// Result is the result of a command with an idempotency key, or a part of it.
type Result struct {
	Key      [32]byte   `cbor:"1,keyasint"`
	Digest   [32]byte   `cbor:"2,keyasint"`
	At       state.Time `cbor:"3,keyasint"`
	Revision uint64     `cbor:"4,keyasint"`
	Outputs  [][]byte   `cbor:"5,keyasint"`
	Sealed   []byte     `cbor:"6,keyasint,omitempty"`
	// Parts is the number of additional rows with the rest of Outputs; Part is the number of
	// such a row, starting at 1. If the first row has parts but no Outputs, the parts contain
	// pieces of the encoded list, because one output is too large for a row.
	Parts uint64 `cbor:"7,keyasint,omitempty"`
	Part  uint64 `cbor:"8,keyasint,omitempty"`
	// Entity replaces Outputs if the output can be rebuilt from this id (op.WithRebuild).
	Entity urn.ID `cbor:"9,keyasint,omitempty"`
	// Omitted are the members that were cut from the outputs, in their order.
	Omitted []Omission `cbor:"10,keyasint,omitempty"`
	// Caller is set beside stored outputs if content is sealed, so that an erasure finds those that do not name their caller.
	Caller urn.ID `cbor:"21,keyasint,omitempty"`
	// Erased is set if the outputs were removed; see Erase.
	Erased bool `cbor:"20,keyasint,omitempty"`
}

// Omission is a member of an output that a stored result does not contain, because the input or a row has its value.
type Omission struct {
	// Output is the number of the output, and At the position of the member in its stored form.
	Output int    `cbor:"1,keyasint,omitempty"`
	At     int    `cbor:"2,keyasint"`
	Name   string `cbor:"3,keyasint"`
	// Input is the path of the value in the input, which a repeat sends again. If it is empty, the entity ID has the value.
	Input string `cbor:"4,keyasint,omitempty"`
	ID    urn.ID `cbor:"5,keyasint,omitempty"`
}

func (d *Result) key() key.Key {
	if d.Part > 0 {
		return partKey(d.Key, d.Part)
	}
	return state.Key(key.Idempotency, string(d.Key[:]))
}

func partKey(k [32]byte, part uint64) key.Key { return state.Key(key.Idempotency, string(k[:]), part) }

var byTime = &state.Index[Result]{
	Space: key.IdempotencyTime,
	Keys: func(d *Result, add func(key.Key)) {
		if d.Part > 0 {
			return
		}
		add(state.Key(key.IdempotencyTime, d.At, string(d.Key[:])))
	},
}

// dailyResults are ordered by the day on which they were stored, so that they can be removed
// without an index. Like earlyResults, they are volatile: they are never read as of the past.
var dailyResults = state.NewTable(state.Spec[Result]{
	Space: key.IdempotencyDay,
	Key:   (*Result).dailyKey,
	Trail: true,
})

func (d *Result) dailyKey() key.Key {
	k := state.Key(key.IdempotencyDay, uint64(d.At/lifetime), string(d.Key[:]))
	if d.Part > 0 {
		k = k.Uint64(d.Part)
	}
	return k
}

// earlyResults has the results from before feature.DailyResults.
var earlyResults = state.NewTable(state.Spec[Result]{
	Space:   key.Idempotency,
	Key:     (*Result).key,
	Trail:   true,
	Indexes: []*state.Index[Result]{byTime},
})

// Find returns the result for an idempotency key, if it has not expired.
func Find(v state.View, k [32]byte, now state.Time) (*Result, bool) {
	for _, day := range []state.Time{now, now - lifetime} {
		row := Result{Key: k, At: day}
		if d, ok := dailyResults.Get(v, row.dailyKey()); ok && now < d.At+lifetime {
			return d, true
		}
	}
	d, ok := earlyResults.Get(v, state.Key(key.Idempotency, string(k[:])))
	return d, ok && now < d.At+lifetime
}

// Store stores a new result with its outputs, in several rows if necessary.
func (d *Result) Store(tx *state.Tx, outputs [][]byte) {
	put := earlyResults.Put
	if feature.DailyResults.Enabled(tx) {
		put = dailyResults.Insert
	}
	rows := d.splitOutputs(outputs)
	if slices.ContainsFunc(rows, oversized) {
		d.Outputs, d.Parts = nil, 0
		rows = d.splitEncoded(outputs)
	}
	for _, row := range rows[1:] {
		put(tx, row)
	}
	put(tx, d)
}

// AllOutputs assembles the outputs of a result from its rows.
func (d *Result) AllOutputs(v state.View) (outputs [][]byte, err error) {
	outputs = d.Outputs
	for part := range d.Parts {
		rest, ok := d.part(v, part+1)
		if !ok {
			return nil, errors.New("results: a part of a stored result is missing")
		}
		outputs = append(outputs, rest.Outputs...)
	}
	if d.Parts == 0 || len(d.Outputs) > 0 {
		return outputs, nil
	}
	encoded := slices.Concat(outputs...)
	outputs = nil
	err = state.Unmarshal(encoded, &outputs)
	return outputs, err
}

// part returns an additional row of a result, which is in the same table.
func (d *Result) part(v state.View, n uint64) (*Result, bool) {
	row := Result{Key: d.Key, At: d.At, Part: n}
	if rest, ok := dailyResults.Get(v, row.dailyKey()); ok {
		return rest, true
	}
	return earlyResults.Get(v, row.key())
}

// splitOutputs distributes whole outputs over rows.
func (d *Result) splitOutputs(outputs [][]byte) []*Result {
	rows, size := []*Result{d}, 0
	for _, output := range outputs {
		last := rows[len(rows)-1]
		size += len(output)
		if size > maxPart && len(last.Outputs) > 0 {
			last, size = d.newPart(), len(output)
			rows = append(rows, last)
		}
		last.Outputs = append(last.Outputs, output)
	}
	return rows
}

// splitEncoded encodes the outputs and distributes the bytes over rows.
func (d *Result) splitEncoded(outputs [][]byte) []*Result {
	encoded := state.MustMarshal(outputs)
	rows := []*Result{d}
	for piece := range slices.Chunk(encoded, maxPart) {
		row := d.newPart()
		row.Outputs = [][]byte{piece}
		rows = append(rows, row)
	}
	return rows
}

// newPart returns an additional row for the result.
func (d *Result) newPart() *Result {
	d.Parts++
	return &Result{Key: d.Key, Digest: d.Digest, At: d.At, Revision: d.Revision, Part: d.Parts}
}

// oversized reports whether a row is too large for the engine. Rows with several outputs are
// not.
func oversized(d *Result) bool {
	return len(d.Outputs) == 1 && len(d.Outputs[0]) > storage.MaxValue/2 && len(state.MustMarshal(d)) > storage.MaxValue
}
