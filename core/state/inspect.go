package state

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/storage/key"
)

// AnyTable is the part of a Table that does not depend on its row type, for code that iterates over
// all tables.
type AnyTable interface {
	// Space is the key space of the rows; Indexes are the key spaces of the indexes.
	Space() key.Space
	Indexes() []key.Space
	// RowType is the type of a pointer to a row.
	RowType() reflect.Type

	kept() bool
	read(k, value []byte) (row any, err error)
	check(v View, k key.Key, row any, flaw func(what string))
	checkIndex(v View, space key.Space, k key.Key, primary []byte, flaw func(what string))
}

// allTables contains all tables. NewTable fills it while packages are initialized; it is read-only
// afterwards.
var allTables []AnyTable

// firstTables contains the first table of each key space, by the ID of the space.
var firstTables = map[uint16]*table{}

// spaceTables contains all tables of each key space, in the order of allTables.
var spaceTables = map[uint16][]*table{}

// Tables returns all declared tables, ordered by key space.
func Tables() []AnyTable {
	all := slices.Clone(allTables)
	slices.SortStableFunc(all, func(a, b AnyTable) int { return key.CompareSpaces(a.Space(), b.Space()) })
	return all
}

// Inconsistency is a contradiction between stored rows.
type Inconsistency struct {
	// Space and Key identify the row; What describes the problem.
	Space string
	Key   key.Key
	What  string
}

func (f Inconsistency) String() string {
	return fmt.Sprintf("%s %x: %s", f.Space, []byte(f.Key), f.What)
}

// ScanPosition is the position of a scan over tables, which can be resumed.
type ScanPosition struct {
	// After is the last key that was read; nil at the beginning.
	After key.Key
	// Budget is the number of keys that may still be read.
	Budget int
}

// Walk calls fn for the rows of a key space after the position s, until the budget is used up. It
// reports whether it reached the end of the space. Rows have the type that their table declares;
// row is nil in a space without a table. A row that cannot be decoded is reported to flaw only.
// Several spaces must be scanned in the order of their IDs: Walk skips a space that lies before the
// position. raw is valid only during the call of fn.
func (s *ScanPosition) Walk(v View, space key.Space, fn func(k key.Key, raw []byte, row any), flaw func(Inconsistency)) (done bool) {
	if !s.notPast(space) {
		return true
	}
	return s.keys(v, space, func(k key.Key, value []byte) {
		_, row, err := ownerOf(space, k, value)
		if err != nil {
			flaw(Inconsistency{space.Name, k, err.Error()})
			return
		}
		fn(k, value, row)
	})
}

// ownerOf returns the table that a row belongs to, since tables can share a key space. If the row
// fits none of them, it returns the error of the first.
func ownerOf(space key.Space, k key.Key, value []byte) (table AnyTable, row any, err error) {
	for _, t := range spaceTables[space.ID] {
		row, failed := t.read(k, value)
		if failed == nil {
			return t, row, nil
		}
		if err == nil {
			table, err = t, failed
		}
	}
	return table, nil, err
}

// Check compares the rows of a table with its indexes, the index keys with the rows, and verifies
// that referenced rows exist. Problems are reported to flaw. It reports whether it reached the end
// of the table.
func (s *ScanPosition) Check(v View, t AnyTable, flaw func(Inconsistency)) (done bool) {
	spaces := append(t.Indexes(), t.Space())
	slices.SortFunc(spaces, key.CompareSpaces)
	for _, space := range spaces {
		if !s.CheckSpace(v, t, space, func(any) {}, flaw) {
			return false
		}
	}
	return true
}

// CheckSpace is Check for the rows of a table, or for one of its indexes. It calls fn with each row that it
// can decode. As in Walk, several spaces must be scanned in the order of their IDs, even if their tables differ.
func (s *ScanPosition) CheckSpace(v View, t AnyTable, space key.Space, fn func(row any), flaw func(Inconsistency)) (done bool) {
	if !s.notPast(space) {
		return true
	}
	return s.keys(v, space, func(k key.Key, value []byte) {
		report := func(what string) { flaw(Inconsistency{space.Name, k, what}) }
		if space.ID != t.Space().ID {
			t.checkIndex(v, space, k, value, report)
			return
		}
		owner, row, err := ownerOf(space, k, value)
		if err != nil {
			report(err.Error())
			return
		}
		owner.check(v, k, row, report)
		fn(row)
	})
}

// notPast reports whether the position is in or before a key space.
func (s *ScanPosition) notPast(space key.Space) bool {
	_, end := key.Prefix(key.New(space))
	return bytes.Compare(s.After, end) < 0
}

// keys calls fn for the keys of a space until the budget is used up.
func (s *ScanPosition) keys(v View, space key.Space, fn func(k key.Key, value []byte)) (done bool) {
	r := Range{Prefix: key.New(space)}
	if bytes.HasPrefix(s.After, r.Prefix) {
		r.After = s.After
	}
	rows := openCursor(v, r, nil) // it decodes no row
	defer rows.Close()
	for rows.Next() {
		if s.Budget == 0 {
			return false
		}
		s.Budget--
		s.After = rows.Key()
		fn(s.After, rows.Raw())
	}
	return true
}

// Space implements AnyTable.
func (t *table) Space() key.Space { return t.space }

// Indexes implements AnyTable.
func (t *table) Indexes() []key.Space {
	return slicesx.Map(t.indexes, func(x *index) key.Space { return x.space })
}

// RowType implements AnyTable.
func (t *table) RowType() reflect.Type { return reflect.TypeOf(t.noRow) }

func (t *table) kept() bool { return !t.trail && !t.derived && !t.space.Volatile }

func (t *table) read(k, value []byte) (row any, err error) {
	defer Guard(&err)
	r := t.decode(k, value)
	if own := t.keyOf(r); !bytes.Equal(own, k) {
		return nil, fmt.Errorf("the row belongs under key %x", []byte(own))
	}
	return r, nil
}

func (t *table) check(v View, k key.Key, row any, flaw func(string)) {
	for _, x := range t.indexes {
		for _, entry := range x.keys(row) {
			if primary, _, ok := v.get(entry); !ok {
				flaw(fmt.Sprintf("the row is missing from %s, under %x", x.space.Name, []byte(entry)))
			} else if !bytes.Equal(primary, k) {
				flaw(fmt.Sprintf("%s contains another row under %x", x.space.Name, []byte(entry)))
			}
		}
	}
	if t.references == nil {
		return
	}
	t.references(row, func(to key.Key) {
		in := v
		if space, _ := key.SpaceOf(to); space.Rewrites { // its past may be discarded
			in, _ = Newest(v)
		}
		if _, _, ok := in.get(to); !ok {
			flaw(fmt.Sprintf("the row refers to %x, which does not exist", []byte(to)))
		}
	})
}

func (t *table) checkIndex(v View, space key.Space, k key.Key, primary []byte, flaw func(string)) {
	value, _, ok := v.get(primary)
	if !ok {
		flaw(fmt.Sprintf("the index refers to %x, which does not exist", primary))
		return
	}
	row, err := t.read(primary, value)
	if err != nil {
		flaw(err.Error())
		return
	}
	for _, x := range t.indexes {
		if x.space.ID == space.ID && setOf(x.keys(row)).has(k) {
			return
		}
	}
	flaw(fmt.Sprintf("the index refers to %x, which does not belong there", primary))
}
