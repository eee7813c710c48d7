package badgerdb

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sync"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"github.com/weir-store/weir/internal/atomicfile"
	"github.com/weir-store/weir/storage"
)

// formatVersion is stored in Badger's manifest. It changes with the layout of stored keys and
// frames.
const formatVersion = 1

// tableSize is the size of the smallest tables that compactions write.
const tableSize = 8 << 20

// generation is one Badger directory. Flush closes and reopens it while snapshots and cursors
// exist: each read holds mu shared and uses the current handle. This is correct because a
// revision never changes.
type generation struct {
	number uint64
	dir    string
	opts   Options
	frames framer     // used by one writer at a time
	replay replayWork // guarded by DB.writing

	mu    sync.RWMutex // held shared by reads, exclusively while the handle changes
	db    *badger.DB   // nil once closed
	pacer *pacer       // of db
	epoch uint64       // counts handles

	cursorMu sync.Mutex
	cursors  map[*cursor]struct{} // cursors with an open iterator

	// Guarded by DB.mu.
	refs int
	open map[uint64]int // number of snapshots by revision
}

// openCurrent opens the current generation, or creates the first one.
func openCurrent(dir string, o Options) (*generation, error) {
	number, err := readPointer(dir)
	if err != nil {
		return nil, err
	}
	if number == 0 {
		return createFirst(dir, o)
	}
	g := newGeneration(dir, number, o)
	if !o.faults.unverified {
		if err := g.verifyManifest(); err != nil {
			return nil, err
		}
	}
	if !o.faults.trustLogs {
		if err := removeUnused(g.dir); err != nil {
			return nil, err
		}
	}

	// A killed process may have switched the pointer without a sync.
	if err := atomicfile.SyncDir(dir); err != nil {
		return nil, fmt.Errorf("badgerdb: %w", err)
	}
	if err := removeOthers(dir, number); err != nil {
		return nil, err
	}
	if err := g.openHandle(); err != nil {
		return nil, err
	}
	return g, nil
}

// checkNoTables returns an error if a directory without a pointer has tables. The pointer was lost then.
func checkNoTables(dir string) error {
	tables, err := glob(dir, dirPrefix+"*/*.sst")
	if err != nil {
		return fmt.Errorf("badgerdb: %w", err)
	}
	if len(tables) > 0 {
		return &storage.Corruption{Where: pointerName, What: "missing although there is data"}
	}
	return nil
}

// createFirst creates generation 1. The pointer is written before any data.
func createFirst(dir string, o Options) (*generation, error) {
	if err := checkNoTables(dir); err != nil {
		return nil, err
	}
	if err := removeOthers(dir, 0); err != nil {
		return nil, err
	}
	g := newGeneration(dir, 1, o)
	if err := g.openHandle(); err != nil {
		return nil, err
	}
	if err := errors.Join(pointFirst.Hit(), atomicfile.SyncDir(g.dir), writePointer(dir, 1)); err != nil {
		return nil, errors.Join(err, g.close())
	}
	return g, nil
}

// removeUnused deletes all files of Badger besides the tables and their list; it creates them again. After a crash, the
// memtable logs may contain later writes and lack earlier ones, and the caller's log has them all. The other files
// contain no data, but Badger does not open if a crash has left a value log without its header.
func removeUnused(dir string) error {
	for _, pattern := range []string{"*.mem", "*.vlog", "DISCARD", badger.KeyRegistryFileName} {
		paths, err := glob(dir, pattern)
		if err != nil {
			return fmt.Errorf("badgerdb: %w", err)
		}

		for _, path := range paths {
			if err := os.Remove(path); err != nil {
				return fmt.Errorf("badgerdb: %w", err)
			}
		}
	}
	return atomicfile.SyncDir(dir)
}

// glob returns the paths below dir that match a pattern. filepath.Glob would take brackets in the name of dir for a pattern too.
func glob(dir, pattern string) ([]string, error) {
	paths, err := fs.Glob(os.DirFS(dir), pattern)
	for i, path := range paths {
		paths[i] = filepath.Join(dir, path)
	}
	return paths, err
}

func newGeneration(dir string, number uint64, o Options) *generation {
	return &generation{
		number: number, dir: generationDir(dir, number), opts: o, frames: framer{allows: o.AllowsCompact},
		cursors: map[*cursor]struct{}{}, open: map[uint64]int{},
	}
}

// compactors returns the number of goroutines that compact tables.
func (o *Options) compactors() int {
	if o.Still || o.Quiet {
		return 0
	}
	return 2
}

// settings returns the options described in storage/DESIGN.md: no write-ahead log and no value
// log. Verification is off, because the tables were verified before. Badger would repeat it on
// each flush, and it treats a damaged block as a missing one.
func (g *generation) settings() badger.Options {
	checking := options.NoVerification
	if g.opts.faults.unverified {
		checking = options.OnBlockRead
	}
	return badger.DefaultOptions(g.dir).
		WithLogger(logger{g.opts.Logger}).
		WithBypassLockGuard(true). // lockDir locks the directory; for Badger's lock see unlock
		WithMetricsEnabled(false).
		WithSyncWrites(false).
		WithDetectConflicts(false).
		WithCompactL0OnClose(false).
		WithMemTableSize(g.opts.memTableSize()).
		WithNumMemtables(3).
		WithBaseTableSize(tableSize).
		WithBaseLevelSize(g.opts.baseLevelSize()).
		WithNumCompactors(g.opts.compactors()).
		WithValueThreshold(min(maxValue, g.opts.MemTableSize/10)).
		WithValueLogFileSize(16 << 20).
		WithCompression(options.None).
		WithBlockCacheSize(0).
		WithIndexCacheSize(0).
		WithChecksumVerificationMode(checking).
		WithNumVersionsToKeep(math.MaxInt32).
		WithExternalMagic(formatVersion)
}

func (g *generation) openHandle() error { return g.openWith(g.settings()) }

func (g *generation) openWith(settings badger.Options) error {
	p := newPacer(settings.Logger)
	db, err := badger.OpenManaged(settings.WithLogger(p))
	if err != nil {
		return fmt.Errorf("badgerdb: open %s: %w", filepath.Base(g.dir), err)
	}
	if g.opts.Serving {
		p.start(db)
	}
	g.db, g.pacer = db, p
	g.replay = replayWork{}
	g.epoch++
	return nil
}

// close flushes and closes the handle. Cursors and snapshots return ErrClosed afterwards.
func (g *generation) close() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.closeHandle()
}

func (g *generation) closeHandle() error {
	if g.db == nil {
		return nil
	}
	g.cursorMu.Lock()
	for c := range g.cursors {
		c.drop()
	}
	clear(g.cursors)
	g.cursorMu.Unlock()
	g.pacer.stop()
	err := g.db.Close()
	g.db = nil
	if err != nil {
		return fmt.Errorf("badgerdb: close %s: %w", filepath.Base(g.dir), err)
	}
	return nil
}

// flush writes all memtables to tables by closing and reopening Badger, which has no call for
// it that is safe with concurrent reads.
func (g *generation) flush(discard uint64) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.db == nil {
		return storage.ErrClosed
	}
	if err := errors.Join(pointFlush.Hit(), g.closeHandle(), pointReopen.Hit()); err != nil {
		return err
	}
	if err := g.openHandle(); err != nil {
		return err
	}
	g.db.SetDiscardTs(discard)
	return pointFlushed.Hit()
}

// tablesMax returns the highest revision in any table.
func (g *generation) tablesMax() uint64 {
	if g.db == nil {
		return 0
	}
	var highest uint64
	for _, t := range g.db.Tables() {
		highest = max(highest, t.MaxVersion)
	}
	return highest
}

// quietTables is the number of uncompacted tables at which a quiet engine compacts. Badger accepts
// no writes with 15, and up to three more are being written.
const quietTables = 8

// compactIfCrowded compacts a quiet engine that has too many uncompacted tables.
func (g *generation) compactIfCrowded() error {
	if !g.opts.Quiet {
		return nil
	}
	g.mu.RLock()
	defer g.mu.RUnlock()
	if g.db == nil || g.db.Levels()[0].NumTables < quietTables {
		return nil
	}
	if err := g.db.Flatten(1); err != nil {
		return fmt.Errorf("badgerdb: compact: %w", err)
	}
	return nil
}

// readMarker reads the engine's own row, with which every batch ends, after the handle was
// opened. Its revision is the published one. If there are newer revisions, a table was lost.
func (g *generation) readMarker() (uint64, error) {
	g.mu.RLock()
	defer g.mu.RUnlock()
	txn := g.db.NewTransactionAt(math.MaxUint64, false)
	defer txn.Discard()
	item, err := txn.Get([]byte{markPrefix})
	newest := g.db.MaxVersion()
	if errors.Is(err, badger.ErrKeyNotFound) {
		if newest != 0 {
			return 0, &storage.Corruption{Where: filepath.Base(g.dir), What: "marker is missing"}
		}
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("badgerdb: read marker: %w", err)
	}
	frame, err := item.ValueCopy(nil)
	if err != nil {
		return 0, fmt.Errorf("badgerdb: read marker: %w", err)
	}
	if _, _, err := openFrame(frame, []byte{markPrefix}, item.Version(), new([]byte)); err != nil {
		return 0, err
	}
	if item.Version() != newest {
		return 0, &storage.Corruption{Where: filepath.Base(g.dir), What: "marker does not have the newest revision"}
	}
	return item.Version(), nil
}

// setDiscard allows compaction to drop older versions of volatile keys.
func (g *generation) setDiscard(revision uint64) {
	g.mu.RLock()
	defer g.mu.RUnlock()
	if g.db != nil {
		g.db.SetDiscardTs(revision)
	}
}

// discardWindow is the number of revisions that may be published between reading Published and
// opening a snapshot.
const discardWindow = 4096

// discardable returns the revision up to which compaction may drop older versions of volatile
// keys: below all open snapshots and those that are about to be opened. DB.mu must be held.
func (g *generation) discardable(published uint64) uint64 {
	lowest := published - min(published, discardWindow)
	for r := range g.open {
		lowest = min(lowest, r)
	}
	return lowest
}
