package keys

import (
	"cmp"
	"encoding/hex"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// Discard marks the data key of a wrapped key that a command deletes or overwrites. Old tables, logs and
// backups still contain the wrapped key, so the next rotation replaces the data key.
func Discard(tx *op.Tx, w Wrapped) {
	id, _ := w.Split()
	if id == "" || !feature.DataKeyReplacement.Enabled(tx) {
		return
	}
	k, ok := Find(tx, id)
	if !ok || k.Marked || k.Slot == SharedSlot() { // texts under the shared key are in historic rows
		return
	}
	e := Load(tx)
	if !e.InUse(k.Epoch) {
		return
	}
	k.Marked = true
	dataKeys.Put(tx.Tx, k)
	e.Marked, e.MarkedSince = e.Marked+1, cmp.Or(e.MarkedSince, tx.Time())
	e.put(tx)
}

// Held is a wrapped key in a row.
type Held struct {
	Row     key.Key
	Wrapped Wrapped
	// Bindings returns the bindings of which one opens the key.
	Bindings func() []string
}

// holder is a table whose rows contain wrapped keys.
type holder struct {
	space   uint16
	scan    func(v state.View, yield func(Held) bool) bool
	replace func(tx *op.Tx, row key.Key, from, to Wrapped) bool
}

// Hold declares that the rows of a table contain a wrapped key. A rotation deletes a data key when no
// declared row needs it, so every such table must be declared. Its commands must store only the results
// of Envelope.Accept and copies from current rows, and pass each key that they remove to Discard.
func Hold[R any](set *op.Set, t *state.Table[R], field func(*R) *Wrapped, bindings func(state.View, *R) []string) *state.Table[R] {
	if !t.Space().Volatile {
		panic("keys: the history of " + t.Space().Name + " would keep wrapped keys")
	}
	op.Declare(set, holder{
		space: t.Space().ID,
		scan: func(v state.View, yield func(Held) bool) bool {
			rows := t.Open(v, state.Range{Prefix: t.Key()})
			defer rows.Close()
			for rows.Next() {
				row := rows.Row()
				if !yield(Held{Row: rows.Key(), Wrapped: *field(row), Bindings: func() []string { return bindings(v, row) }}) {
					return false
				}
			}
			return true
		},
		replace: func(tx *op.Tx, k key.Key, from, to Wrapped) bool {
			row, ok := t.Get(tx, k)
			if !ok || *field(row) != from {
				return false
			}
			*field(row) = to
			t.Put(tx.Tx, row)
			return true
		},
	})
	return t
}

// holderOf returns the table of a key space, if Hold has declared it.
func holderOf(v state.View, space uint16) (holder, bool) {
	for h := range op.Declared[holder](v) {
		if h.space == space {
			return h, true
		}
	}
	return holder{}, false
}

// IsHeld reports whether Hold has declared the table of a key space. It is for tests.
func IsHeld(v state.View, space key.Space) bool {
	_, ok := holderOf(v, space.ID)
	return ok
}

// AllHeld returns the wrapped keys of all declared tables. It reads them completely, so commands must not call it.
func AllHeld(v state.View) iter.Seq[Held] {
	return func(yield func(Held) bool) {
		for _, h := range slices.SortedFunc(op.Declared[holder](v), func(a, b holder) int { return cmp.Compare(a.space, b.space) }) {
			if !h.scan(v, yield) {
				return
			}
		}
	}
}

// MarkedOf returns the marked data keys of an epoch. Commands must not call it.
func MarkedOf(v state.View, epoch uint64) iter.Seq[*DataKey] {
	return state.Where(byEpoch.Under(v, epoch), func(k *DataKey) bool { return k.Marked })
}

// Replacement is the key of a row under a new data key.
type Replacement struct {
	Row  string   `json:"row" op:"required,max=512" doc:"the key of the row, in hexadecimal"`
	From Wrapped  `json:"from" op:"required,max=256" doc:"the wrapped key that the row has"`
	To   Envelope `json:"to" op:"required" doc:"the same key under a new data key"`
}

// ReplaceInput is one step of replacing marked data keys.
type ReplaceInput struct {
	Epoch uint64        `json:"epoch" op:"required,min=1" doc:"the current epoch"`
	Close []string      `json:"close,omitempty" op:"max=500" doc:"marked data keys of the previous epoch that accept no more writes"`
	Keys  []Replacement `json:"keys,omitempty" op:"max=500" doc:"keys that closed data keys wrap"`
	// Delete needs one state in which the data keys were closed and no row needed them. No later state has
	// such a row: Accept rejects the keys, and there is nothing to copy.
	Delete []string `json:"delete,omitempty" op:"max=500" doc:"closed data keys that no row needs"`
}

// Replace runs after the activation of an epoch. A data key is added only under the current epoch, so a
// command that was prepared earlier cannot bring a deleted one back.
var Replace = op.NewCommand(Steps, op.Spec[ReplaceInput, op.Nothing]{
	Name:    "replace",
	Since:   feature.DataKeyReplacement,
	Summary: "Close marked data keys, wrap their remaining keys under new ones, or delete them.",
	Access:  op.Internal("update"),
	Faults:  []fault.Code{fault.PreconditionFailed, fault.DependencyUnavailable},
	Example: ReplaceInput{Epoch: 2, Close: []string{"01890a5d0c1e4000a000000000000000"}},
	Undo:    noUndo,
}, func(tx *op.Tx, in ReplaceInput) (op.Nothing, error) {
	if e := Load(tx); in.Epoch != e.Current.Number || e.Previous.Number == 0 {
		return op.Nothing{}, changed()
	}
	state.Charge(tx, (len(in.Keys)+len(in.Close)+len(in.Delete))*state.RecordWork)
	for _, r := range in.Keys {
		if err := r.apply(tx); err != nil {
			return op.Nothing{}, err
		}
	}
	e, r := Load(tx), RotationOf(tx)
	for _, id := range in.Close {
		if k, ok := Find(tx, id); ok && k.Marked && k.Epoch == e.Previous.Number {
			k.Closed = true
			dataKeys.Put(tx.Tx, k)
		}
	}
	for _, id := range in.Delete {
		if k, ok := Find(tx, id); ok && k.Closed && k.Epoch == e.Previous.Number {
			dataKeys.Delete(tx.Tx, dataKeys.Key(id))
			e.DataKeys, e.Remaining, e.Marked = e.DataKeys-1, e.Remaining-1, max(e.Marked, 1)-1
			r.Replaced, r.Rewrite = r.Replaced+1, true
		}
	}
	if e.Marked == 0 {
		e.MarkedSince = 0
	}
	r.put(tx)
	e.settle(tx)
	return op.Nothing{}, nil
})

func (r Replacement) apply(tx *op.Tx) error {
	row, err := hex.DecodeString(r.Row)
	table, known := holderOf(tx, key.SpaceID(row))
	id, _ := r.From.Split()
	old, stored := Find(tx, id)
	if err != nil || !known || !stored || !old.Closed {
		return changed()
	}
	to, err := r.To.Accept(tx, old.Slot.Owner)
	if err == nil && !table.replace(tx, row, r.From, to) {
		Discard(tx, to) // the key was deleted meanwhile, and this entry contains it
	}
	return err
}
