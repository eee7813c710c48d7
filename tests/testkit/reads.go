package testkit

import (
	"sync/atomic"

	"github.com/weir-store/weir/storage"
)

// Reads is an engine that counts the rows read from it, to measure the cost of a call without
// a clock.
type Reads struct {
	storage.Engine
	// N is the number of rows read, including lookups of missing keys.
	N atomic.Int64
	// Hook, if set, is called before each read with its number.
	Hook func(n int64)
}

func (r *Reads) count() {
	n := r.N.Add(1)
	if r.Hook != nil {
		r.Hook(n)
	}
}

// Snapshot implements storage.Engine.
func (r *Reads) Snapshot(revision uint64) (storage.Snapshot, error) {
	s, err := r.Engine.Snapshot(revision)
	if err != nil {
		return nil, err
	}
	return countedSnapshot{s, r}, nil
}

type countedSnapshot struct {
	storage.Snapshot
	reads *Reads
}

// Get implements storage.Reader.
func (s countedSnapshot) Get(key []byte) ([]byte, error) {
	s.reads.count()
	return s.Snapshot.Get(key)
}

// Scan implements storage.Reader.
func (s countedSnapshot) Scan(start, end []byte, reverse bool) storage.Iterator {
	return countedIterator{s.Snapshot.Scan(start, end, reverse), s.reads}
}

type countedIterator struct {
	storage.Iterator
	reads *Reads
}

// Next implements storage.Iterator.
func (i countedIterator) Next() bool {
	i.reads.count()
	return i.Iterator.Next()
}
