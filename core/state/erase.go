package state

import (
	"bytes"
	"errors"

	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// An erasure discards the history of a row, which each engine then drops at a time of its own. Reads of the past must still
// be equal on all replicas, and consistent with the indexes and the other rows. So each version is first copied without its
// texts, and a view of the past reads the copies instead (erasedPast).

// erasedRow is the progress of Table.Erase for a row.
type erasedRow struct {
	Key []byte `cbor:"1,keyasint"`
	// Revision is the revision at which the history was discarded; 0 until then.
	Revision uint64 `cbor:"2,keyasint,omitempty"`
	// All versions up to Copied have copies. So do those above Next and up to Top, unless Next is 0.
	Copied uint64 `cbor:"3,keyasint,omitempty"`
	Next   uint64 `cbor:"4,keyasint,omitempty"`
	Top    uint64 `cbor:"5,keyasint,omitempty"`
}

// erasedVersion is the copy of a version.
type erasedVersion struct {
	Key      []byte `cbor:"1,keyasint"`
	Revision uint64 `cbor:"2,keyasint"`
	Value    []byte `cbor:"3,keyasint"`
}

// erasedID marks an entity whose history must not be shown or restored.
type erasedID struct {
	ID urn.ID `cbor:"1,keyasint"`
	// By is the subject of the erasure; empty while the entity only must not be restored.
	By urn.ID `cbor:"2,keyasint,omitempty"`
}

var (
	erasedRows     = NewTable(Spec[erasedRow]{Space: key.ErasedRow, Parts: func(r *erasedRow) []any { return []any{string(r.Key)} }, Trail: true})
	erasedVersions = NewTable(Spec[erasedVersion]{
		Space: key.ErasedVersion, Parts: func(r *erasedVersion) []any { return []any{string(r.Key), r.Revision} }, Trail: true,
	})
	erasedIDs = NewTable(Spec[erasedID]{Space: key.ErasedID, Parts: func(r *erasedID) []any { return []any{string(r.ID)} }, Trail: true})
)

// MarkFinal records that an entity will be erased, so that no rollback restores it.
func (tx *Tx) MarkFinal(id urn.ID) { tx.MarkErased(id, "") }

// IsFinal reports whether an entity is or will be erased. The view must be of the newest state.
func IsFinal(v View, id urn.ID) bool { return erasedIDs.Has(v, erasedIDs.Key(string(id))) }

// MarkErased records that an entity is erased with a subject. The subject itself must be marked before its first row is erased.
func (tx *Tx) MarkErased(id, subject urn.ID) {
	if _, marked := ErasedWith(tx, id); !marked {
		erasedIDs.Put(tx, &erasedID{id, subject})
	}
}

// ErasedWith returns the subject with which an entity was erased. The view must be of the newest state.
func ErasedWith(v View, id urn.ID) (subject urn.ID, erased bool) {
	if r, ok := erasedIDs.Find(v, string(id)); ok {
		return r.By, r.By != ""
	}
	return "", false
}

// AnyErased reports whether an erasure has begun in a view of the newest state.
func AnyErased(v View) bool {
	_, some := First(erasedIDs.Under(v))
	return some
}

// erasable contains the tables that Erase may be called for, by their key space and by the spaces of their indexes that lose keys.
var erasable = map[uint16]*table{}

func (t *table) allowErasure() {
	if t.space.Volatile {
		return
	}
	erasable[t.space.ID] = t
	for _, x := range t.indexes {
		if x.space.Erases {
			erasable[x.space.ID] = t
		}
	}
}

// Erase stops at this size of the transaction, and examines at most maxRemoved versions of a row that it removes.
const (
	maxEraseKeys  = 2000
	maxEraseBytes = 1 << 20
	maxRemoved    = 1000
)

// EraseHasRoom reports whether a transaction is small enough to erase more.
func (tx *Tx) EraseHasRoom() bool {
	keys, size := tx.Writes()
	return keys < maxEraseKeys && size < maxEraseBytes
}

// untypedScrub converts the argument of Table.Erase.
func untypedScrub[R any](scrub func(*R)) func(row any) {
	if scrub == nil {
		return nil
	}
	return func(row any) { scrub(row.(*R)) }
}

func (t *table) isErased(v View, k key.Key, scrub func(row any)) bool {
	b, _, _ := v.get(k)
	if scrub == nil || !bytes.Equal(b, encodeRow(t.scrubbed(k, b, scrub))) {
		return false
	}
	mark, marked := erasedRows.Find(v, string(k))
	return t.space.Volatile || marked && mark.Revision != 0
}

func (t *table) erase(tx *Tx, k key.Key, scrub func(row any)) (done bool) {
	b, _, ok := tx.get(k)
	if !ok {
		return true
	}
	if !t.space.Volatile {
		if erasable[t.space.ID] == nil || (scrub == nil) != t.space.Erases {
			panic("state: the key space " + t.space.Name + " is not declared for this kind of erasure")
		}
		if _, pending := tx.batch.overlay.get(k); pending || !t.eraseVersions(tx, k, scrub) {
			return false
		}
	}
	row, s := t.scrubbed(k, b, scrub), slot{dropHistory: true}
	if row != nil {
		s.value, s.live = encodeRow(row), true
	}
	t.dropIndexKeys(tx, k, t.decode(k, b), row, true)
	tx.set(k, s)
	t.count(tx)
	return true
}

func (t *table) scrubbed(k key.Key, b []byte, scrub func(row any)) any {
	if scrub == nil {
		return nil
	}
	row := t.decode(k, b)
	scrub(row)
	return row
}

// eraseVersions copies the versions of a row and removes their former index keys. It reports whether it has reached all.
func (t *table) eraseVersions(tx *Tx, k key.Key, scrub func(row any)) bool {
	base := tx.batch.base
	newest, _ := versionAt(base, k, base.Revision())
	if scrub == nil {
		for n, v, ok := 0, newest, true; ok && n < maxRemoved; n++ {
			t.dropIndexKeys(tx, k, t.decode(k, v.Value), nil, false)
			v, ok = versionAt(base, k, v.Revision-1)
		}
		return true
	}
	mark, ok := erasedRows.Find(tx, string(k))
	if !ok {
		mark = &erasedRow{Key: k}
	}
	defer erasedRows.Put(tx, mark)
	if mark.Next == 0 {
		mark.Next, mark.Top = newest.Revision, newest.Revision
	}
	for v, ok := versionAt(base, k, mark.Next); ok && v.Revision > mark.Copied; v, ok = versionAt(base, k, mark.Next) {
		if !tx.EraseHasRoom() {
			return false
		}
		row := t.scrubbed(k, v.Value, scrub)
		t.dropIndexKeys(tx, k, t.decode(k, v.Value), row, false)
		erasedVersions.Insert(tx, &erasedVersion{k, v.Revision, encodeRow(row)})
		mark.Next = v.Revision - 1
	}
	mark.Copied, mark.Next = mark.Top, 0
	if mark.Top < newest.Revision {
		return false
	}
	mark.Revision, mark.Copied = tx.Revision(), tx.Revision()
	return true
}

// dropIndexKeys removes the index keys that was has and is has not, with their history. It leaves keys that another row uses
// now, and the keys of this row unless current is set.
func (t *table) dropIndexKeys(tx *Tx, primary key.Key, was, is any, current bool) {
	for _, x := range t.indexes {
		before, after := x.keys(was), x.keys(is)
		oldKeys, newKeys := setOf(before), setOf(after)
		for _, k := range after {
			if !oldKeys.has(k) {
				panic("state: an erasure adds a key to the index " + x.space.Name)
			}
		}
		for _, k := range before {
			if holder, _, live := tx.get(k); newKeys.has(k) || live && (!current || !bytes.Equal(holder, primary)) {
				continue
			}
			if !x.space.Erases && !x.space.Volatile {
				panic("state: the key space " + x.space.Name + " is not declared to lose keys in an erasure")
			}
			tx.set(k, slot{dropHistory: true})
		}
	}
}

func versionAt(r storage.Reader, k []byte, revision uint64) (storage.Version, bool) {
	v, err := r.VersionAt(k, revision)
	if err != nil && !errors.Is(err, storage.ErrNotFound) {
		panic(&EngineError{err})
	}
	return v, err == nil
}

// erasedPast is a view of the past in which rows are as erasures have left them. Volatile rows come from the newest
// state, since their past would depend on the compactions of each replica.
type erasedPast struct {
	View
	newest View
	// checked is set once some reports whether anything was erased.
	checked, some bool
}

// tableOf returns the table of a key if an erasure may have changed it.
func (p *erasedPast) tableOf(k []byte) *table {
	t := erasable[key.SpaceID(k)]
	if t != nil && !p.checked {
		p.checked, p.some = true, AnyErased(p.newest)
	}
	if !p.some {
		return nil
	}
	return t
}

func (p *erasedPast) get(k []byte) ([]byte, *storage.Memo, bool) {
	if key.Volatile(k) {
		return p.newest.get(k)
	}
	t := p.tableOf(k)
	if t != nil && !key.Erases(k) {
		if mark, ok := erasedRows.Find(p.newest, string(k)); ok && mark.Revision > p.Revision() {
			r := Range{Prefix: erasedVersions.Key(string(k)), After: erasedVersions.Key(string(k), p.Revision()+1), Reverse: true}
			if v, ok := First(erasedVersions.Scan(p.newest, r)); ok {
				return v.Value, nil, true
			}
			return nil, nil, false
		}
	}
	value, memo, ok := p.View.get(k)
	if ok && t != nil && key.Erases(k) && p.removed(t, k, value) {
		return nil, nil, false
	}
	return value, memo, ok
}

// removed reports whether an erasure has removed a row or an index key that the engine still has.
func (p *erasedPast) removed(t *table, k, value []byte) (gone bool) {
	if space, _ := key.SpaceOf(k); space.ID != t.space.ID {
		t.checkIndex(p, space, k, value, func(string) { gone = true })
		return gone
	}
	stored := p.newest.stored()
	if _, _, exists := p.newest.get(k); !exists || stored == nil {
		return !exists
	}
	// Only erasures remove these rows. So if its versions do not reach back to this view, the row was created again.
	for at := stored.Revision(); at > p.Revision(); {
		v, ok := versionAt(stored, k, at)
		if !ok {
			return true
		}
		at = v.Revision - 1
	}
	return false
}

func (p *erasedPast) scan(start, end []byte, reverse bool) storage.Iterator {
	switch {
	case key.Volatile(start):
		return p.newest.scan(start, end, reverse)
	case p.tableOf(start) == nil:
		return p.View.scan(start, end, reverse)
	case key.Erases(start):
		return &rereadIterator{Iterator: p.View.scan(start, end, reverse), view: p}
	}
	return &rereadIterator{Iterator: p.newest.scan(start, end, reverse), view: p} // the newest state has all keys that ever existed
}

// rereadIterator returns the keys of an iterator that exist in a view, with their values there.
type rereadIterator struct {
	storage.Iterator
	view  View
	value []byte
}

func (i *rereadIterator) Next() (found bool) {
	for !found && i.Iterator.Next() {
		i.value, _, found = i.view.get(bytes.Clone(i.Key()))
	}
	return found
}

func (i *rereadIterator) Value() []byte { return i.value }
