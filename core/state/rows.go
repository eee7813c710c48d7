package state

import (
	"bytes"
	"iter"

	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// Rows is an open scan, which must be closed. It is for code that needs keys or encoded rows, skips
// decoding, advances several scans in turn, or must not allocate. Other code ranges over Scan.
type Rows[R any] struct{ cursor }

// Open starts a scan of a range of the table.
func (t *Table[R]) Open(v View, r Range) *Rows[R] { return &Rows[R]{openCursor(v, r, t.untyped)} }

// Open starts a scan of a range of the index.
func (x *Index[R]) Open(v View, r Range) *Rows[R] { return &Rows[R]{openCursor(v, r, x.untyped)} }

// Row returns the current row. It is decoded on the first call.
func (r *Rows[R]) Row() *R { return r.current().(*R) }

// Each is the iter.Seq of the remaining rows. It closes the iterator.
func (r *Rows[R]) Each(fn func(row *R) bool) {
	defer r.Close()
	for r.Next() {
		if !fn(r.Row()) {
			return
		}
	}
}

// source is a table or an index. load returns the row for one of its keys.
type source interface {
	load(v View, k key.Key, value []byte, memo *storage.Memo) any
}

// cursor implements Rows without its type parameter.
type cursor struct {
	it     storage.Iterator
	view   View
	source source
	row    any
}

func openCursor(v View, r Range, from source) cursor {
	c := cursor{it: emptyIterator{}, view: v, source: from}
	if start, end := r.bounds(); end == nil || bytes.Compare(start, end) < 0 {
		c.it = v.scan(start, end, r.Reverse)
	}
	return c
}

// Next advances to the next row and reports whether there is one.
func (c *cursor) Next() bool {
	c.row = nil
	if c.it.Next() {
		return true
	}
	if err := c.it.Err(); err != nil {
		panic(&EngineError{err})
	}
	return false
}

// Key returns the key of the current row; in a scan of an index, its index key. The caller may keep
// it.
func (c *cursor) Key() key.Key { return append(key.Key(nil), c.it.Key()...) }

// Tail returns the last 16 bytes of the current key, which are an ID in most indexes.
func (c *cursor) Tail() [16]byte {
	k := c.it.Key()
	return [16]byte(k[len(k)-16:])
}

// Raw returns the encoded row. It must not be changed, and is valid until the next call of Next.
func (c *cursor) Raw() []byte { return c.it.Value() }

// Close ends the iteration.
func (c *cursor) Close() { c.it.Close() }

// Exists reports whether a row remains. It decodes none, and closes the iterator.
func (c *cursor) Exists() bool {
	defer c.Close()
	return c.Next()
}

// Len returns the number of remaining rows without charging them. It decodes none, and closes the iterator.
func (c *cursor) Len() (n int) {
	defer c.Close()
	for c.Next() {
		n++
	}
	return n
}

// IDs returns the IDs at the end of the remaining keys. The sequence decodes no row. It must be used, because it closes the iterator.
func (c *cursor) IDs(prefix string) iter.Seq[urn.ID] {
	return func(yield func(urn.ID) bool) {
		defer c.Close()
		for c.Next() {
			if !yield(TailID(prefix, c.it.Key())) {
				return
			}
		}
	}
}

// Count returns the number of remaining rows, up to a limit, and charges them. It decodes none, and closes the iterator.
func (c *cursor) Count(v View, limit int) (n int) {
	defer c.Close()
	for n < limit && c.Next() {
		n++
	}
	Charge(v, n*RecordWork/4)
	return n
}

func (c *cursor) current() any {
	if c.row == nil {
		var memo *storage.Memo
		if kept, ok := c.it.(interface{ Memo() *storage.Memo }); ok {
			memo = kept.Memo()
		}
		c.row = c.source.load(c.view, c.it.Key(), c.it.Value(), memo)
	}
	return c.row
}

type emptyIterator struct{}

func (emptyIterator) Next() bool    { return false }
func (emptyIterator) Key() []byte   { return nil }
func (emptyIterator) Value() []byte { return nil }
func (emptyIterator) Err() error    { return nil }
func (emptyIterator) Close()        {}
