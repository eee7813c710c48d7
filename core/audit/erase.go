package audit

import (
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// aboutErased reports whether an entry has the key of its digests although its target was erased with a subject.
func (r *row) aboutErased(v state.View, subject urn.ID) bool {
	if len(r.Opening) == 0 {
		return false
	}
	with, _ := state.ErasedWith(v, urn.ID(chain.Text(r.Entry, "target_id")))
	return with == subject && compactable(v, r)
}

// FindErasable reads at most limit entries after a sequence, and returns those for EraseOpenings and the number that holds
// protect. last is the last entry that it read; 0 at the end of the trail.
func FindErasable(v state.View, subject urn.ID, after uint64, limit int) (found []uint64, held, last uint64) {
	holds := activeHolds(v)
	rows := entries.Open(v, state.Range{Prefix: state.Key(key.Audit), After: state.Key(key.Audit, after)})
	defer rows.Close()
	for r := (row{}); rows.Next(); {
		r.read(rows.Raw())
		switch {
		case !r.aboutErased(v, subject):
		case holds.cover(v, &r):
			held++
		default:
			found = append(found, r.Sequence)
		}
		limit--
		if limit <= 0 || len(found) == MaxErasable {
			return found, held, r.Sequence
		}
	}
	return found, held, 0
}

// MaxErasable is the number of entries that one call of EraseOpenings may have.
const MaxErasable = 500

// EraseOpenings compacts the entries that are about the erased entities of a subject, and returns their number. The caller must
// add an audit record.
func EraseOpenings(tx *op.Tx, subject urn.ID, sequences []uint64) (n uint64) {
	holds := activeHolds(tx)
	state.Charge(tx, len(sequences)*state.RecordWork)
	for _, sequence := range sequences {
		if r, ok := entries.Find(tx, sequence); ok && r.aboutErased(tx, subject) && !holds.cover(tx, r) {
			r.compact(tx)
			n++
		}
	}
	return n
}
