package readahead

import (
	"bytes"
	"math"
	"slices"
	"sort"

	"github.com/weir-store/weir/storage"
)

// run contains all rows of the newest revision in [start, end). A nil end means no upper bound.
type run struct {
	start, end []byte
	// data has the keys and values of the rows. It never changes, so readers can keep parts of it.
	data  []byte
	rows  []row
	memos []storage.Memo

	// reads counts the reads that have not yet lengthened another run.
	reads  int
	usedAt uint64
	// found is the result of the last seek.
	found int
}

// row locates a key and its value in the data of a run.
type row struct {
	key, value, end uint32
	// revision wrote the value.
	revision uint64
}

// rowOverhead is the size of a row and its memo.
const rowOverhead = 32

func (r *run) size() int { return len(r.start) + len(r.end) + len(r.data) + rowOverhead*len(r.rows) }

func (r *run) covers(k []byte) bool {
	return bytes.Compare(r.start, k) <= 0 && (r.end == nil || bytes.Compare(k, r.end) < 0)
}

func (r *run) key(i int) []byte   { return slices.Clip(r.data[r.rows[i].key:r.rows[i].value]) }
func (r *run) value(i int) []byte { return slices.Clip(r.data[r.rows[i].value:r.rows[i].end]) }

// seek returns the position of the first row at or after a key.
func (r *run) seek(k []byte) int {
	isAtOrAfter := func(i int) bool { return i >= len(r.rows) || bytes.Compare(r.key(i), k) >= 0 }

	// Most reads are at the position of the last one, or at the next.
	if isAtOrAfter(r.found) {
		if r.found == 0 || !isAtOrAfter(r.found-1) {
			return r.found
		}
	} else if isAtOrAfter(r.found + 1) {
		r.found++
		return r.found
	}

	r.found = sort.Search(len(r.rows), isAtOrAfter)
	return r.found
}

// revisionIterator is an iterator that returns the revision of its value. With other iterators, the cache answers
// no reads of the past.
type revisionIterator interface{ Revision() uint64 }

// rowsPerCheck is the number of rows after which a load checks its context.
const rowsPerCheck = 32

// load reads a run of up to limit rows in [start, end).
func (c *Cache) load(start, end []byte, limit int) (*run, error) {
	it := c.newest.Scan(start, end, false)
	defer it.Close()
	revisions, hasRevisions := it.(revisionIterator)

	b := &c.buffer
	b.data = b.data[:0]
	b.rows = b.rows[:0]
	for it.Next() {
		if len(b.rows) == limit || len(b.data) >= maxRunBytes {
			end = bytes.Clone(it.Key())
			break
		}
		if len(b.rows)%rowsPerCheck == 0 && c.ctx.Err() != nil {
			return nil, c.ctx.Err()
		}

		x := row{key: uint32(len(b.data)), revision: math.MaxUint64}
		b.data = append(b.data, it.Key()...)
		x.value = uint32(len(b.data))
		b.data = append(b.data, it.Value()...)
		x.end = uint32(len(b.data))
		if hasRevisions {
			x.revision = revisions.Revision()
		}
		b.rows = append(b.rows, x)
	}
	if err := it.Err(); err != nil {
		return nil, err
	}

	return &run{
		start: bytes.Clone(start), end: end,
		data: bytes.Clone(b.data), rows: slices.Clone(b.rows), memos: make([]storage.Memo, len(b.rows)),
	}, nil
}
