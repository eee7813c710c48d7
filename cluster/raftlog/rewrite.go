package raftlog

import (
	"errors"
	"fmt"
	"sync"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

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
