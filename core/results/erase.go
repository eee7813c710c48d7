package results

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// One call of Erase reads at most this many rows and bytes.
const (
	sweepRows  = 2000
	sweepBytes = 4 << 20
)

// Erase removes the outputs for which match is true; it gets them with the quoted IDs of their caller and their entity. Erase examines
// a bounded number of results after a position, and returns the next one; nil at the end. The key of a result stays, so its command
// is not run again. The digest of the input does not, since it would allow guesses to be tested.
func Erase(tx *state.Tx, after []byte, match func(at state.Time, outputs []byte) bool) (next []byte) {
	table := earlyResults
	if key.SpaceID(after) == key.IdempotencyDay.ID {
		table = dailyResults
	}
	var found []*Result
	rows := table.Open(tx, state.Range{Prefix: table.Key(), After: after})
	for n, size := 1, 0; next == nil && rows.Next(); n++ {
		size += len(rows.Raw())
		if d := rows.Row(); d.Part == 0 && !d.Erased {
			outputs, err := d.AllOutputs(tx)
			if err != nil {
				panic(&state.EngineError{Err: err})
			}
			size += int(d.Parts) * maxPart
			if match(d.At, slices.Concat(bytes.Join(outputs, nil), []byte(`"`+d.Caller+`" "`+d.Entity+`"`))) {
				found = append(found, d)
			}
		}
		if n == sweepRows || size >= sweepBytes {
			next = rows.Key()
		}
	}
	rows.Close()
	for _, d := range found {
		for part := range d.Parts {
			k := partKey(d.Key, part+1)
			if table == dailyResults {
				k = slices.Clip(d.dailyKey()).Uint64(part + 1)
			}
			table.Delete(tx, k)
		}
		table.Put(tx, &Result{Key: d.Key, At: d.At, Revision: d.Revision, Erased: true})
	}
	if next == nil && table == earlyResults {
		return Erase(tx, dailyResults.Key(), match)
	}
	return next
}
