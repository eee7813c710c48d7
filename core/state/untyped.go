package state

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// table implements Table without its type parameter. A row is a pointer to the type of the table; nil stands for no row.
type table struct {
	space                            key.Space
	trail, derived, watched, content bool
	indexes                          []*index

	// noRow is the nil pointer of the type.
	noRow   any
	newRow  func() any
	copyRow func(row any) any
	keyOf   func(row any) key.Key
	// cacheable, references and verify are nil unless the Spec has them.
	cacheable  func(row any) bool
	references func(row any, to func(key.Key))
	verify     func(tx *Tx, c *Change) error
}

// index implements Index without its type parameter.
type index struct {
	space   key.Space
	table   *table
	addKeys func(row any, add func(key.Key))
}

func (t *table) addIndex(space key.Space, addKeys func(row any, add func(key.Key))) *index {
	x := &index{space: space, table: t, addKeys: addKeys}
	t.indexes = append(t.indexes, x)
	return x
}

func (t *table) register() {
	allTables = append(allTables, t)
	spaceTables[t.space.ID] = append(spaceTables[t.space.ID], t)
	if firstTables[t.space.ID] == nil {
		firstTables[t.space.ID] = t
	}
}

func (t *table) key(parts []any) key.Key { return Key(t.space, parts...) }

func (t *table) get(v View, k key.Key) any {
	b, memo, ok := v.get(k)
	if !ok {
		return nil
	}
	return t.load(v, k, b, memo)
}

func (t *table) peek(v View, k key.Key) any {
	b, memo, ok := v.get(k)
	if !ok {
		return nil
	}
	if tx, inCommand := v.(*Tx); inCommand && memo == nil {
		memo = tx.batch.memoOf(b)
	} else if tx := v.command(); tx != nil {
		memo = tx.batch.peekMemo(k, memo)
	}

	row := t.sharedRow(k, b, memo)
	t.trackCacheable(v, row)
	return row
}

// load decodes a row, using memo as a cache. The caller may change the returned struct, but not the
// elements of its slices and maps, which are shared.
func (t *table) load(v View, k key.Key, b []byte, memo *storage.Memo) any {
	row := t.sharedRow(k, b, memo)
	if memo != nil {
		row = t.copyRow(row)
	}
	t.trackCacheable(v, row)
	return row
}

// sharedRow returns the row that memo caches, which must not be changed. Without a memo, it decodes the row.
func (t *table) sharedRow(k key.Key, b []byte, memo *storage.Memo) any {
	if memo == nil {
		return t.decode(k, b)
	}
	row := memo.Load()
	if reflect.TypeOf(row) != t.RowType() {
		row = t.decode(k, b)
		memo.Store(row)
	}
	return row
}

// trackCacheable marks a result that is being computed as not cacheable if the row's meaning
// depends on the time.
func (t *table) trackCacheable(v View, row any) {
	if s, ok := v.(snapshot); ok && s.tracker != nil && (t.cacheable == nil || !t.cacheable(row)) {
		s.tracker.MarkUncacheable()
	}
}

func (t *table) put(tx *Tx, row any) {
	k := t.keyOf(row)
	var old any
	if b, _, ok := tx.get(k); ok {
		old = t.decode(k, b)
	}
	t.replace(tx, k, old, row)
}

func (t *table) insert(tx *Tx, row any) { t.replace(tx, t.keyOf(row), nil, row) }

func (t *table) replace(tx *Tx, k key.Key, old, row any) {
	tx.put(k, encodeRow(row))
	t.reindex(tx, k, old, row)
	t.count(tx)
	if t.watched {
		if old == nil {
			old = t.noRow
		}
		tx.updates = append(tx.updates, Update{old, t.copyRow(row)})
	}
}

func (t *table) delete(tx *Tx, k key.Key) bool {
	b, _, ok := tx.get(k)
	if !ok {
		return false
	}
	tx.remove(k)
	t.reindex(tx, k, t.decode(k, b), nil)
	t.count(tx)
	return true
}

// putWithoutHistory removes the row if row is noRow.
func (t *table) putWithoutHistory(tx *Tx, k key.Key, row any) {
	removes := row == t.noRow
	if len(t.indexes) > 0 {
		panic("state: a table with indexes cannot discard history")
	}
	if s := &t.space; !s.Volatile && !s.Forgets && (!s.Rewrites || removes) {
		panic("state: the key space " + s.Name + " is not declared to discard history")
	}
	s := slot{dropHistory: true}
	if !removes {
		s.value, s.live = encodeRow(row), true
	}
	tx.set(k, s)
	t.count(tx)
}

func (t *table) count(tx *Tx) {
	if !t.trail && !t.space.Volatile {
		tx.historic++
	}
}

// encodeRow returns the encoding of a row.
func encodeRow(row any) []byte {
	if e, ok := row.(RowEncoder); ok {
		return e.EncodeRow()
	}
	return MustMarshal(row)
}

func (t *table) decode(k key.Key, b []byte) any {
	row := t.newRow()
	if d, ok := row.(RowDecoder); ok {
		if d.DecodeRow(b) {
			return row
		}
		row = t.newRow()
	}
	if err := Unmarshal(b, row); err != nil {
		panic(Damaged(fmt.Errorf("row %x of %s: %w", []byte(k), t.space.Name, err)))
	}
	return row
}

// reindex removes the index keys that only the old row had and adds those that only the new row
// has.
func (t *table) reindex(tx *Tx, primary key.Key, old, row any) {
	for _, x := range t.indexes {
		was, is := x.keys(old), x.keys(row)
		oldKeys, newKeys := setOf(was), setOf(is)
		for _, k := range was {
			if !newKeys.has(k) {
				tx.remove(k)
			}
		}
		for _, k := range is {
			if !oldKeys.has(k) {
				tx.put(k, primary)
			}
		}
	}
}

// keySet is a sorted list of index keys. A row can have more than a thousand.
type keySet []key.Key

func setOf(keys []key.Key) keySet {
	if len(keys) <= 1 {
		return keys
	}
	return slices.SortedFunc(slices.Values(keys), compareKeys)
}

func (s keySet) has(k key.Key) bool {
	_, found := slices.BinarySearchFunc(s, k, compareKeys)
	return found
}

func compareKeys(a, b key.Key) int { return bytes.Compare(a, b) }

func (x *index) keys(row any) []key.Key {
	if row == nil {
		return nil
	}
	var found []key.Key
	x.addKeys(row, func(k key.Key) { found = append(found, k) })
	return found
}

func (x *index) get(v View, k key.Key) any {
	primary, _, ok := v.get(k)
	if !ok {
		return nil
	}
	return x.table.get(v, primary)
}

// load returns the row that an entry of the index refers to.
func (x *index) load(v View, k key.Key, primary []byte, _ *storage.Memo) any {
	row := x.table.get(v, primary)
	if row == nil {
		panic(Damaged(fmt.Errorf("index key %x of %s refers to a missing row", []byte(k), x.space.Name)))
	}
	return row
}
