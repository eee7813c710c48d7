package state

import (
	"bytes"
	"fmt"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// Spec declares a table of rows of type R.
type Spec[R any] struct {
	// Space is the key space of the rows.
	Space key.Space
	// Key returns the primary key of a row within the space. It must not change.
	Key func(*R) key.Key
	// Parts replaces Key: it returns the parts of the primary key. It allocates, so tables that
	// every request writes have Key.
	Parts func(*R) []any
	// Trail marks tables that record changes, such as the audit trail and idempotency results.
	// Writing to them requires no audit entry.
	Trail bool
	// Derived marks tables whose rows are derived from other rows. They may be deleted together
	// with their source.
	Derived bool
	// Watched marks tables whose puts and inserts Tx.TakeUpdates returns.
	Watched bool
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

// IndexOn declares an index with at most one key for each row. parts returns the parts of the key,
// or nil for a row that is not in the index.
func IndexOn[R any](space key.Space, parts func(*R) []any) *Index[R] {
	return &Index[R]{Space: space, Keys: func(row *R, add func(key.Key)) {
		if p := parts(row); p != nil {
			add(Key(space, p...))
		}
	}}
}

// If returns the parts of an index key if the row is in the index, and nil otherwise.
func If(indexed bool, parts ...any) []any {
	if !indexed {
		return nil
	}
	return parts
}

// AlwaysCacheable is a Spec.Cacheable function for rows whose meaning never depends on the time.
func AlwaysCacheable[R any](*R) bool { return true }

// Table is a typed set of rows. Its methods panic with *EngineError if the engine fails or a stored
// row cannot be decoded.
type Table[R any] struct{ spec Spec[R] }

// NewTable declares a table. It must be called only to initialize package variables.
func NewTable[R any](s Spec[R]) *Table[R] {
	if s.Parts != nil {
		s.Key = func(row *R) key.Key { return Key(s.Space, s.Parts(row)...) }
	}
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

// TableOn is NewTable for a table that has only a key space, the parts of its key, and indexes.
func TableOn[R any](space key.Space, parts func(*R) []any, indexes ...*Index[R]) *Table[R] {
	return NewTable(Spec[R]{Space: space, Parts: parts, Indexes: indexes})
}

// SingleRow declares a table with at most one row, whose key has no parts.
func SingleRow[R any](space key.Space) *Table[R] {
	return TableOn(space, func(*R) []any { return nil })
}

// Key returns the primary key with the given parts.
func (t *Table[R]) Key(parts ...any) key.Key { return Key(t.spec.Space, parts...) }

// Find returns the row whose primary key has the given parts.
func (t *Table[R]) Find(v View, parts ...any) (*R, bool) { return t.Get(v, t.Key(parts...)) }

// Get returns the row with the given primary key.
func (t *Table[R]) Get(v View, k key.Key) (*R, bool) {
	b, memo, ok := v.get(k)
	if !ok {
		return nil, false
	}
	return trackCacheable(t, v, t.row(k, b, memo)), true
}

// Peek is Get for a caller that only reads the row. It saves the copy, so the row must not be modified.
func (t *Table[R]) Peek(v View, k key.Key) (*R, bool) {
	b, memo, ok := v.get(k)
	if !ok {
		return nil, false
	}
	if tx, inCommand := v.(*Tx); inCommand && memo == nil {
		memo = tx.batch.memoOf(b)
	}
	return trackCacheable(t, v, sharedRow(t, k, b, memo)), true
}

// trackCacheable marks a result that is being computed as not cacheable if the row's meaning
// depends on the time.
func trackCacheable[R any](t *Table[R], v View, row *R) *R {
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
	watch(t, tx, old, row)
}

// Insert writes a row whose key does not exist yet. Unlike Put it does not read the old row.
func (t *Table[R]) Insert(tx *Tx, row *R) {
	k := t.spec.Key(row)
	tx.put(k, encodeRow(row))
	t.reindex(tx, k, nil, row)
	t.count(tx)
	watch(t, tx, nil, row)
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
	if s := &t.spec.Space; !s.Volatile && !s.Forgets && (!s.Rewrites || row == nil) {
		panic("state: the key space " + s.Name + " is not declared to discard history")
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
	return new(*sharedRow(t, k, b, memo))
}

// sharedRow is Table.row without the copy.
func sharedRow[R any](t *Table[R], k key.Key, b []byte, memo *storage.Memo) *R {
	if memo == nil {
		return t.decode(k, b)
	}
	made, ok := memo.Load().(*R)
	if !ok {
		made = t.decode(k, b)
		memo.Store(made)
	}
	return made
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

// Get returns the row with an index key.
func (x *Index[R]) Get(v View, k key.Key) (*R, bool) {
	primary, _, ok := v.get(k)
	if !ok {
		return nil, false
	}
	return x.table.Get(v, primary)
}

// Find returns the row whose index key has the given parts.
func (x *Index[R]) Find(v View, parts ...any) (*R, bool) { return x.Get(v, Key(x.Space, parts...)) }
