package state

import "github.com/weir-store/weir/storage/key"

// Buffer holds rows of a table in memory, so that a row that changes many times is decoded and written once. Until Flush
// it only reads, so a query can use it to try out a command. The table must be volatile and have no indexes.
type Buffer[R any] struct {
	table *Table[R]
	view  View
	rows  map[string]*buffered[R]
	dirty []*buffered[R]
}

type buffered[R any] struct {
	key key.Key
	row *R // nil if there is none
	// absent is set if the row is known not to be stored.
	absent, dirty bool
}

// NewBuffer returns an empty buffer of a table on top of a view.
func NewBuffer[R any](t *Table[R], v View) *Buffer[R] {
	return &Buffer[R]{table: t, view: v, rows: map[string]*buffered[R]{}}
}

// Get returns a row, or nil. The caller may change it and call Put, but must not change the elements of its slices.
func (b *Buffer[R]) Get(k key.Key) *R {
	r, ok := b.rows[string(k)]
	if !ok {
		r = &buffered[R]{key: k}
		r.row, ok = b.table.Get(b.view, k)
		r.absent, b.rows[string(k)] = !ok, r
	}
	return r.row
}

// Put replaces a row, or removes it if row is nil.
func (b *Buffer[R]) Put(k key.Key, row *R) {
	r, ok := b.rows[string(k)]
	if !ok {
		r = &buffered[R]{key: k}
		b.rows[string(k)] = r
	}
	r.row = row
	if !r.dirty {
		r.dirty, b.dirty = true, append(b.dirty, r)
	}
}

// Changed returns the number of rows that Flush writes at most.
func (b *Buffer[R]) Changed() int { return len(b.dirty) }

// Flush writes the changed rows to the transaction that is the view of the buffer.
func (b *Buffer[R]) Flush(tx *Tx) {
	for _, r := range b.dirty {
		if r.row != nil || !r.absent {
			b.table.PutWithoutHistory(tx, r.key, r.row)
		}
		r.absent, r.dirty = r.row == nil, false
	}
	b.dirty = nil
}
