package fsm

import (
	"errors"
	"slices"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// resultLifetime is how long a stored result is returned for repeated calls, in microseconds.
const resultLifetime = state.Time(24 * 60 * 60 * 1_000_000)

// maxPart is the target size of a row. Results with more output are split into several rows,
// since the engine limits the size of a value.
const maxPart = 256 << 10

// storedResult is the result of a command with an idempotency key, or a part of it.
type storedResult struct {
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
	// Entity replaces Outputs if the output can be rebuilt from this id (op.Spec.Rebuild).
	Entity urn.ID `cbor:"9,keyasint,omitempty"`
	// Omitted are the members that were cut from the outputs, in their order.
	Omitted []omission `cbor:"10,keyasint,omitempty"`
	// Caller is set beside stored outputs if content is sealed, so that an erasure finds those that do not name their caller.
	Caller urn.ID `cbor:"21,keyasint,omitempty"`
	// Erased is set if the outputs were removed; see eraseResults.
	Erased bool `cbor:"20,keyasint,omitempty"`
}

func (d *storedResult) key() key.Key {
	if d.Part > 0 {
		return partKey(d.Key, d.Part)
	}
	return state.Key(key.Idempotency, string(d.Key[:]))
}

func partKey(k [32]byte, part uint64) key.Key { return state.Key(key.Idempotency, string(k[:]), part) }

var byTime = &state.Index[storedResult]{
	Space: key.IdempotencyTime,
	Keys: func(d *storedResult, add func(key.Key)) {
		if d.Part > 0 {
			return
		}
		add(state.Key(key.IdempotencyTime, d.At, string(d.Key[:])))
	},
}

// sinceDaily is the feature level from which results are stored in dailyResults.
const sinceDaily = 6

// dailyResults are ordered by the day on which they were stored, so that they can be removed
// without an index. Like results, they are volatile: they are never read as of the past.
var dailyResults = state.NewTable(state.Spec[storedResult]{
	Space: key.IdempotencyDay,
	Key:   (*storedResult).dailyKey,
	Trail: true,
})

func (d *storedResult) dailyKey() key.Key {
	k := state.Key(key.IdempotencyDay, uint64(d.At/resultLifetime), string(d.Key[:]))
	if d.Part > 0 {
		k = k.Uint64(d.Part)
	}
	return k
}

// results are those from before sinceDaily.
var results = state.NewTable(state.Spec[storedResult]{
	Space:   key.Idempotency,
	Key:     (*storedResult).key,
	Trail:   true,
	Indexes: []*state.Index[storedResult]{byTime},
})

// outputs assembles the outputs of a result from its rows.
func (d *storedResult) outputs(v state.View) (outputs [][]byte, err error) {
	outputs = d.Outputs
	for part := range d.Parts {
		rest, ok := d.part(v, part+1)
		if !ok {
			return nil, errors.New("fsm: a part of a stored result is missing")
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
func (d *storedResult) part(v state.View, n uint64) (*storedResult, bool) {
	row := storedResult{Key: d.Key, At: d.At, Part: n}
	if rest, ok := dailyResults.Get(v, row.dailyKey()); ok {
		return rest, true
	}
	return results.Get(v, row.key())
}

// splitOutputs distributes whole outputs over rows.
func (d *storedResult) splitOutputs(outputs [][]byte) []*storedResult {
	rows, size := []*storedResult{d}, 0
	for _, output := range outputs {
		last := rows[len(rows)-1]
		if size += len(output); size > maxPart && len(last.Outputs) > 0 {
			last, size = d.newPart(), len(output)
			rows = append(rows, last)
		}
		last.Outputs = append(last.Outputs, output)
	}
	return rows
}

// splitEncoded encodes the outputs and distributes the bytes over rows.
func (d *storedResult) splitEncoded(outputs [][]byte) []*storedResult {
	encoded := encode(outputs)
	rows := []*storedResult{d}
	for piece := range slices.Chunk(encoded, maxPart) {
		row := d.newPart()
		row.Outputs = [][]byte{piece}
		rows = append(rows, row)
	}
	return rows
}

// newPart returns an additional row for the result.
func (d *storedResult) newPart() *storedResult {
	d.Parts++
	return &storedResult{Key: d.Key, Digest: d.Digest, At: d.At, Revision: d.Revision, Part: d.Parts}
}

// oversized reports whether a row is too large for the engine. Rows with several outputs are
// not.
func oversized(d *storedResult) bool {
	return len(d.Outputs) == 1 && len(d.Outputs[0]) > storage.MaxValue/2 && len(encode(d)) > storage.MaxValue
}

// encode returns the encoding of a value that always has one.
func encode(v any) []byte {
	b, err := state.Marshal(v)
	if err != nil {
		panic(&state.EngineError{Err: err})
	}
	return b
}
