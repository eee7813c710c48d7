package gateway

import (
	"cmp"
	"context"
	"errors"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage"
)

const (
	// readsPerCheck is the number of reads between two checks of a context: a few hundred
	// microseconds of work.
	readsPerCheck = 64
	// bytesPerRead is the size of a value that counts as one more read.
	bytesPerRead = 4 << 10
)

// Cancellation makes the reads of a request fail once its context is done. Handlers have
// no context, so nothing else can stop them. All reads of a request happen in one
// goroutine and share one Cancellation.
type Cancellation struct {
	ctx context.Context
	// reads counts those since the last check, and earlier the ones before it.
	reads, earlier int
	err            error
	// computation yields at each check; nil if the request takes no turns.
	computation *computation
}

// NewCancellation returns a Cancellation for the reads under a context.
func NewCancellation(ctx context.Context) *Cancellation { return &Cancellation{ctx: ctx} }

// total returns the number of reads so far.
func (c *Cancellation) total() int { return c.earlier + c.reads }

// check counts a read and returns an error once the request has ended.
func (c *Cancellation) check() error {
	c.reads++
	if c.err != nil || c.reads < readsPerCheck {
		return c.err
	}
	c.reads, c.earlier = 0, c.earlier+c.reads
	if c.ctx.Err() != nil {
		c.err = stopped(c.ctx.Err())
	} else if c.computation != nil {
		c.err = c.computation.yield()
	}
	return c.err
}

// count counts the value of a row, and returns an error if the node has no room for it.
func (c *Cancellation) count(value []byte) error {
	if c.computation != nil && c.err == nil {
		c.err = c.computation.footprint.addRow(len(value))
	}

	return c.err
}

// stopped returns the fault of a request whose context has ended.
func stopped(cause error) error {
	return fault.New(fault.HandlerTimeout, "the call took too long and was stopped; request less data at once").Wrap(cause)
}

// withoutEngineError returns the fault of a stopped request without the engine error that
// state.Guard has wrapped around it, and any other error as it is.
func withoutEngineError(err error) error {
	broken, ok := errors.AsType[*state.EngineError](err)
	if ok && (fault.Is(broken.Err, fault.HandlerTimeout) || fault.Is(broken.Err, fault.RateLimited) || objects.IsPostponed(err)) {
		return broken.Err
	}
	return err
}

// Over returns a snapshot whose reads fail once the request has ended. It caches rows and
// results if s does.
func (c *Cancellation) Over(s storage.Snapshot) storage.Snapshot {
	if cache, ok := s.(storage.ResultCache); ok {
		return &cachingSnapshot{snapshot{Snapshot: s, call: c}, cache}
	}
	return &snapshot{Snapshot: s, call: c}
}

type snapshot struct {
	storage.Snapshot
	call *Cancellation
	// open is a linked list of the iterators that are not closed.
	open *iterator
}

// Get implements storage.Reader.
func (s *snapshot) Get(key []byte) ([]byte, error) {
	if err := s.call.check(); err != nil {
		return nil, err
	}
	value, err := s.Snapshot.Get(key)
	s.call.reads += len(value) / bytesPerRead
	return value, cmp.Or(s.call.count(value), err)
}

// Scan implements storage.Reader.
func (s *snapshot) Scan(start, end []byte, reverse bool) storage.Iterator {
	return s.cancelable(s.Snapshot.Scan(start, end, reverse))
}

// Close implements storage.Snapshot. A handler that was stopped may have left iterators
// open.
func (s *snapshot) Close() {
	for s.open != nil {
		s.open.Close()
	}
	s.Snapshot.Close()
}

func (s *snapshot) recall(cache storage.RowCache, key []byte) ([]byte, *storage.Memo, error) {
	if err := s.call.check(); err != nil {
		return nil, nil, err
	}
	value, memo, err := cache.GetWithMemo(key)
	s.call.reads += len(value) / bytesPerRead
	return value, memo, cmp.Or(s.call.count(value), err)
}

// cancelable returns an iterator that ends with the request. One over cached rows, which
// have memos, is returned as it is, because it is short.
func (s *snapshot) cancelable(it storage.Iterator) storage.Iterator {
	if _, cached := it.(interface{ Memo() *storage.Memo }); cached && s.call.check() == nil {
		return it
	}
	i := &iterator{Iterator: it, snapshot: s, next: s.open}
	if i.next != nil {
		i.next.previous = i
	}
	s.open = i
	return i
}

// iterator ends with the request.
type iterator struct {
	storage.Iterator
	snapshot       *snapshot
	previous, next *iterator
	err            error
	closed         bool
}

// Next implements storage.Iterator.
func (i *iterator) Next() bool {
	if i.err == nil {
		i.err = i.snapshot.call.check()
	}

	if i.err != nil || !i.Iterator.Next() {
		return false
	}

	i.err = i.snapshot.call.count(i.Value())

	return i.err == nil
}

// Err implements storage.Iterator.
func (i *iterator) Err() error {
	if i.err != nil {
		return i.err
	}
	return i.Iterator.Err()
}

// Close implements storage.Iterator.
func (i *iterator) Close() {
	if i.closed {
		return
	}
	i.closed = true
	if i.next != nil {
		i.next.previous = i.previous
	}
	if i.previous != nil {
		i.previous.next = i.next
	} else {
		i.snapshot.open = i.next
	}
	i.Iterator.Close()
}

// cachingSnapshot is a snapshot over a storage.ResultCache.
type cachingSnapshot struct {
	snapshot
	cache storage.ResultCache
}

// GetWithMemo implements storage.RowCache.
func (s *cachingSnapshot) GetWithMemo(key []byte) ([]byte, *storage.Memo, error) {
	return s.recall(s.cache, key)
}

// LoadResult implements storage.ResultCache.
func (s *cachingSnapshot) LoadResult(question any) (answer any, ok bool) {
	return s.cache.LoadResult(question)
}

// TrackReads implements storage.ResultCache.
func (s *cachingSnapshot) TrackReads() storage.ReadTracker {
	return &tracker{s.cache.TrackReads(), &s.snapshot}
}

// tracker is a storage.ReadTracker whose reads fail once the request has ended.
type tracker struct {
	storage.ReadTracker
	snapshot *snapshot
}

// TrackReads implements storage.ResultCache.
func (t *tracker) TrackReads() storage.ReadTracker {
	return &tracker{t.ReadTracker.TrackReads(), t.snapshot}
}

// Get implements storage.Reader.
func (t *tracker) Get(key []byte) ([]byte, error) {
	value, _, err := t.GetWithMemo(key)
	return value, err
}

// GetWithMemo implements storage.RowCache.
func (t *tracker) GetWithMemo(key []byte) ([]byte, *storage.Memo, error) {
	return t.snapshot.recall(t.ReadTracker, key)
}

// Scan implements storage.Reader.
func (t *tracker) Scan(start, end []byte, reverse bool) storage.Iterator {
	return t.snapshot.cancelable(t.ReadTracker.Scan(start, end, reverse))
}
