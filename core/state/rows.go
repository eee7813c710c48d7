package state

import (
	"bytes"
	"fmt"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// Rows is an open scan, which must be closed. It is for code that needs keys or encoded rows, skips
// decoding, advances several scans in turn, or must not allocate. Other code ranges over Scan.
type Rows[R any] struct {
	it   storage.Iterator
	load func(k, v []byte, memo *storage.Memo) *R
	row  *R
}

// Open starts a scan of a range of the table.
func (t *Table[R]) Open(v View, r Range) *Rows[R] {
	return rows(v, r, func(k, b []byte, memo *storage.Memo) *R { return trackCacheable(t, v, t.row(k, b, memo)) })
}

// Open starts a scan of a range of the index.
func (x *Index[R]) Open(v View, r Range) *Rows[R] {
	return rows(v, r, func(k, primary []byte, _ *storage.Memo) *R {
		row, ok := x.table.Get(v, primary)
		if !ok {
			panic(&EngineError{fmt.Errorf("index key %x of %s refers to a missing row", k, x.Space.Name)})
		}
		return row
	})
}

func rows[R any](v View, r Range, load func(k, b []byte, memo *storage.Memo) *R) *Rows[R] {
	start, end := r.bounds()
	if end != nil && bytes.Compare(start, end) >= 0 {
		return &Rows[R]{it: emptyIterator{}, load: load}
	}
	return &Rows[R]{it: v.scan(start, end, r.Reverse), load: load}
}

// Next advances to the next row and reports whether there is one.
func (r *Rows[R]) Next() bool {
	r.row = nil
	if r.it.Next() {
		return true
	}
	if err := r.it.Err(); err != nil {
		panic(&EngineError{err})
	}
	return false
}

// Key returns the key of the current row; in a scan of an index, its index key. The caller may keep
// it.
func (r *Rows[R]) Key() key.Key { return append(key.Key(nil), r.it.Key()...) }

// Row returns the current row. It is decoded on the first call.
func (r *Rows[R]) Row() *R {
	if r.row == nil {
		var memo *storage.Memo
		if kept, ok := r.it.(interface{ Memo() *storage.Memo }); ok {
			memo = kept.Memo()
		}
		r.row = r.load(r.it.Key(), r.it.Value(), memo)
	}
	return r.row
}

// Raw returns the encoded row. It must not be changed, and is valid until the next call of Next.
func (r *Rows[R]) Raw() []byte { return r.it.Value() }

// Close ends the iteration.
func (r *Rows[R]) Close() { r.it.Close() }

// Count returns the number of remaining rows, up to a limit, and charges them. It decodes none, and closes the iterator.
func (r *Rows[R]) Count(v View, limit int) (n int) {
	defer r.Close()
	for n < limit && r.Next() {
		n++
	}
	Charge(v, n*RecordWork/4)
	return n
}

// Each is the iter.Seq of the remaining rows. It closes the iterator.
func (r *Rows[R]) Each(fn func(row *R) bool) {
	defer r.Close()
	for r.Next() {
		if !fn(r.Row()) {
			return
		}
	}
}

type emptyIterator struct{}

func (emptyIterator) Next() bool    { return false }
func (emptyIterator) Key() []byte   { return nil }
func (emptyIterator) Value() []byte { return nil }
func (emptyIterator) Err() error    { return nil }
func (emptyIterator) Close()        {}
