package state

import (
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// OnRow sets a function that is called for each row that the commands read or write. It must not affect them.
func (b *Batch) OnRow(fn func()) { b.onRow = fn }

func (b *Batch) countRow() {
	if b.onRow != nil {
		b.onRow()
	}
}

// batchScan is an open scan of a command. It hides the cached rows of the engine's iterator.
type batchScan struct {
	storage.Iterator
	batch  *Batch
	closed bool
	// pending is nil unless the entry has written keys in the range.
	pending *pendingWrites
}

// scan returns the rows in a range of base, which may be nil, combined with the pending writes in it.
func (b *Batch) scan(base storage.Reader, writes pendingWrites, start, end []byte, reverse bool) storage.Iterator {
	var it storage.Iterator = emptyIterator{}
	if base != nil {
		it = base.Scan(start, end, reverse)
	}
	s := &batchScan{Iterator: it, batch: b}
	if len(writes.keys) > 0 {
		merged := &mergedIterator{base: it, over: writes, reverse: reverse}
		s.Iterator, s.pending = merged, &merged.over
	}
	b.scans = append(b.scans, s)
	return s
}

func (s *batchScan) Next() bool {
	s.batch.countRow()
	return s.Iterator.Next()
}

func (s *batchScan) Close() {
	if s.closed {
		return
	}
	s.closed = true
	s.Iterator.Close()
	b := s.batch
	for len(b.scans) > 0 && b.scans[len(b.scans)-1].closed {
		b.scans = b.scans[:len(b.scans)-1]
	}
}

// closeScans closes the scans that an interrupted command has left open. The engine cannot close a snapshot with open scans.
func (b *Batch) closeScans() {
	for len(b.scans) > 0 {
		b.scans[len(b.scans)-1].Close()
	}
}

// detachScans must be called before the overlay changes a key. A scan returns the rows from the time when it was opened.
func (b *Batch) detachScans(k string) {
	for _, s := range b.scans {
		if p := s.pending; p != nil && !s.closed && len(p.keys) > 0 && key.SpaceID(p.keys[0]) == key.SpaceID(k) {
			p.detach()
		}
	}
}

// writeSource returns the pending write of a key, if it has one.
type writeSource interface {
	written(k string) (slot, bool)
}

// pendingWrites are the writes of an entry that a scan has not reached. It reads them from the overlay as it advances, so a scan
// for one row costs the same in a range of any size.
type pendingWrites struct {
	keys    []string
	source  writeSource
	reverse bool
	// next are the writes that were taken from keys, in the order of the scan.
	next []pending
}

type pending struct {
	key  string
	slot slot
}

// peek returns the next write, or nil.
func (p *pendingWrites) peek() *pending {
	for len(p.next) == 0 && len(p.keys) > 0 {
		p.take()
	}
	if len(p.next) == 0 {
		return nil
	}
	return &p.next[0]
}

// skip advances beyond the result of peek.
func (p *pendingWrites) skip() {
	if len(p.next) == 1 {
		p.next = p.next[:0] // keeps the memory
	} else {
		p.next = p.next[1:]
	}
}

// detach copies the remaining writes.
func (p *pendingWrites) detach() {
	for len(p.keys) > 0 {
		p.take()
	}
}

func (p *pendingWrites) take() {
	var k string
	last := len(p.keys) - 1
	if p.reverse {
		k, p.keys = p.keys[last], p.keys[:last]
	} else {
		k, p.keys = p.keys[0], p.keys[1:]
	}
	if s, ok := p.source.written(k); ok {
		p.next = append(p.next, pending{k, s})
	}
}
