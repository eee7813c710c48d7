package audit

import (
	"sort"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Change describes an entry about a change, without its digests.
type Change struct {
	Sequence, Revision uint64
	Time               state.Time
	Action, Entity     string
	TargetID, ActorID  urn.ID
}

// Changes finds the changes of single targets in a part of the trail. It reads each entry once, so
// one value serves many searches. It does not check access. It must be closed.
type Changes struct {
	v     *op.View
	trail *trail
	keep  func(c *Change) bool
	index op.IndexReader
	// from and end are the first and the last entry of the part, and to the last one that is searched.
	// indexed is the last one that the index contains.
	from, to, end, indexed uint64
	lists                  map[urn.ID]*changeList
	// tail has the changes that are not indexed yet.
	tail  map[urn.ID][]Change
	reads int
}

// changeList has the changes of one target, as far as they were needed.
type changeList struct {
	postings op.PostingList
	found    []Change
	// searched is the last entry that was searched.
	searched uint64
}

// The limits of one Changes: the number of entries that it reads through the index, and of those that
// it reads because they are not indexed.
const (
	maxChangeReads = 100_000
	maxTail        = 65_536 + 2048
)

// FindChanges returns the changes after an entry and up to a time, which satisfy keep.
func FindChanges(v *op.View, after uint64, until state.Time, keep func(c *Change) bool) *Changes {
	t := open(v)
	f := &Changes{v: v, trail: t, keep: keep, from: max(after, t.base) + 1, lists: map[urn.ID]*changeList{}}
	f.end = max(f.from-1, min(t.size, Before(v.Now, until+1)))
	if v.AuditIndex != nil {
		f.index = v.AuditIndex.Reader()
		f.index.Find(op.Term{}) // the first search adds the entries that the index left for later
		f.indexed = min(f.index.Indexed(), f.end)
	}
	f.to = min(f.end, max(f.indexed, f.from-1)+maxTail)
	return f
}

// Close releases the index.
func (f *Changes) Close() {
	if f.index != nil {
		f.index.Close()
	}
}

// End returns the last entry of the part.
func (f *Changes) End() uint64 { return f.end }

// Next returns the first change of one of the targets after an entry, or nil if there is none up to
// the entry searched. That is before the end if a limit was reached; a new Changes can continue there.
func (f *Changes) Next(targets []urn.ID, after uint64) (next *Change, searched uint64) {
	searched = f.to
	for _, id := range targets {
		c, end := f.next(id, after)
		searched = min(searched, end)
		if c != nil && (next == nil || c.Sequence < next.Sequence) {
			next = c
		}
	}
	if next != nil && next.Sequence > searched {
		next = nil
	}
	return next, searched
}

func (f *Changes) next(id urn.ID, after uint64) (c *Change, searched uint64) {
	l := f.lists[id]
	if l == nil {
		l = &changeList{searched: f.from - 1}
		if f.index != nil {
			l.postings = f.index.Find(op.Term{Field: fieldTarget, Text: string(id)})
		}
		f.lists[id] = l
	}
	for {
		i := sort.Search(len(l.found), func(i int) bool { return l.found[i].Sequence > after })
		if i < len(l.found) {
			return &l.found[i], f.to
		}
		if l.searched >= f.to || f.reads >= maxChangeReads {
			return nil, l.searched
		}
		f.extend(l, id)
	}
}

// extend searches the next entry of a target in the index, or all that are not indexed.
func (f *Changes) extend(l *changeList, id urn.ID) {
	if l.searched >= f.indexed {
		l.found = append(l.found, f.loadTail()[id]...)
		l.searched = f.to
		return
	}
	n := l.searched + 1
	if l.postings != nil {
		found, err := l.postings.Seek(n, false)
		switch {
		case err != nil:
			l.postings = nil // continue without the index
		case found == 0 || found > f.indexed:
			l.searched = f.indexed
			return
		default:
			n = found
		}
	}
	f.reads++
	l.searched = n
	f.changes(load(f.v.Now, n), func(c Change) {
		if c.TargetID == id {
			l.found = append(l.found, c)
		}
	})
}

// loadTail returns the changes that are not indexed, by target.
func (f *Changes) loadTail() map[urn.ID][]Change {
	if f.tail != nil {
		return f.tail
	}
	f.tail = map[urn.ID][]Change{}
	start := max(f.indexed, f.from-1)
	rows := entries.Open(f.v.Now, state.Range{Prefix: state.Key(key.Audit), After: state.Key(key.Audit, start)})
	defer rows.Close()
	for r := (row{}); rows.Next(); {
		r.read(rows.Raw())
		if r.Sequence > f.to {
			break
		}
		f.changes(&r, func(c Change) { f.tail[c.TargetID] = append(f.tail[c.TargetID], c) })
	}
	return f.tail
}

// changes calls add with the wanted changes that an entry records or lists. Reads and denied requests have none.
func (f *Changes) changes(r *row, add func(c Change)) {
	if chain.Text(r.Entry, "outcome") != chain.OK {
		return
	}
	if o, known := f.v.Catalog.Lookup(chain.Text(r.Entry, "operation")); known && o.Kind != op.KindCommand {
		return
	}
	c := Change{
		Sequence: r.Sequence, Revision: r.Revision, Time: storedTime(chain.Text(r.Entry, "timestamp")),
		Action: chain.Text(r.Entry, fieldAction), Entity: chain.Text(r.Entry, fieldEntity),
		TargetID: urn.ID(chain.Text(r.Entry, fieldTarget)), ActorID: urn.ID(chain.Text(r.Entry, fieldActor)),
	}
	if f.keep(&c) {
		add(c)
	}
	for _, listed := range listedIn(f.v.Now, r.Sequence, r.Entry) {
		c.Action, c.Entity, c.TargetID = listed.Action, op.EntityObject, listed.ID
		if f.keep(&c) {
			add(c)
		}
	}
}

// Visible reports whether the caller may see an entry.
func (f *Changes) Visible(sequence uint64) bool {
	return f.trail.visible(parse(load(f.v.Now, sequence)))
}

// Start returns the first revision of the trail that was not pruned, and its time.
func Start(v state.View) (revision uint64, at state.Time) {
	b := base(v)
	if b.Size == 0 {
		if head(v).Sequence == 0 {
			return 1, 1
		}
		r := load(v, 1)
		b.Revision, b.Timestamp = r.Revision, chain.Text(r.Entry, "timestamp")
	}
	return b.Revision, storedTime(b.Timestamp)
}

// storedTime parses the time of an entry.
func storedTime(text string) state.Time {
	t, f := state.ParseTime(text)
	if f != nil {
		panic(state.Damaged(f))
	}
	return t
}
