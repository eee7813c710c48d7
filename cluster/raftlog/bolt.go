package raftlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/weir-store/weir/internal/atomicfile"
)

// The buckets of the file, as raft-boltdb names them.
var (
	entriesBucket = []byte("logs")
	stableBucket  = []byte("conf")
)

// errAbsent reports a missing key. Raft recognizes it by its text alone.
var errAbsent = errors.New("not found")

// bolt is a Store in one file of raft-boltdb. It adds a seal to each transaction: see openSeal.
// Indexes, terms and votes are read from memory, which cannot be damaged unnoticed.
type bolt struct {
	db      *raftboltdb.BoltStore
	file    *os.File   // the library's own
	writing sync.Mutex // held by one write; guards state and failed
	state   state
	failed  error // if it is set, nothing more is written
	mu      sync.RWMutex
	held    held // changed while both are held
}

// held is the content of a file.
type held struct {
	entries ranges
	stable  map[string][]byte // Raft's own values
}

// state is the progress of a file between its two forms.
type state struct {
	form      form
	written   uint64 // the number of the newest transaction
	announced bool   // the seal announces a transaction that did not follow
}

// form is the kind of seals that a file has.
type form int

const (
	// unsealed is a new file, or one that a version without seals wrote last.
	unsealed form = iota
	// closedForm has the closedSeal alone.
	closedForm
	// openForm has the closedSeal with fileInUse and, after the first write, the
	// openSeal.
	openForm
	// closing has a valid closedSeal, but the openSeal was not deleted yet.
	closing
)

// OpenBolt opens a Store in one bbolt file. It returns a Corruption if the file is not what was
// written.
func OpenBolt(dir string) (Store, error) { return openBolt(dir) }

func openBolt(dir string) (*bolt, error) {
	path := filepath.Join(dir, FileName)
	found, err := Verify(path)
	if err != nil {
		return nil, err
	}
	if found.form == unsealed {
		if found.state, err = initialize(path, found.held); err != nil {
			return nil, fmt.Errorf("raftlog: initialize %s: %w", FileName, err)
		}
	}

	// bbolt syncs the content of a new file, but not its name.
	if err := atomicfile.SyncDir(dir); err != nil {
		return nil, fmt.Errorf("raftlog: %w", err)
	}

	b := &bolt{held: found.held, state: found.state}
	options := boltOptions()
	options.OpenFile = func(name string, flag int, mode os.FileMode) (f *os.File, err error) {
		// At open, raft-boltdb commits a transaction that creates the buckets and
		// has no seal, unless the file is read-only. It reads this option later than
		// bbolt, which has read it before it opens the file.
		options.ReadOnly = true
		b.file, err = os.OpenFile(name, flag, mode)
		return b.file, err
	}
	b.db, err = raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: options})
	if err != nil {
		return nil, fmt.Errorf("raftlog: open %s: %w", FileName, err)
	}
	if err := b.unchanged(); err != nil {
		return nil, errors.Join(fmt.Errorf("raftlog: open %s: %w", FileName, err), b.db.Close())
	}
	return b, nil
}

func boltOptions() *bbolt.Options {
	return &bbolt.Options{
		Timeout: lockTimeout,
		// The list of free pages is rebuilt at open instead of written with
		// every commit.
		NoFreelistSync: true,
		FreelistType:   bbolt.FreelistMapType,
	}
}

// initialize creates the buckets and the closedSeal in one transaction, which
// raft-boltdb cannot do.
func initialize(path string, h held) (s state, err error) {
	db, err := bbolt.Open(path, 0o600, boltOptions())
	if err != nil {
		return s, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	err = db.Update(func(tx *bbolt.Tx) error {
		entries, err := tx.CreateBucketIfNotExists(entriesBucket)
		if err != nil {
			return err
		}
		stable, err := tx.CreateBucketIfNotExists(stableBucket)
		if err != nil {
			return err
		}
		s = state{form: closedForm, written: uint64(tx.ID())}
		return errors.Join(entries.SetSequence(sealedSequence), stable.Put(sealKey, closedSealOf(h, s.written).encode()))
	})
	return s, err
}

// unchanged returns an error if the newest transaction in the file is not the expected one.
func (b *bolt) unchanged() error {
	p, err := openPages(b.file)
	if err == nil && p.written != b.state.written {
		err = fmt.Errorf("transaction %d is in the file; expected %d", p.written, b.state.written)
	}
	return err
}

func (b *bolt) keys() []string { return slices.Sorted(maps.Keys(b.now().stable)) }

func (b *bolt) now() held {
	b.mu.RLock()
	defer b.mu.RUnlock()
	return b.held
}

func (b *bolt) FirstIndex() (uint64, error) { return b.now().entries.bounds().First, nil }

func (b *bolt) LastIndex() (uint64, error) { return b.now().entries.bounds().Last, nil }

// GetLog reads an entry. If the log must contain the entry and does not, that is damage.
func (b *bolt) GetLog(index uint64, out *raft.Log) error {
	if !b.now().entries.has(index) {
		return raft.ErrLogNotFound
	}
	err := b.read(index, out)
	if !errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	b.writing.Lock() // it may just have been deleted
	defer b.writing.Unlock()
	if err = b.read(index, out); errors.Is(err, raft.ErrLogNotFound) && b.now().entries.has(index) {
		return damaged("entry %d is gone", index)
	}
	return err
}

func (b *bolt) read(index uint64, out *raft.Log) error {
	err := intact(func() error { return b.db.GetLog(index, out) })
	if err == nil || errors.Is(err, raft.ErrLogNotFound) || closed(err) {
		return err
	}
	return damaged("entry %d cannot be read: %v", index, err)
}

func (b *bolt) StoreLog(l *raft.Log) error { return b.StoreLogs([]*raft.Log{l}) }

func (b *bolt) StoreLogs(logs []*raft.Log) error {
	b.writing.Lock()
	defer b.writing.Unlock()
	next := b.now()
	next.entries = slices.Clone(next.entries)
	for _, l := range logs {
		next.entries = next.entries.add(l.Index)
	}
	return b.write(logs, next)
}

// DeleteRange announces the deletion in a seal, because the library deletes in a
// transaction that cannot write one.
func (b *bolt) DeleteRange(first, last uint64) error {
	b.writing.Lock()
	defer b.writing.Unlock()
	next := b.now()
	next.entries = next.entries.without(first, last)
	bounds := next.entries.bounds()
	if bounds == b.now().entries.bounds() {
		return nil // there are no such entries
	}
	err := b.commitAnnounced(bounds, func() error { return b.db.DeleteRange(first, min(last, sealIndex-1)) })
	if err != nil {
		return err
	}
	b.hold(next)
	return nil
}

func (b *bolt) Set(key, value []byte) error {
	b.writing.Lock()
	defer b.writing.Unlock()
	next := b.now()
	stable := maps.Collect(maps.All(next.stable))
	stable[string(key)] = bytes.Clone(value)
	next.stable = stable
	return b.write(nil, next)
}

func (b *bolt) SetUint64(key []byte, value uint64) error { return b.Set(key, indexKey(value)) }

func (b *bolt) Get(key []byte) ([]byte, error) {
	value, ok := b.now().stable[string(key)]
	if !ok {
		return nil, errAbsent
	}
	return bytes.Clone(value), nil
}

func (b *bolt) GetUint64(key []byte) (uint64, error) {
	value, err := b.Get(key)
	if err != nil {
		return 0, err
	}
	if len(value) != 8 {
		return 0, damaged("%s is not a number", key)
	}
	return binary.BigEndian.Uint64(value), nil
}

// Close writes the closed form of the file. If the disk is full, the file keeps the open form,
// which the next start reads as well.
func (b *bolt) Close() error {
	b.writing.Lock()
	defer b.writing.Unlock()
	var err error
	if b.failed == nil && b.state.form != closedForm {
		err = b.settle()
	}
	if full(err) {
		err = nil
	}
	b.failed = bolterrors.ErrDatabaseNotOpen
	return errors.Join(err, b.db.Close())
}

func (b *bolt) hold(next held) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.held = next
}

func indexKey(index uint64) []byte { return binary.BigEndian.AppendUint64(nil, index) }
