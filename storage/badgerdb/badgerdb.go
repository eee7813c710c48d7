// Package badgerdb is the engine on disk: Badger in managed mode, with the revision as its
// timestamp. The caller's log is the only write-ahead log. Badger's tables are the checkpoint,
// and everything else is deleted at start. storage/DESIGN.md has the reasons.
package badgerdb

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/storage"
)

// ErrTooLarge is storage.ErrTooLarge. Nothing was written.
var ErrTooLarge = storage.ErrTooLarge

// DefaultMemTableSize suits a node with a gigabyte of memory or more.
const DefaultMemTableSize = 64 << 20

// Options configure an engine.
type Options struct {
	// MemTableSize is in bytes; 0 means the default. A batch can have 15 % of it, so all
	// replicas must use the same size.
	MemTableSize int64
	// Serving suits the replicas of a cluster: each flushes at other log entries than the others,
	// and compactions pause while they are not urgent.
	Serving bool
	// Still disables compaction, for an engine that is only read. Compaction would need
	// hundreds of megabytes of memory.
	Still bool
	// Quiet suits an engine with few writes: Apply compacts it when necessary, and it is idle
	// otherwise. Badger would check every 25 ms whether there is something to compact.
	Quiet bool
	// Headroom is the free space in bytes that the caller keeps on the disk; 0 means half of the space that is free now.
	// With up to 4 GiB, more of it lets compactions rewrite less.
	Headroom int64
	// AllowsCompact reports whether a row shows that only programs which read compact frames can use the state. The engine
	// writes such frames after that row. The row itself stays readable for other programs, so that they can refuse the state.
	// If it is nil, the engine reads compact frames and writes none.
	AllowsCompact func(key, value []byte) bool
	// Logger receives Badger's messages; nil drops them.
	Logger *slog.Logger

	faults faults
}

// faults disable safeguards, so that tests can show the failure that each prevents.
type faults struct {
	trustLogs   bool // keep *.mem at start
	unverified  bool // let Badger verify blocks when it reads them
	halfVisible bool // publish a batch before it is written
}

// DB implements storage.Engine in one directory.
type DB struct {
	dir    string
	opts   Options
	lock   *os.File
	failed atomic.Pointer[error] // the first fatal error
	// rewritten is the revision at which the last Rewrite began.
	rewritten atomic.Uint64
	// writeTime is the time that Apply has taken since the last LimitReplay. The lock writing guards it.
	writeTime time.Duration

	writing   sync.Mutex // held by Apply, Flush, Replace and Close; taken before mu
	mu        sync.Mutex // guards all fields below, and references of generations
	current   *generation
	retired   map[*generation]struct{} // replaced, but still in use
	published uint64
	durable   uint64 // the highest result of Durable so far
	numbered  uint64 // the newest generation that was begun
	closed    bool
}

var _ storage.Engine = (*DB)(nil)

// Open opens the engine in a directory and creates the directory if necessary. It starts at
// the newest revision that was completely on disk. It returns a Corruption, or an error of
// Badger, if the files differ from what was written.
func Open(dir string, o Options) (*DB, error) {
	o.MemTableSize = cmp.Or(o.MemTableSize, DefaultMemTableSize)
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("badgerdb: %w", err)
	}
	free, _, err := measure(dir)
	if err != nil {
		return nil, err
	}
	o.Headroom = cmp.Or(o.Headroom, free/2)
	lock, err := lockDir(dir)
	if err != nil {
		return nil, err
	}
	g, err := openCurrent(dir, o)
	if err != nil {
		return nil, errors.Join(err, unlock(lock))
	}
	d := &DB{dir: dir, opts: o, lock: lock, current: g, retired: map[*generation]struct{}{}}
	d.published, err = g.readMarker()
	if err != nil {
		return nil, errors.Join(err, g.close(), unlock(lock))
	}
	d.durable = g.tablesMax()
	g.setDiscard(g.discardable(d.published))
	return d, nil
}

// Published implements storage.Engine.
func (d *DB) Published() uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.published
}

// Durable implements storage.Engine: the highest revision in any table. Memtables become
// tables in order, and each batch is in one of them, so all lower revisions are in tables too.
func (d *DB) Durable() uint64 {
	g, err := d.acquire()
	if err != nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		return d.durable
	}
	defer d.release(g)
	g.mu.RLock()
	highest := g.tablesMax()
	g.mu.RUnlock()
	d.mu.Lock()
	defer d.mu.Unlock()
	if g == d.current {
		d.durable = max(d.durable, highest)
	}
	return d.durable
}

// Close implements storage.Engine. Snapshots return ErrClosed afterwards.
func (d *DB) Close() error {
	d.writing.Lock()
	defer d.writing.Unlock()
	d.mu.Lock()
	if d.closed {
		d.mu.Unlock()
		return nil
	}
	d.closed = true
	current, retired := d.current, d.retired
	d.retired = nil
	d.mu.Unlock()

	err := current.close()
	for g := range retired {
		err = errors.Join(err, g.close(), os.RemoveAll(g.dir))
	}
	if err == nil && d.err() == nil {
		d.mu.Lock()
		d.durable = d.published
		d.mu.Unlock()
	}
	return errors.Join(err, unlock(d.lock))
}

// Err returns the error after which the engine rejects all calls; nil while it works. Nodes
// that only read detect damage here.
func (d *DB) Err() error { return d.err() }

// err returns the error that all calls return, or nil.
func (d *DB) err() error {
	if p := d.failed.Load(); p != nil {
		return *p
	}
	return nil
}

// fail makes all further calls return the error, and returns it.
func (d *DB) fail(err error) error {
	d.failed.CompareAndSwap(nil, &err)
	return err
}

// acquire returns the current generation with an additional reference.
func (d *DB) acquire() (*generation, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.checkUsable(); err != nil {
		return nil, err
	}
	d.current.refs++
	return d.current, nil
}

// checkUsable returns the error that all calls return, or nil. d.mu must be held.
func (d *DB) checkUsable() error {
	if err := d.err(); err != nil {
		return err
	}
	if d.closed {
		return storage.ErrClosed
	}
	return nil
}

// release drops a reference. The last one of a replaced generation removes its files.
func (d *DB) release(g *generation) {
	d.mu.Lock()
	g.refs--
	_, retired := d.retired[g]
	last := retired && g.refs == 0
	if last {
		delete(d.retired, g)
	}
	d.mu.Unlock()
	if last {
		d.remove(g)
	}
}

// remove closes and deletes a replaced generation. After an error, the next start deletes the
// rest.
func (d *DB) remove(g *generation) {
	if err := errors.Join(g.close(), pointRemove.Hit(), os.RemoveAll(g.dir)); err != nil {
		d.opts.Logger.Warn("failed to remove old generation", "generation", filepath.Base(g.dir), "error", err)
	}
}
