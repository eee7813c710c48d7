// Package buffer reuses the memory of full chunks of files. Otherwise a transfer fills the heap with garbage, up to its limit.
package buffer

import "sync"

const (
	smallest = 1 << 20
	// capacity leaves room for the headers of a chunk. append never rounds to it, so it identifies the slices of Get.
	capacity = smallest + 1000
)

var pool = sync.Pool{New: func() any { return new([capacity]byte) }}

// Get returns n bytes with undefined content.
func Get(n int) []byte {
	if n < smallest || n > capacity {
		return make([]byte, n)
	}
	return pool.Get().(*[capacity]byte)[:n]
}

// Release lets Get return the memory of b again, so no goroutine may use it any more. It ignores slices from other sources.
// Calling it is optional.
func Release(b []byte) {
	if cap(b) == capacity {
		pool.Put((*[capacity]byte)(b[:capacity]))
	}
}
