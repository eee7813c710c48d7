package raftlog

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// shortLog is about the most that Shorten keeps. Raft waits while Files.Rewrite copies that.
const shortLog = 4 << 20

// Shorten prepares a rewrite: it deletes the entries before an index, and later ones if the log is long. It waits for
// transfers that hold them, and calls flush, which reports its success, if the engine has not stored their effects.
func (l *Log) Shorten(ctx context.Context, index uint64, flush func() bool) error {
	for {
		if cut, err := l.cutBefore(index, shortLog); err != nil || cut {
			return err
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return ctx.Err()
		}
		if _, held := l.bottom.options.Pins.Oldest(); !held && !flush() {
			return errors.New("raftlog: failed to flush the engine; free some disk space")
		}
	}
}

// cutBefore deletes the entries before an index, and the oldest of the others until about keep bytes are left.
// It returns false if the limits on truncation have kept an entry before the index, or much more than that size.
func (l *Log) cutBefore(index uint64, keep int64) (bool, error) {
	first, err := l.FirstIndex()
	if err != nil {
		return false, err
	}
	last, err := l.LastIndex()
	if err != nil || last == 0 {
		return err == nil, err
	}
	fitting := uint64(keep / max(l.Bytes()/int64(last-first+1), 1))
	// The last flushed entry stays. No conflict removes it, so DeleteRange never takes the range for a whole log.
	flushed, err := l.bottom.options.Flushed()
	if err != nil {
		return false, err
	}
	if from := min(max(index, last-min(last, fitting)), flushed, last); from > first {
		if err := l.DeleteRange(first, from-1); err != nil {
			return false, err
		}
	}
	first, err = l.FirstIndex()
	return first >= index && l.Bytes() <= 4*keep, err
}

// Files is a Store in a data directory whose files can be replaced while it is in use.
type Files struct {
	dir    string
	logger hclog.Logger

	mu     sync.RWMutex // held exclusively while the store is replaced
	store  Store
	closed bool
}

// OpenFiles is like Open.
func OpenFiles(dir string, want Kind, logger hclog.Logger) (*Files, error) {
	store, err := Open(dir, want, logger)
	if err != nil {
		return nil, err
	}
	return &Files{dir: dir, logger: logger, store: store}, nil
}

// ErrLost reports that the log could not be opened again after a rewrite. The node must stop.
var ErrLost = errors.New("raftlog: the log did not open after it was rewritten")

// Rewrite copies the entries and votes to new files, because free pages and segments keep deleted entries.
// All other calls wait, so the log should be short. After a crash, the directory has one complete log.
func (f *Files) Rewrite() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	kind, err := In(f.dir)
	if err != nil || f.closed {
		return errors.Join(err, errors.New("raftlog: the log is not open"))
	}
	if err = f.store.Close(); err == nil {
		// A rename cannot replace a directory, so segments pass through a file of bbolt, and Open converts that.
		err = convert(f.dir, kind, Bolt, f.logger)
	}
	store, failed := Open(f.dir, kind, f.logger)
	if failed != nil {
		return fmt.Errorf("%w: %w", ErrLost, errors.Join(err, failed))
	}
	f.store = store
	return err
}

func using[T any](f *Files, fn func(Store) (T, error)) (T, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return fn(f.store)
}

func (f *Files) do(fn func(Store) error) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return fn(f.store)
}

// FirstIndex implements Store.
func (f *Files) FirstIndex() (uint64, error) { return using(f, Store.FirstIndex) }

// LastIndex implements Store.
func (f *Files) LastIndex() (uint64, error) { return using(f, Store.LastIndex) }

// GetLog implements Store.
func (f *Files) GetLog(index uint64, out *raft.Log) error {
	return f.do(func(s Store) error { return s.GetLog(index, out) })
}

// StoreLog implements Store.
func (f *Files) StoreLog(l *raft.Log) error { return f.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements Store.
func (f *Files) StoreLogs(logs []*raft.Log) error {
	return f.do(func(s Store) error { return s.StoreLogs(logs) })
}

// DeleteRange implements Store.
func (f *Files) DeleteRange(first, last uint64) error {
	return f.do(func(s Store) error { return s.DeleteRange(first, last) })
}

// Set implements Store.
func (f *Files) Set(key, value []byte) error {
	return f.do(func(s Store) error { return s.Set(key, value) })
}

// Get implements Store.
func (f *Files) Get(key []byte) ([]byte, error) {
	return using(f, func(s Store) ([]byte, error) { return s.Get(key) })
}

// SetUint64 implements Store.
func (f *Files) SetUint64(key []byte, value uint64) error {
	return f.do(func(s Store) error { return s.SetUint64(key, value) })
}

// GetUint64 implements Store.
func (f *Files) GetUint64(key []byte) (uint64, error) {
	return using(f, func(s Store) (uint64, error) { return s.GetUint64(key) })
}

// Close implements Store.
func (f *Files) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
	return f.store.Close()
}
