package raftlog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/internal/atomicfile"
)

// Kind is the format of the log of a data directory.
type Kind string

const (
	// Bolt is one file of bbolt, FileName.
	Bolt Kind = "bolt"
	// WAL is a directory of files that are only appended to, DirName.
	WAL Kind = "wal"
)

// name returns the name of a log of the kind in the data directory.
func (k Kind) name() string {
	if k == WAL {
		return DirName
	}
	return FileName
}

// file returns a path in the data directory that exists if there is a log of the kind.
func (k Kind) file() string {
	if k == WAL {
		return filepath.Join(DirName, FileName)
	}
	return FileName
}

// Verify reads a log that no process has open, and changes nothing. It returns damage as a
// Corruption, and nil if there is no log.
func (k Kind) Verify(dir string) error {
	if k == WAL {
		return verifyWAL(dir)
	}
	_, err := Verify(filepath.Join(dir, FileName))
	return err
}

// fresh returns the name under which a log is built that replaces one of the other kind. It
// exists until the old one is removed.
func (k Kind) fresh() string { return k.name() + ".new" }

// nameOf returns the name of the log in a store, for messages.
func nameOf(s Store) string {
	if g, ok := s.(*guarded); ok {
		s = g.Store
	}
	if f, ok := s.(*Files); ok {
		s, _ = using(f, func(s Store) (Store, error) { return s, nil })
	}
	if _, ok := s.(*walStore); ok {
		return WAL.name()
	}
	return Bolt.name()
}

// Names returns the names of all logs in a data directory.
func Names() []string { return []string{FileName, DirName} }

// In returns the kind of the log in a data directory; empty if there is none.
func In(dir string) (Kind, error) {
	has := map[Kind]bool{}
	for _, k := range []Kind{Bolt, WAL} {
		_, err := os.Stat(filepath.Join(dir, k.file()))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return "", fmt.Errorf("raftlog: %w", err)
		}
		has[k] = err == nil
	}
	_, err := os.Stat(filepath.Join(dir, WAL.fresh()))
	converted := err == nil // the log of bbolt is about to be removed
	switch {
	case has[WAL] && (converted || !has[Bolt]):
		return WAL, nil
	case has[WAL]:
		if _, err := os.Stat(filepath.Join(dir, Bolt.fresh())); err != nil {
			return "", damaged("there is a log in %s too", DirName)
		}
		return Bolt, nil
	case has[Bolt]:
		return Bolt, nil
	}
	return "", nil
}

// initialPages is the size with which bbolt creates a file, in a write that a crash can tear. The first transaction
// makes the file larger.
const initialPages = 4

// Unwritten returns the name of the log's file in a data directory if the file is too short to contain a transaction.
// Otherwise it returns an empty name.
func Unwritten(dir string) (string, error) {
	kind, err := In(dir)
	if err != nil || kind == "" {
		return "", err
	}

	info, err := os.Stat(filepath.Join(dir, kind.file()))
	if err != nil {
		return "", fmt.Errorf("raftlog: %w", err)
	}
	if info.Size() > int64(initialPages*os.Getpagesize()) {
		return "", nil
	}
	return kind.file(), nil
}

// Open opens the log of a data directory. It converts a log of another kind than wanted. If no
// kind is wanted, the log keeps its kind, and a new one uses bbolt.
func Open(dir string, want Kind, logger hclog.Logger) (Store, error) {
	if err := settle(dir); err != nil {
		return nil, err
	}
	have, err := In(dir)
	if err != nil {
		return nil, err
	}
	switch {
	case have == "" && want == "":
		want = Bolt
	case want == "":
		want = have
	case have != "" && have != want:
		logger.Info("converting the log", "from", have, "to", want)
		if err := convert(dir, have, want, logger); err != nil {
			return nil, fmt.Errorf("raftlog: convert the log from %s to %s: %w", have, want, err)
		}
	}
	return want.open(dir, logger)
}

// kept is a Store that lists Raft's keys in it.
type kept interface {
	Store
	keys() []string
}

func (k Kind) open(dir string, logger hclog.Logger) (kept, error) {
	if k == WAL {
		return openWAL(dir, logger)
	}
	return openBolt(dir)
}

// convert replaces the log of a directory by one of another kind, or one of bbolt by a new one, with the same content. One of
// them is complete at any moment, and settle decides which one is used.
func convert(dir string, from, to Kind, logger hclog.Logger) (err error) {
	fresh := filepath.Join(dir, to.fresh())
	if err := os.Mkdir(fresh, 0o700); err != nil {
		return err
	}
	source, err := from.open(dir, logger)
	if err != nil {
		return err
	}
	target, err := to.open(fresh, logger)
	if err != nil {
		return errors.Join(err, source.Close())
	}
	if err := errors.Join(copyLog(source, target), source.Close(), target.Close()); err != nil {
		return err
	}
	if err := errors.Join(atomicfile.SyncDir(fresh), atomicfile.SyncDir(dir)); err != nil {
		return err
	}
	if err := os.Rename(filepath.Join(fresh, to.name()), filepath.Join(dir, to.name())); err != nil {
		return err
	}
	if err := atomicfile.SyncDir(dir); err != nil {
		return err
	}
	return settle(dir)
}

// settle ends an interrupted conversion: it removes the new log if that is not in its place
// yet, and the old one otherwise.
func settle(dir string) error {
	for _, k := range []Kind{Bolt, WAL} {
		fresh := filepath.Join(dir, k.fresh())
		if _, err := os.Stat(fresh); errors.Is(err, os.ErrNotExist) {
			continue
		}

		// A killed process may have moved the new log without a sync.
		if err := atomicfile.SyncDir(dir); err != nil {
			return fmt.Errorf("raftlog: %w", err)
		}

		gone := filepath.Join(fresh, k.name())
		// A start that was interrupted may have left something under the name of a log. Only a
		// complete log, which was moved there, replaces the old one.
		_, moved := os.Stat(gone)
		_, whole := os.Stat(filepath.Join(dir, k.file()))
		if errors.Is(moved, os.ErrNotExist) && whole == nil {
			old := Bolt
			if k == Bolt {
				old = WAL
			}
			gone = filepath.Join(dir, old.name())
		}
		// The removal must be durable before the directory no longer shows a conversion.
		if err := errors.Join(os.RemoveAll(gone), atomicfile.SyncDir(dir)); err != nil {
			return fmt.Errorf("raftlog: %w", err)
		}
		if err := errors.Join(os.RemoveAll(fresh), atomicfile.SyncDir(dir)); err != nil {
			return fmt.Errorf("raftlog: %w", err)
		}
	}
	return nil
}

// copyBatch is the number of entries that are copied with one sync.
const copyBatch = 256

func copyLog(from, to kept) error {
	for _, key := range from.keys() {
		value, err := from.Get([]byte(key))
		if err != nil {
			return err
		}
		if err := to.Set([]byte(key), value); err != nil {
			return err
		}
	}
	first, err := from.FirstIndex()
	if err != nil {
		return err
	}
	last, err := from.LastIndex()
	if err != nil || last == 0 {
		return err
	}
	for i := first; i <= last; {
		var logs []*raft.Log
		for ; i <= last && len(logs) < copyBatch; i++ {
			l := &raft.Log{}
			if err := from.GetLog(i, l); err != nil {
				return err
			}
			logs = append(logs, l)
		}
		if err := to.StoreLogs(logs); err != nil {
			return err
		}
	}
	return nil
}
