package raftlog

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	walfs "github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/weir-store/weir/internal/atomicfile"
	"github.com/weir-store/weir/storage"
)

const (
	// DirName is the directory of a log of the kind WAL.
	DirName = "raft.wal"
)

// segmentBytes is the size of a segment. Entries are deleted by whole segments, and one is
// allocated ahead, so a segment is small compared with the limit of the log; a new one costs a
// few syncs. Tests reduce the size.
var segmentBytes = 16 << 20

// The keys that Weir stores beside Raft's keys.
const (
	segmentsKey = "weir/segments" // the library's list of its segments
	endKey      = "weir/end"      // the newest entry, once the log is closed
)

// walStore is a Store that appends entries to segments, with one sync. Votes, and the list of
// segments, are in a sealed file of bbolt, because the library's own file could lose either
// unnoticed. The segments are verified before the library opens them: see recovery.
type walStore struct {
	*wal.WAL
	meta *bolt
}

func openWAL(data string, logger hclog.Logger) (kept, error) {
	dir := filepath.Join(data, DirName)
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return nil, fmt.Errorf("raftlog: %w", err)
	}
	meta, err := openBolt(dir)
	if err != nil {
		return nil, within(err)
	}
	// Votes must not vanish with the directory.
	err = atomicfile.SyncDir(data)
	if err == nil {
		err = recovery{dir: dir, meta: meta}.repair()
	}
	if err != nil {
		return nil, errors.Join(err, meta.Close())
	}
	w, err := wal.Open(dir, wal.WithMetaStore(ledger{meta}), wal.WithLogger(logger), wal.WithSegmentSize(segmentBytes),
		wal.WithSegmentFiler(segment.NewFiler(dir, files{walfs.New()})))
	if err != nil {
		return nil, errors.Join(segmentError(err), meta.Close())
	}
	return &walStore{w, meta}, nil
}

// within adds the log's directory to the name of a damaged file.
func within(err error) error {
	if c, ok := errors.AsType[*storage.Corruption](err); ok {
		return &storage.Corruption{Where: DirName + "/" + c.Where, What: c.What}
	}
	return err
}

// GetLog reads an entry. If the log must contain the entry and does not, that is damage. The
// library also returns deleted entries whose segment still exists.
func (w *walStore) GetLog(index uint64, out *raft.Log) (err error) {
	if first, err := w.FirstIndex(); err != nil || index < first {
		return cmp.Or(err, raft.ErrLogNotFound)
	}
	defer func() {
		if p := recover(); p != nil { // the library does not check lengths
			err = segmentDamaged("entry %d cannot be decoded: %v", index, p)
		}
	}()
	return segmentError(w.WAL.GetLog(index, out))
}

// segmentError returns a Corruption for an error that the library found in its files, and
// errors of the machine as they are.
func segmentError(err error) error {
	var machine *fs.PathError
	switch {
	case err == nil, errors.Is(err, raft.ErrLogNotFound), errors.Is(err, wal.ErrClosed):
		return err
	case errors.As(err, &machine) && !errors.Is(err, fs.ErrNotExist):
		return err
	}
	return segmentDamaged("%v", err)
}

func segmentDamaged(format string, a ...any) error {
	return &storage.Corruption{Where: DirName, What: fmt.Sprintf(format, a...)}
}

// DeleteRange deletes entries. If the deletion of a tail is interrupted, also by a full disk, a
// segment remains that the list does not describe: the next start repairs that, but the log
// must not be used before. So the error is not one that waits for room.
func (w *walStore) DeleteRange(first, last uint64) error {
	end, err := w.LastIndex()
	if err != nil {
		return err
	}
	if err := w.WAL.DeleteRange(first, last); err != nil && last >= end {
		return errors.New(err.Error())
	} else if err != nil {
		return err
	}
	return nil
}

func (w *walStore) Set(key, value []byte) error              { return w.meta.Set(key, value) }
func (w *walStore) Get(key []byte) ([]byte, error)           { return w.meta.Get(key) }
func (w *walStore) SetUint64(key []byte, value uint64) error { return w.meta.SetUint64(key, value) }
func (w *walStore) GetUint64(key []byte) (uint64, error)     { return w.meta.GetUint64(key) }

func (w *walStore) keys() []string {
	return slices.DeleteFunc(w.meta.keys(), func(k string) bool { return k == segmentsKey || k == endKey })
}

// Close also records where the log ends, so that a loss while it is closed is noticed.
func (w *walStore) Close() error {
	last, err := w.LastIndex()
	if errors.Is(err, wal.ErrClosed) {
		return nil
	}
	if err == nil {
		err = w.meta.SetUint64([]byte(endKey), last)
	}
	if full(err) {
		err = nil
	}
	return errors.Join(err, w.WAL.Close()) // which closes meta
}

// ledger stores the library's list of its segments.
type ledger struct{ *bolt }

func (l ledger) Load(string) (s types.PersistentState, err error) {
	b, err := l.Get([]byte(segmentsKey))
	if errors.Is(err, errAbsent) {
		return s, nil
	}
	if err == nil {
		err = json.Unmarshal(b, &s)
	}
	return s, err
}

func (l ledger) CommitState(s types.PersistentState) error {
	b, err := json.Marshal(s)
	if err != nil {
		return fmt.Errorf("raftlog: encode the list of segments: %w", err)
	}
	return l.Set([]byte(segmentsKey), b)
}

// GetStable and SetStable complete the interface. Raft's values are not stored through it.
func (l ledger) GetStable(key []byte) ([]byte, error) { return l.Get(key) }
func (l ledger) SetStable(key, value []byte) error    { return l.Set(key, value) }

// files creates the segment files. If the full size cannot be allocated, the file grows while
// it is written: otherwise the library would accept no more entries until it is opened again.
type files struct{ *walfs.FS }

func (f files) Create(dir, name string, size uint64) (types.WritableFile, error) {
	w, err := f.FS.Create(dir, name, size)
	if !full(err) {
		return w, err
	}
	if err := os.Remove(filepath.Join(dir, name)); err != nil {
		return nil, err
	}
	return f.FS.Create(dir, name, 0)
}

// closed reports whether a store was used after it was closed.
func closed(err error) bool {
	return errors.Is(err, bolterrors.ErrDatabaseNotOpen) || errors.Is(err, wal.ErrClosed)
}
