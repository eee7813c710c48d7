package state

import (
	"errors"
	"maps"
	"slices"
	"sort"

	"github.com/weir-store/weir/storage"
)

// WithPast lets the commands of the batch read earlier revisions, which open returns. Close must be
// called.
func (b *Batch) WithPast(open func(revision uint64) (storage.Snapshot, error)) *Batch {
	b.openRevision = open
	return b
}

// Close releases the snapshots of earlier revisions.
func (b *Batch) Close() {
	b.closeScans()
	for _, revision := range slices.Sorted(maps.Keys(b.pasts)) {
		b.pasts[revision].Close()
	}
	b.pasts = nil
	b.pastRows = nil
}

// Past returns the state as of an earlier revision, which must be at least 1 and lower than the one
// that the command writes. It may be a revision of the same log entry. The view is valid until the
// batch is closed. It shows the newest rows of volatile tables.
func (tx *Tx) Past(revision uint64) View {
	b := tx.batch
	if revision >= tx.head.Revision {
		panic(&EngineError{errors.New("state: the requested revision is not before the transaction")})
	}
	var base storage.Reader
	if b.base != nil {
		base = b.base
		if revision < b.base.Revision() {
			base = b.snapshot(revision)
		}
	}
	return &erasedPast{View: &past{newest: tx, base: base, revision: revision}, newest: tx}
}

func (b *Batch) snapshot(revision uint64) storage.Reader {
	if revision == 0 {
		return nil
	}
	if s, ok := b.pasts[revision]; ok {
		return s
	}
	s, err := b.openRevision(revision)
	if err != nil {
		panic(&EngineError{err})
	}
	if b.pasts == nil {
		b.pasts = map[uint64]storage.Snapshot{}
	}
	b.pasts[revision] = s
	return s
}

// history has the writes of an entry's commits by key, oldest first. It is filled only if a command reads a revision of its own entry.
type history struct {
	slots map[string][]slot
	// commits is the number of commits that slots contains.
	commits int
}

// writtenAt returns the last write to a key among the commits of the entry up to a revision.
func (b *Batch) writtenAt(k string, revision uint64) (slot, bool) {
	h := &b.history
	if h.slots == nil {
		h.slots = map[string][]slot{}
	}
	for ; h.commits < len(b.commits); h.commits++ {
		c := &b.commits[h.commits]
		for _, w := range c.Writes {
			h.slots[string(w.Key)] = append(h.slots[string(w.Key)], slot{value: w.Value, live: !w.Delete, revision: c.Revision})
		}
	}
	writes := h.slots[k]
	n := sort.Search(len(writes), func(i int) bool { return writes[i].revision > revision })
	if n == 0 {
		return slot{}, false
	}
	return writes[n-1], true
}

// past is the View of an earlier revision, which can include commits of the entry that is being
// applied.
type past struct {
	newest   *Tx
	base     storage.Reader
	revision uint64
}

func (p *past) Revision() uint64       { return p.revision }
func (p *past) stored() storage.Reader { return p.base }
func (p *past) later() View            { return p.newest }
func (p *past) command() *Tx           { return p.newest }
func (p *past) wiring() *Wiring        { return p.newest.wiring() }

// inEntry reports whether the view includes commits of the entry.
func (p *past) inEntry() bool {
	commits := p.newest.batch.commits
	return len(commits) > 0 && commits[0].Revision <= p.revision
}

func (p *past) written(k string) (slot, bool) { return p.newest.batch.writtenAt(k, p.revision) }

func (p *past) get(k []byte) ([]byte, *storage.Memo, bool) {
	p.newest.batch.countRow()
	if p.inEntry() {
		if s, ok := p.written(string(k)); ok {
			return s.value, nil, s.live
		}
	}
	if p.base == nil {
		return nil, nil, false
	}

	s := p.loadBase(k)

	return s.value, nil, s.live
}

// pastKey is a key at a revision.
type pastKey struct {
	key      string
	revision uint64
}

// loadBase reads a row below the overlay.
func (p *past) loadBase(k []byte) slot {
	b := p.newest.batch
	at := pastKey{string(k), p.revision}
	s, known := b.pastRows[at]
	if known {
		return s
	}

	if b.pastRows == nil {
		b.pastRows = map[pastKey]slot{}
	}

	s.value, _, s.live = newSnapshot(p.base, nil).get(k)
	b.pastRows[at] = s

	return s
}

func (p *past) scan(start, end []byte, reverse bool) storage.Iterator {
	b, writes := p.newest.batch, pendingWrites{}
	if p.inEntry() { // the overlay has the keys of all commits
		writes = pendingWrites{keys: b.overlay.within(start, end), source: p, reverse: reverse}
	}
	return b.scan(p.base, writes, start, end, reverse)
}
