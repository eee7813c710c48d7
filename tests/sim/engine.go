package sim

import (
	"context"
	"sync/atomic"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/memdb"
)

// engine is an engine in memory that loses unflushed batches in a crash. It flushes
// occasionally, like an engine on disk with a full memtable.
type engine struct {
	*memdb.DB
	durable atomic.Uint64
	// full reports, for each batch, whether the memtable is full.
	full func() bool
	// falseFlush is an injected defect: the engine reports that everything is flushed.
	falseFlush bool
}

func newEngine(full func() bool) *engine { return &engine{DB: memdb.New(), full: full} }

// Apply implements storage.Engine.
func (e *engine) Apply(b *storage.Batch) error {
	if err := e.DB.Apply(b); err != nil {
		return err
	}
	if e.full() {
		return e.Flush()
	}
	return nil
}

// Durable implements storage.Engine.
func (e *engine) Durable() uint64 {
	if e.falseFlush {
		return e.Published()
	}
	return e.durable.Load()
}

// Flush implements storage.Engine.
func (e *engine) Flush() error {
	e.durable.Store(e.Published())
	return nil
}

// Replace implements storage.Engine.
func (e *engine) Replace(revision uint64, fill func(func(storage.Version) error) error) error {
	if err := e.DB.Replace(revision, fill); err != nil {
		return err
	}
	return e.Flush()
}

// Close keeps the content for the next process.
func (e *engine) Close() error { return nil }

// crash returns the engine for the next process. This one may continue, but its further
// batches are not in the next one.
func (e *engine) crash() (*engine, error) {
	next := newEngine(e.full)
	next.falseFlush = e.falseFlush
	d := e.durable.Load()
	if d == 0 {
		return next, nil
	}
	err := next.Replace(d, func(add func(storage.Version) error) error {
		return e.Dump(context.Background(), d, nil, add)
	})
	return next, err
}
