package search

import (
	"iter"
	"maps"
	"slices"
	"sort"
)

// MaxBytes is the size of a table above which it must not be filled further.
const MaxBytes = 3 << 30

// Table has the values, indexes and words of a set of objects. It never changes, so queries read it without a lock: its methods
// return a new table that shares most of its blocks. The zero value is empty.
type Table struct {
	parts []part
	// recent has the changes after the revision oldest, in their order. A query in an earlier state reads these objects itself.
	recent []Change
	oldest uint64
	// live is the number of objects, and bytes the memory.
	live, bytes int
}

// Change is a change of an object at a revision.
type Change struct {
	ID       ID
	Revision uint64
	// Joins and Leaves report that the object enters or leaves the set. Without either, it stays where it is.
	Joins, Leaves bool
}

// with returns a table with other parts. It omits those without a live row.
func (t *Table) with(parts []part) *Table {
	next := &Table{parts: slices.DeleteFunc(parts, func(p part) bool { return p.live == 0 }), recent: t.recent, oldest: t.oldest}
	for i := range next.parts {
		p := &next.parts[i]
		next.live, next.bytes = next.live+p.live, next.bytes+p.bytes+cap(p.dead)*8
	}
	return next
}

// Len returns the number of objects.
func (t *Table) Len() int { return t.live }

// Bytes returns the memory of the table.
func (t *Table) Bytes() int64 {
	const changeSize = 32
	return int64(t.bytes + cap(t.recent)*changeSize)
}

// ContentBytes returns the size of the content of the objects that were read.
func (t *Table) ContentBytes() (size int64) {
	for i := range t.parts {
		size += int64(t.parts[i].content)
	}
	return size
}

// Oldest returns the first revision for which the table can answer.
func (t *Table) Oldest() uint64 { return t.oldest }

// HasWords reports whether the words of any object were loaded.
func (t *Table) HasWords() bool {
	return slices.ContainsFunc(t.parts, func(p part) bool { return p.words != nil })
}

// IDs returns the objects in any order.
func (t *Table) IDs() iter.Seq[ID] {
	return func(yield func(ID) bool) {
		for i := range t.parts {
			for row, id := range t.parts[i].ids {
				if !t.parts[i].isDead(row) && !yield(id) {
					return
				}
			}
		}
	}
}

// ChangedAfter returns the changes after a revision, which must not precede Oldest.
func (t *Table) ChangedAfter(revision uint64) []Change {
	if n := len(t.recent); n == 0 || t.recent[n-1].Revision <= revision {
		return nil
	}
	return t.recent[sort.Search(len(t.recent), func(i int) bool { return t.recent[i].Revision > revision }):]
}

// Add returns a table with further objects, which are sorted. It cannot answer for revisions before the given one.
func (t *Table) Add(ids []ID, revision uint64) *Table {
	next := t.with(appendUnread(slices.Clone(t.parts), ids))
	next.oldest = revision
	return next
}

// appendUnread appends blocks for objects that were not read yet.
func appendUnread(parts []part, ids []ID) []part {
	for some := range slices.Chunk(ids, BlockRows) {
		parts = append(parts, newPart(&block{ids: slices.Clone(some)}))
	}
	return parts
}

// Apply returns a table with a new row for each object that has changed. The changes are in the order of their revisions.
// It must be called only once for a table and all that With has derived from it.
func (t *Table) Apply(changes []Change) *Table {
	last := make(map[ID]Change, len(changes))
	for _, c := range changes {
		if _, known := last[c.ID]; !known || c.Joins || c.Leaves {
			last[c.ID] = c
		}
	}
	changed, parts := slices.SortedFunc(maps.Keys(last), compareIDs), slices.Clone(t.parts)
	for i := range parts {
		for _, row := range parts[i].remove(changed) {
			c := last[parts[i].ids[row]]
			c.Joins = !c.Leaves
			last[c.ID] = c
		}
	}
	next := t.with(appendUnread(parts, slices.DeleteFunc(changed, func(id ID) bool { return !last[id].Joins })))
	const leastRecent = 512
	if keep := leastRecent + t.live/16; len(t.recent) > 2*keep {
		next.oldest = max(t.oldest, t.recent[len(t.recent)-keep-1].Revision)
		next.recent = slices.Clone(t.recent[len(t.recent)-keep:])
	}
	next.recent = append(next.recent, changes...)
	return next
}

// keeping returns the table with only the columns and indexes that are used, and perhaps the spare columns.
func (t *Table) keeping(used func(name) bool, spare bool) *Table {
	parts := slices.Clone(t.parts)
	for i := range parts {
		parts[i].block = parts[i].keeping(used, spare)
	}
	return t.with(parts)
}

// Update has blocks that were computed from one table, and can also be put into a later one. So no lock is held while they are computed.
type Update struct {
	// new replaces old. If it has the same rows, it extends it.
	old, new []part
	// Rereads reports that objects were read again, for a further column or for their words.
	Rereads bool
}

// With returns the table after an update, or t itself if another update has replaced the same rows first.
func (t *Table) With(u *Update) *Table {
	first := slices.IndexFunc(t.parts, func(p part) bool { return p.hasRowsOf(u.old[0].block) })
	end := first + len(u.old)
	if first < 0 || end > len(t.parts) || !slices.EqualFunc(t.parts[first:end], u.old, func(a, b part) bool { return a.hasRowsOf(b.block) }) {
		return t
	}
	parts := slices.Clone(t.parts)
	if u.new[0].hasRowsOf(u.old[0].block) {
		parts[first].block = parts[first].extended(u.new[0].block)
		return t.with(parts)
	}
	replacing := slices.Clone(u.new)
	for i, was := range u.old {
		var died []ID
		for row := 0; parts[first+i].live < was.live && row < len(was.ids); row++ {
			if parts[first+i].isDead(row) && !was.isDead(row) {
				died = append(died, was.ids[row])
			}
		}
		for j := range replacing {
			replacing[j].remove(died)
		}
	}
	return t.with(slices.Replace(parts, first, end, replacing...))
}
