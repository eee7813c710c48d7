package state

import "github.com/weir-store/weir/storage/key"

// Change is the change of one row by a transaction. Index keys are not reported. It is valid only
// during the call of the function that receives it.
type Change struct {
	Space key.Space
	Key   key.Key
	// Raw is the encoded row; nil if it was removed.
	Raw []byte

	table *table
	batch *Batch
	first *undoEntry
}

// New reports whether the row did not exist before the transaction.
func (c *Change) New() bool {
	if c.first.had {
		return !c.first.slot.live
	}
	return !c.batch.loadBase(c.Key).live
}

// IsContent reports whether the table of the row has Spec.Content.
func (c *Change) IsContent() bool { return c.table.content }

// Verify runs Spec.Verify of the row's table, if it has one.
func (c *Change) Verify(tx *Tx) error {
	if c.table.verify == nil {
		return nil
	}
	return c.table.verify(tx, c)
}

// Row decodes the row as the type of its table.
func (c *Change) Row() (any, error) {
	_, row, err := ownerOf(c.Space, c.Key, c.Raw)
	return row, err
}

// Changed calls fn once for each row that the transaction wrote or removed, until fn returns an
// error. It omits tables whose rows may be deleted: volatile, derived and trail tables. It also omits
// the rows that Table.Erase removed.
func (tx *Tx) Changed(fn func(c *Change) error) error {
	c := Change{batch: tx.batch}
	for i := range tx.undo {
		u := &tx.undo[i]
		t := firstTables[key.SpaceID(u.key)]
		if t == nil || !t.kept() || !u.first {
			continue
		}
		c.Space, c.Key, c.Raw, c.table, c.first = t.Space(), append(c.Key[:0], u.key...), nil, t, u
		if s := tx.batch.overlay.slots[u.key]; s.live {
			c.Raw = s.value
		} else if s.dropHistory && c.Space.Erases {
			continue
		}
		if err := fn(&c); err != nil {
			return err
		}
	}
	return nil
}

// Update is one write to a table with Spec.Watched. Both rows are pointers to the type of the table; Before points to none for a new row.
type Update struct{ Before, After any }

// TakeUpdates returns the writes to watched tables since its last call, in order. Unlike Changed, it decodes nothing.
func (tx *Tx) TakeUpdates() (updates []Update) {
	updates, tx.updates = tx.updates, nil
	return updates
}
