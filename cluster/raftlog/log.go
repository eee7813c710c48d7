// Package raftlog stores the Raft log and the votes on disk. The log is the only write-ahead
// log of the node: the engine's own is never trusted. So the log keeps every entry that the
// engine has not flushed to its tables yet, and every entry that a transfer to another node
// still needs, whatever Raft asks to delete.
package raftlog

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/internal/failpoint"
	"github.com/weir-store/weir/storage"
)

// The steps between which a crash must leave a log that fits the state.
var (
	pointStored  = failpoint.New("log.stored")
	pointCut     = failpoint.New("log.cut")
	pointCutDone = failpoint.New("log.cut-done")
	pointWipe    = failpoint.New("log.wipe")
	pointTerm    = failpoint.New("log.term")
)

const (
	// FileName is the log's file in the data directory.
	FileName = "raft.db"
	// cached is the number of the newest entries that are kept in memory.
	cached = 128
	// lockTimeout bounds the wait for another process that has the file open.
	lockTimeout = 2 * time.Second
)

// Store stores entries and votes. For a missing key it returns an error with the text "not
// found", for a missing entry raft.ErrLogNotFound. Every write is on disk when it returns.
type Store interface {
	raft.LogStore
	raft.StableStore
	Close() error
}

// Options configure a Log.
type Options struct {
	// Flushed returns the index of the newest entry whose effects survive a crash without the log.
	Flushed func() (uint64, error)
	// Pins keeps entries that transfers still need.
	Pins *Pins
	// Corrupt stops the node. It is called for an entry that cannot be read, and for a write
	// that failed for another reason than a full disk. Raft itself would retry for ever in
	// some places.
	Corrupt func(error)
	// Room returns an error while the disk is too full for entries; nil if it never is.
	Room func() error
	// Timed is called before each synced write, and the returned function after it; nil for no
	// measurement.
	Timed func() func()
	// Done is closed when the node stops.
	Done <-chan struct{}
}

// Log adds checksums, a limit on truncation and a cache to a Store. It is a
// raft.MonotonicLogStore: after an install Raft deletes the whole log, because other nodes
// could otherwise receive an old, conflicting tail.
type Log struct {
	*raft.LogCache
	raft.StableStore
	bottom  *bottom
	guarded *guarded
}

// New returns a log in a store.
func New(store Store, options Options) (*Log, error) {
	g := &guarded{Store: store, options: &options, term: make(chan struct{}, 1)}
	b := &bottom{store: g, options: options}
	if err := b.measure(); err != nil {
		return nil, err
	}
	cache, err := raft.NewLogCache(cached, b)
	if err != nil {
		return nil, err
	}
	return &Log{LogCache: cache, StableStore: &votes{store: g}, bottom: b, guarded: g}, nil
}

// Bytes returns the estimated size of all entries.
func (l *Log) Bytes() int64 { return l.bottom.bytes.Load() }

// Scrub reads every entry from the file and calls read with the bytes. Entries that are deleted
// meanwhile do not count.
func (l *Log) Scrub(ctx context.Context, read func(bytes int) error) error {
	first, err := l.bottom.FirstIndex()
	if err != nil {
		return err
	}
	last, err := l.bottom.LastIndex()
	if err != nil {
		return err
	}
	for i := max(first, 1); i <= last; i++ {
		var entry raft.Log
		switch err := l.bottom.GetLog(i, &entry); {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, raft.ErrLogNotFound):
		case err != nil:
			return err
		}
		if err := read(int(weight(&entry))); err != nil {
			return err
		}
	}
	return nil
}

// Close closes the store.
func (l *Log) Close() error { return l.bottom.store.Close() }

// bottom is the log below the cache.
type bottom struct {
	store   Store
	options Options
	bytes   atomic.Int64
}

// IsMonotonic makes Raft wipe the log after an install.
func (b *bottom) IsMonotonic() bool { return true }

func (b *bottom) FirstIndex() (uint64, error) { return b.store.FirstIndex() }

func (b *bottom) LastIndex() (uint64, error) { return b.store.LastIndex() }

func (b *bottom) GetLog(index uint64, out *raft.Log) error {
	err := b.store.GetLog(index, out)
	if errors.Is(err, raft.ErrLogNotFound) || closed(err) {
		return err
	}
	if err == nil && (!open(out) || out.Index != index) {
		err = entryDamaged(nameOf(b.store), index)
	}
	if err != nil {
		err = fmt.Errorf("raftlog: read entry %d: %w", index, err)
		b.options.Corrupt(err)
	}
	return err
}

func (b *bottom) StoreLog(l *raft.Log) error { return b.StoreLogs([]*raft.Log{l}) }

func (b *bottom) StoreLogs(logs []*raft.Log) error {
	sealed := make([]*raft.Log, len(logs))
	var size int64
	for i, l := range logs {
		c := *l
		c.Data = seal(l)
		sealed[i] = &c
		size += weight(l)
	}
	if err := b.noted(b.store.StoreLogs(sealed)); err != nil {
		return err
	}
	b.bytes.Add(size)
	return pointStored.Hit()
}

// DeleteRange deletes a conflicting tail and the whole log as requested. It deletes the oldest
// entries only as far as the limits allow; Raft asks again later.
func (b *bottom) DeleteRange(first, last uint64) error {
	newest, err := b.store.LastIndex()
	if err != nil {
		return err
	}
	if last < newest {
		if last, err = b.clamp(last); err != nil {
			return err
		}
	}
	if last < first {
		return nil
	}
	if err := errors.Join(pointCut.Hit(), b.noted(b.store.DeleteRange(first, last)), pointCutDone.Hit()); err != nil {
		return err
	}
	return b.measure()
}

// noted reports damage that a write found.
func (b *bottom) noted(err error) error {
	if _, ok := errors.AsType[*storage.Corruption](err); ok {
		b.options.Corrupt(err)
	}
	return err
}

func (b *bottom) clamp(last uint64) (uint64, error) {
	flushed, err := b.options.Flushed()
	if err != nil {
		return 0, fmt.Errorf("raftlog: get the flushed index: %w", err)
	}
	last = min(last, flushed)
	if pin, ok := b.options.Pins.Oldest(); ok {
		last = min(last, max(pin, 1)-1)
	}
	return last, nil
}

// measure estimates the size from a sample: reading the whole log would make every truncation
// as expensive as the log is long.
func (b *bottom) measure() error {
	first, err := b.store.FirstIndex()
	if err != nil {
		return err
	}
	last, err := b.store.LastIndex()
	if err != nil || last == 0 {
		b.bytes.Store(0)
		return err
	}
	const samples = 64
	step := max((last-first)/samples, 1)
	var sum, n int64
	for i := first; i <= last; i += step {
		var l raft.Log
		switch err := b.store.GetLog(i, &l); {
		case errors.Is(err, raft.ErrLogNotFound): // a gap, which Reconcile handles
		case err != nil:
			return err
		default:
			sum, n = sum+weight(&l), n+1
		}
	}
	if n > 0 {
		b.bytes.Store(sum / n * int64(last-first+1))
	}
	return nil
}

// overhead is the approximate number of bytes that the store adds to an entry.
const overhead = 64

func weight(l *raft.Log) int64 { return int64(len(l.Data)+len(l.Extensions)) + overhead }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// sum returns the checksum of everything in an entry that affects its application.
func sum(l *raft.Log, data []byte) uint32 {
	var head [17]byte
	binary.BigEndian.PutUint64(head[:], l.Index)
	binary.BigEndian.PutUint64(head[8:], l.Term)
	head[16] = byte(l.Type)
	return crc32.Update(crc32.Update(crc32.Checksum(head[:], castagnoli), castagnoli, data), castagnoli, l.Extensions)
}

// seal returns the stored form of the data, which ends with the entry's checksum.
func seal(l *raft.Log) []byte {
	sealed := make([]byte, 0, len(l.Data)+crc32.Size)
	return binary.BigEndian.AppendUint32(append(sealed, l.Data...), sum(l, l.Data))
}

// open reverses seal in place. It returns false if the entry is not what was stored. The node
// must stop then: applying a damaged entry would make the replicas differ.
func open(l *raft.Log) bool {
	n := len(l.Data) - crc32.Size
	if n < 0 || binary.BigEndian.Uint32(l.Data[n:]) != sum(l, l.Data[:n]) {
		return false
	}
	l.Data = l.Data[:n:n]
	return true
}
