package objects

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// An object is late if the receiving node has chosen its ID, because the data of a later item of the batch contain it.
// Other objects can get higher IDs before the batch is applied. So code that takes the order of IDs for the order of
// creation must also look at the late objects around its position.

// lateRow describes a late object.
type lateRow struct {
	ID urn.ID `cbor:"1,keyasint"`
	// Due is the ID that the object would have got in the order of the log. No object has it.
	Due urn.ID `cbor:"2,keyasint"`
}

// delays are the classes of the milliseconds between ID and Due. A search reads each class only as far back as its
// delay, so a slow command does not make it read the rows of all fast ones. The last one is the limit.
var delays = [...]uint64{16, 256, 4096, 65_536}

var (
	lateSpace = key.Declare(key.Space{ID: 0xE2A1, Layer: "objects", Name: "object_late", Volatile: true})
	lateRows  = state.TableOn(lateSpace, func(r *lateRow) []any { return []any{r.delay(), r.ID} })
)

// delay returns the class of the row; 0 if it has none.
func (r *lateRow) delay() uint64 {
	if state.MomentOf(0, r.ID).Order >= state.MomentOf(0, r.Due).Order {
		return 0
	}

	for _, delay := range delays {
		if millisOf(r.Due)-millisOf(r.ID) < delay {
			return delay
		}
	}

	return 0
}

func millisOf(id urn.ID) uint64 { return state.MomentOf(0, id).Order >> 16 }

// firstIDAt returns the lowest ID with a time in milliseconds.
func firstIDAt(millis uint64) urn.ID { return urn.Make(urn.PrefixObject, millis, 0, [8]byte{}) }

// newObjectID returns the ID for the object of a create.
func newObjectID(tx *op.Tx) (urn.ID, error) {
	row := lateRow{ID: tx.ChosenID, Due: tx.NewID(urn.PrefixObject)}
	if row.ID == "" {
		return row.Due, nil
	}

	if isSerialTaken(tx, row.ID) {
		return "", op.OutdatedID()
	}

	if tx.Rehearsal != nil { // only the clock of the leader decides
		return row.ID, nil
	}

	if row.delay() == 0 {
		return "", op.OutdatedID()
	}

	lateRows.Insert(tx.Tx, &row)

	return row.ID, nil
}

// isSerialTaken reports whether an object has the time and the ordinal of an ID. Queries tell objects apart by these
// alone. The header of a purged object stays, so it counts too.
func isSerialTaken(v state.View, id urn.ID) bool {
	rows := headers.Open(v, state.Range{Prefix: key.New(key.Object).Uint64(state.MomentOf(0, id).Order)})
	defer rows.Close()

	return rows.Next()
}

// isLate reports whether an object is late. v is the newest state.
func isLate(v state.View, id urn.ID) bool {
	return slices.ContainsFunc(delays[:], func(delay uint64) bool { return lateRows.Has(v, lateRows.Key(delay, id)) })
}

// lateAt returns the objects that have an ID up to a position although they were created after it, in the order of
// their creation. v is the newest state.
func lateAt(v state.View, position urn.ID) (found []*lateRow) {
	if _, inUse := state.First(lateRows.Under(v)); !inUse {
		return nil
	}

	at := millisOf(position)
	for _, delay := range delays {
		for row := range lateRows.After(v, firstIDAt(at-min(at, delay)), delay) {
			if row.ID > position {
				break
			}

			if row.Due > position {
				found = append(found, row)
			}
		}
	}

	slices.SortFunc(found, func(a, b *lateRow) int { return cmp.Compare(a.Due, b.Due) })

	return found
}

// lowestFrom returns the lowest ID among a position and the objects that were created after it. v is the newest state.
func lowestFrom(v state.View, position urn.ID) urn.ID {
	lowest := position
	for _, row := range lateAt(v, position) {
		lowest = min(lowest, row.ID)
	}

	return lowest
}

// aboveCreatedBefore returns an upper bound for the IDs of the objects that were created before a time.
func aboveCreatedBefore(t state.Time) urn.ID {
	const ahead = 1000 // IDs can be slightly ahead of the clock when many objects are created at once

	return firstIDAt(max(t, 0).Millis() + ahead)
}
