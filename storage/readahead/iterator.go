package readahead

import (
	"bytes"

	"github.com/weir-store/weir/storage"
)

// iterator scans the newest revision forward, from run to run. Its run stays valid after an eviction.
type iterator struct {
	cache *Cache
	end   []byte
	run   *run
	// at is the position of the current row in run.
	at   int
	done bool
	err  error
}

func newIterator(c *Cache, start, end []byte) *iterator {
	it := &iterator{cache: c, end: bytes.Clone(end)}
	it.seek(start)
	it.at--
	return it
}

// seek moves to the first row at or after a key in the run of that key. The run may have no such row.
func (it *iterator) seek(k []byte) {
	if it.isBeyond(k) {
		it.done = true
		return
	}

	if it.run, it.err = it.cache.runAt(k); it.err != nil {
		it.done = true
		return
	}
	it.at = it.run.seek(k)
}

func (it *iterator) isBeyond(k []byte) bool { return it.end != nil && bytes.Compare(k, it.end) >= 0 }

func (it *iterator) Next() bool {
	it.at++
	for !it.done && it.at == len(it.run.rows) {
		if it.run.end == nil {
			it.done = true
		} else {
			it.seek(it.run.end)
		}
	}

	if it.done || it.isBeyond(it.Key()) {
		it.done = true
		return false
	}

	it.run.reads++
	return true
}

func (it *iterator) Key() []byte         { return it.run.key(it.at) }
func (it *iterator) Value() []byte       { return it.run.value(it.at) }
func (it *iterator) Memo() *storage.Memo { return it.run.memo(it.at) }
func (it *iterator) Err() error          { return it.err }
func (it *iterator) Close()              { it.done = true }
