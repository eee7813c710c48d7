package state

import (
	"github.com/weir-store/weir/core/urn"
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
	// Content marks tables with the data of applications, which may contain tokens.
	Content bool
	// Verify checks an invariant of the table for each row that a command wrote, at the end of the command.
	// An error is a defect of the operation.
	Verify func(tx *Tx, c *Change) error
	// Indexes are updated with every write of a row.
	Indexes []*Index[R]
}

// Index declares a secondary index of a table.
type Index[R any] struct {
	Space key.Space
	// Keys calls add with each index key of a row; a row without calls is not in the index. An
	// index key must be unique, so it ends with the primary key of the row.
	Keys    func(row *R, add func(key.Key))
	untyped *index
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
//
// The compiler copies all methods of Table, Index and Rows for each type of row, in each package that uses it. So they only convert
// types and call the untyped table.
type Table[R any] struct{ untyped *table }

// NewTable declares a table. It must be called only to initialize package variables.
func NewTable[R any](s Spec[R]) *Table[R] {
	t := &table{
		space: s.Space, trail: s.Trail, derived: s.Derived, watched: s.Watched, content: s.Content, verify: s.Verify,
		noRow:   (*R)(nil),
		newRow:  func() any { return new(R) },
		copyRow: func(row any) any { return new(*row.(*R)) },
		keyOf:   func(row any) key.Key { return s.Key(row.(*R)) },
	}
	if s.Parts != nil {
		t.keyOf = func(row any) key.Key { return Key(s.Space, s.Parts(row.(*R))...) }
	}
	if s.Cacheable != nil {
		t.cacheable = func(row any) bool { return s.Cacheable(row.(*R)) }
	}
	if s.References != nil {
		t.references = func(row any, to func(key.Key)) { s.References(row.(*R), to) }
	}
	for _, x := range s.Indexes {
		x.untyped = t.addIndex(x.Space, func(row any, add func(key.Key)) { x.Keys(row.(*R), add) })
	}
	t.register()
	return &Table[R]{t}
}

// TableOn is NewTable for a table that has only a key space, the parts of its key, and indexes.
func TableOn[R any](space key.Space, parts func(*R) []any, indexes ...*Index[R]) *Table[R] {
	return NewTable(Spec[R]{Space: space, Parts: parts, Indexes: indexes})
}

// SingleRow declares a table with at most one row, whose key has no parts.
func SingleRow[R any](space key.Space) *Table[R] {
	return TableOn(space, func(*R) []any { return nil })
}

// Space returns the key space of the rows.
func (t *Table[R]) Space() key.Space { return t.untyped.space }

// Key returns the primary key with the given parts.
func (t *Table[R]) Key(parts ...any) key.Key { return t.untyped.key(parts) }

// Find returns the row whose primary key has the given parts.
func (t *Table[R]) Find(v View, parts ...any) (*R, bool) {
	row, ok := t.untyped.get(v, t.untyped.key(parts)).(*R)
	return row, ok
}

// FindByID returns the row whose primary key is an ID. It finds no row for an ID that is malformed or has another prefix.
func (t *Table[R]) FindByID(v View, prefix string, id urn.ID) (*R, bool) {
	if !urn.IsValid(id, prefix) {
		return nil, false
	}
	return t.Find(v, id)
}

// FindOr returns the stored row that has the primary key of initial, or initial if there is none. It allocates more than Find, so
// frequent code calls that.
func (t *Table[R]) FindOr(v View, initial *R) *R {
	if row, ok := t.Get(v, t.untyped.keyOf(initial)); ok {
		return row
	}
	return initial
}

// OrZero returns the row of a lookup, or an empty row if the lookup found none.
func OrZero[R any](row *R, found bool) *R {
	if !found {
		return new(R)
	}
	return row
}

// Get returns the row with the given primary key.
func (t *Table[R]) Get(v View, k key.Key) (*R, bool) {
	row, ok := t.untyped.get(v, k).(*R)
	return row, ok
}

// Peek is Get for a caller that only reads the row. It saves the copy, so the row must not be modified.
func (t *Table[R]) Peek(v View, k key.Key) (*R, bool) {
	row, ok := t.untyped.peek(v, k).(*R)
	return row, ok
}

// Has reports whether a row with the given primary key exists.
func (t *Table[R]) Has(v View, k key.Key) bool {
	_, _, ok := v.get(k)
	return ok
}

// Put writes a row and updates the indexes.
func (t *Table[R]) Put(tx *Tx, row *R) { t.untyped.put(tx, row) }

// Decode returns the row in a write of the table.
func (t *Table[R]) Decode(k key.Key, value []byte) *R { return t.untyped.decode(k, value).(*R) }

// Insert writes a row whose key does not exist yet. Unlike Put it does not read the old row.
func (t *Table[R]) Insert(tx *Tx, row *R) { t.untyped.insert(tx, row) }

// Delete removes a row and its index keys, and reports whether the row existed. Earlier revisions
// still contain it.
func (t *Table[R]) Delete(tx *Tx, k key.Key) bool { return t.untyped.delete(tx, k) }

// PutWithoutHistory replaces a row, or removes it if row is nil, and discards its history: the
// engine drops earlier versions at the next compaction, and they must not be read any more. The
// table must not have indexes.
func (t *Table[R]) PutWithoutHistory(tx *Tx, k key.Key, row *R) {
	t.untyped.putWithoutHistory(tx, k, row)
}

// AllowErasure declares that Erase is called for a table. It must be called only to initialize package variables.
func (t *Table[R]) AllowErasure() *Table[R] {
	t.untyped.allowErasure()
	return t
}

// IsErased reports whether Erase has nothing left to do for a row that exists.
func (t *Table[R]) IsErased(v View, k key.Key, scrub func(*R)) bool {
	return t.untyped.isErased(v, k, untypedScrub(scrub))
}

// Erase applies scrub to a row and to all its earlier versions, or removes them if scrub is nil. The index keys that scrub
// takes from a version are removed with their history; it must not add any. Erase returns false if it must be called again
// in a later log entry, because the row has many versions or was written in this one.
func (t *Table[R]) Erase(tx *Tx, k key.Key, scrub func(*R)) (done bool) {
	return t.untyped.erase(tx, k, untypedScrub(scrub))
}

// Get returns the row with an index key.
func (x *Index[R]) Get(v View, k key.Key) (*R, bool) {
	row, ok := x.untyped.get(v, k).(*R)
	return row, ok
}

// Find returns the row whose index key has the given parts.
func (x *Index[R]) Find(v View, parts ...any) (*R, bool) {
	row, ok := x.untyped.get(v, Key(x.Space, parts...)).(*R)
	return row, ok
}
