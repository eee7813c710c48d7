package search

import (
	"bytes"
	"slices"
)

// best keeps the n lowest distinct keys. It sorts only when it has collected twice as many.
type best struct {
	n    int
	keys [][]byte
	// limit is the highest of n keys; nil until so many were sorted.
	limit []byte
	// dropped reports that there was a key above the n lowest.
	dropped bool
	// unsorted reports that a key was added after the last sort.
	unsorted bool
}

// accepts reports whether a key can be among the lowest.
func (b *best) accepts(key []byte) bool { return b.limit == nil || bytes.Compare(key, b.limit) <= 0 }

// add adds a copy of a key, and reports whether it was accepted.
func (b *best) add(key []byte) bool {
	if !b.accepts(key) {
		b.dropped = true
		return false
	}
	b.keys, b.unsorted = append(b.keys, slices.Clone(key)), true
	if len(b.keys) == 2*b.n {
		b.sort()
	}
	return true
}

// sort returns the lowest keys in order.
func (b *best) sort() [][]byte {
	if !b.unsorted {
		return b.keys
	}
	b.unsorted = false
	slices.SortFunc(b.keys, bytes.Compare)
	b.keys = slices.CompactFunc(b.keys, bytes.Equal)
	if len(b.keys) >= b.n {
		b.dropped = b.dropped || len(b.keys) > b.n
		b.keys, b.limit = b.keys[:b.n], b.keys[b.n-1]
	}
	return b.keys
}
