// Package deadline changes records when their time has come. A layer declares a kind with op.NewDeadline, and calls Set in the
// transaction that sets the time. Access must not depend on a deadline, which may run late.
package deadline

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// Key is the time at which a record is due.
type Key struct {
	At   state.Time `cbor:"1,keyasint" json:"at" op:"required" doc:"when the record is due"`
	Kind string     `cbor:"2,keyasint" json:"kind" op:"required,max=64" doc:"the kind of the deadline"`
	ID   string     `cbor:"3,keyasint" json:"id" op:"required,max=512" doc:"the record"`
}

var byTime = state.IndexOn(key.DeadlineTime, func(k *Key) []any { return []any{k.At, k.Kind, k.ID} })

var table = state.NewTable(state.Spec[Key]{
	Space:   key.Deadline,
	Key:     func(k *Key) key.Key { return primary(k.Kind, k.ID) },
	Indexes: []*state.Index[Key]{byTime},
})

func primary(kind, id string) key.Key { return state.Key(key.Deadline, kind, id) }

// Set sets or moves the deadline of a record, or removes it if at is 0. The id is text of at most 512 bytes. Below
// feature.Deadlines, it does nothing.
func Set(tx *op.Tx, kind, id string, at state.Time) {
	switch {
	case !feature.Deadlines.Enabled(tx):
	case at == 0:
		table.Delete(tx.Tx, primary(kind, id))
	default:
		table.Put(tx.Tx, &Key{At: max(at, tx.Time()), Kind: kind, ID: id})
	}
}

// IsSet reports whether a record has a deadline in the shared table.
func IsSet(v state.View, kind, id string) bool { return table.Has(v, primary(kind, id)) }

// Due returns up to MaxRun deadlines that are due at a time, earliest first. If there are none, next is the time of the
// earliest deadline, or 0. The shared table is read from the time from on, which saves passing its deleted keys: no
// deadline is stored with a time before the time of its transaction.
func Due(v state.View, c *op.Catalog, from, now state.Time) (due []Key, next state.Time) {
	full := MaxRun // the length of due at which the current index is left
	add := func(k *Key) bool {
		if k.At > now {
			next = min(cmp.Or(next, k.At), k.At)
			return false
		}
		due = append(due, *k)
		return len(due) < full
	}
	byTime.Open(v, state.Range{Prefix: state.Key(key.DeadlineTime), After: state.Key(key.DeadlineTime, from)}).Each(add)
	for _, d := range c.Deadlines() {
		if d.Index == nil {
			continue
		}
		full = len(due) + MaxRun
		d.Index(v, func(at state.Time, id string) bool {
			// After a failure, the row in the shared table overrides the index.
			return IsSet(v, d.Kind, id) || add(&Key{At: at, Kind: d.Kind, ID: id})
		})
	}
	slices.SortStableFunc(due, func(a, b Key) int { return cmp.Compare(a.At, b.At) })
	return due[:min(len(due), MaxRun)], next
}
