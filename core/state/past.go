package state

import (
	"errors"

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
	for _, s := range b.pasts {
		s.Close()
	}
	b.pasts = nil
}

// Past returns the state as of an earlier revision, which must be at least 1 and lower than the one
// that the command writes. It may be a revision of the same log entry. The view is valid until the
// batch is closed and must not be used to read volatile tables.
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
	p := &past{newest: tx, base: base, revision: revision, over: newOverlay()}
	for _, c := range b.commits {
		if c.Revision > revision {
			break
		}
		for _, w := range c.Writes {
			p.over.set(string(w.Key), slot{value: w.Value, live: !w.Delete})
		}
	}
	return &erasedPast{View: p, newest: tx}
}

func (b *Batch) snapshot(revision uint64) storage.Reader {
	if revision == 0 {
		return nil
	}
	for _, s := range b.pasts {
		if s.Revision() == revision {
			return s
		}
	}
	s, err := b.openRevision(revision)
	if err != nil {
		panic(&EngineError{err})
	}
	b.pasts = append(b.pasts, s)
	return s
}

// past is the View of an earlier revision, which can include commits of the entry that is being
// applied.
type past struct {
	newest   View
	base     storage.Reader
	revision uint64
	over     overlay
}

func (p *past) Revision() uint64       { return p.revision }
func (p *past) stored() storage.Reader { return p.base }
func (p *past) later() View            { return p.newest }

func (p *past) get(k []byte) ([]byte, *storage.Memo, bool) {
	if s, ok := p.over.get(k); ok {
		return s.value, nil, s.live
	}
	if p.base == nil {
		return nil, nil, false
	}
	value, _, live := newSnapshot(p.base).get(k)
	return value, nil, live
}

func (p *past) scan(start, end []byte, reverse bool) storage.Iterator {
	var base storage.Iterator = emptyIterator{}
	if p.base != nil {
		base = uncached{p.base.Scan(start, end, reverse)}
	}
	over := p.over.within(start, end, reverse)
	if len(over) == 0 {
		return base
	}
	return &mergedIterator{base: base, over: over, reverse: reverse}
}
