package state

import (
	"bytes"
	"fmt"

	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// Spec declares a table of rows of type R.
type Spec[R any] struct {
	// Space is the key space of the rows.
	Space key.Space
	// Key returns the primary key of a row within the space. It must not change.
	Key func(*R) key.Key
	// Trail marks tables that record changes, such as the audit trail and idempotency results.
	// Writing to them requires no audit entry.
	Trail bool
	// Derived marks tables whose rows are derived from other rows. They may be deleted together
	// with their source.
	Derived bool
	// Cacheable reports whether the meaning of a row does not depend on the time, so that results
	// computed from it can be cached until it changes. If Cacheable is nil, results are never
	// cached.
	Cacheable func(*R) bool
	// References calls to with the keys of the rows that a row refers to. They must exist as long
	// as the row does. Implicit references, such as the principal of the cluster itself, are
	// omitted.
	References func(row *R, to func(key.Key))
	// Indexes are updated with every write of a row.
	Indexes []*Index[R]
}

// Index declares a secondary index of a table.
type Index[R any] struct {
	Space key.Space
	// Keys calls add with each index key of a row; a row without calls is not in the index. An
	// index key must be unique, so it ends with the primary key of the row.
	Keys  func(row *R, add func(key.Key))
	table *Table[R]
}

// AlwaysCacheable is a Spec.Cacheable function for rows whose meaning never depends on the time.
func AlwaysCacheable[R any](*R) bool { return true }

// Table is a typed set of rows. Its methods panic with *EngineError if the engine fails or a stored
// row cannot be decoded.
type Table[R any] struct{ spec Spec[R] }

// NewTable declares a table. It must be called only to initialize package variables.
func NewTable[R any](s Spec[R]) *Table[R] {
	t := &Table[R]{spec: s}
	for _, x := range s.Indexes {
		x.table = t
	}
	allTables = append(allTables, t)
	if firstTables[s.Space.ID] == nil {
		firstTables[s.Space.ID] = t
	}
	return t
}

// Get returns the row with the given primary key.
func (t *Table[R]) Get(v View, k key.Key) (*R, bool) {
	b, memo, ok := v.get(k)
	if !ok {
		return nil, false
	}
	return t.trackCacheable(v, t.row(k, b, memo)), true
}

// trackCacheable marks a result that is being computed as not cacheable if the row's meaning
// depends on the time.
func (t *Table[R]) trackCacheable(v View, row *R) *R {
	if s, ok := v.(snapshot); ok && s.tracker != nil && (t.spec.Cacheable == nil || !t.spec.Cacheable(row)) {
		s.tracker.MarkUncacheable()
	}
	return row
}

// Has reports whether a row with the given primary key exists.
func (t *Table[R]) Has(v View, k key.Key) bool {
	_, _, ok := v.get(k)
	return ok
}

// Put writes a row and updates the indexes.
func (t *Table[R]) Put(tx *Tx, row *R) {
	k := t.spec.Key(row)
	var old *R
	if b, _, ok := tx.get(k); ok {
		old = t.decode(k, b)
	}
	tx.put(k, encodeRow(row))
	t.reindex(tx, k, old, row)
	t.count(tx)
}

// Insert writes a row whose key does not exist yet. Unlike Put it does not read the old row.
func (t *Table[R]) Insert(tx *Tx, row *R) {
	k := t.spec.Key(row)
	tx.put(k, encodeRow(row))
	t.reindex(tx, k, nil, row)
	t.count(tx)
}

// Delete removes a row and its index keys, and reports whether the row existed. Earlier revisions
// still contain it.
func (t *Table[R]) Delete(tx *Tx, k key.Key) bool {
	b, _, ok := tx.get(k)
	if !ok {
		return false
	}
	tx.remove(k)
	t.reindex(tx, k, t.decode(k, b), nil)
	t.count(tx)
	return true
}

// PutWithoutHistory replaces a row, or removes it if row is nil, and discards its history: the
// engine drops earlier versions at the next compaction, and they must not be read any more. The
// table must not have indexes.
func (t *Table[R]) PutWithoutHistory(tx *Tx, k key.Key, row *R) {
	if len(t.spec.Indexes) > 0 {
		panic("state: a table with indexes cannot discard history")
	}
	if !t.spec.Space.Volatile && !t.spec.Space.Forgets {
		panic("state: the key space " + t.spec.Space.Name + " is not declared to discard history")
	}
	s := slot{dropHistory: true}
	if row != nil {
		s.value, s.live = encodeRow(row), true
	}
	tx.set(k, s)
	t.count(tx)
}

func (t *Table[R]) count(tx *Tx) {
	if !t.spec.Trail && !t.spec.Space.Volatile {
		tx.historic++
	}
}

// row decodes a row, using memo as a cache. The caller may change the returned struct, but not the
// elements of its slices and maps, which are shared.
func (t *Table[R]) row(k key.Key, b []byte, memo *storage.Memo) *R {
	if memo == nil {
		return t.decode(k, b)
	}
	made, ok := memo.Load().(*R)
	if !ok {
		made = t.decode(k, b)
		memo.Store(made)
	}
	row := *made
	return &row
}

// encodeRow returns the encoding of a row.
func encodeRow[R any](row *R) []byte {
	if e, ok := any(row).(RowEncoder); ok {
		return e.EncodeRow()
	}
	b, err := Marshal(row)
	if err != nil {
		panic(&EngineError{err})
	}
	return b
}

func (t *Table[R]) decode(k key.Key, b []byte) *R {
	row := new(R)
	if err := Unmarshal(b, row); err != nil {
		panic(&EngineError{fmt.Errorf("row %x of %s: %w", []byte(k), t.spec.Space.Name, err)})
	}
	return row
}

// reindex removes the index keys that only the old row had and adds those that only the new row
// has.
func (t *Table[R]) reindex(tx *Tx, primary key.Key, old, row *R) {
	for _, x := range t.spec.Indexes {
		was, is := x.keys(old), x.keys(row)
		for _, k := range was {
			if !contains(is, k) {
				tx.remove(k)
			}
		}
		for _, k := range is {
			if !contains(was, k) {
				tx.put(k, primary)
			}
		}
	}
}

func (x *Index[R]) keys(row *R) []key.Key {
	if row == nil {
		return nil
	}
	var found []key.Key
	x.Keys(row, func(k key.Key) { found = append(found, k) })
	return found
}

func contains(keys []key.Key, k key.Key) bool {
	for _, have := range keys {
		if bytes.Equal(have, k) {
			return true
		}
	}
	return false
}

// Range selects a part of a table or index.
type Range struct {
	// Prefix is the common prefix of all keys, at least the key space.
	Prefix key.Key
	// After is the last key that was already read; nil starts at the beginning.
	After key.Key
	// Reverse returns the rows in descending order.
	Reverse bool
}

// After returns the range of keys with the given parts that follow the key ending in the id after.
// If after is empty, the range starts at the first key.
func After(after urn.ID, space key.Space, parts ...any) Range {
	r := Range{Prefix: Key(space, parts...)}
	if after != "" {
		r.After = Key(space, append(parts, after)...)
	}
	return r
}

func (r Range) bounds() (start, end []byte) {
	start, end = key.Prefix(r.Prefix)
	switch {
	case r.After == nil:
	case r.Reverse:
		end = r.After
	default:
		start = append(append([]byte(nil), r.After...), 0)
	}
	return start, end
}

// Rows iterates over rows in key order. It must be closed.
type Rows[R any] struct {
	it   storage.Iterator
	load func(k, v []byte, memo *storage.Memo) *R
	row  *R
}

// Scan returns the table's rows in the range r.
func (t *Table[R]) Scan(v View, r Range) *Rows[R] {
	return rows(v, r, func(k, b []byte, memo *storage.Memo) *R { return t.trackCacheable(v, t.row(k, b, memo)) })
}

// Get returns the row with an index key.
func (x *Index[R]) Get(v View, k key.Key) (*R, bool) {
	primary, _, ok := v.get(k)
	if !ok {
		return nil, false
	}
	return x.table.Get(v, primary)
}

// Scan returns the rows in the range r of the index, ordered by index key.
func (x *Index[R]) Scan(v View, r Range) *Rows[R] {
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

// Each calls fn for every row until it returns false, and closes the iterator.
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
