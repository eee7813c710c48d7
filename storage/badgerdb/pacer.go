package badgerdb

import (
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dgraph-io/badger/v4"
)

const (
	// tableMerged is part of the debug message that a compaction logs after each table, without holding a lock.
	tableMerged = "LOG Compact. Added"
	// Badger starts a compaction at relaxedTables uncompacted tables, and accepts no writes at 15. The pauses get shorter from
	// there on, and end at urgentTables.
	relaxedTables = 5
	urgentTables  = 10
	// pacedRate is the number of bytes per second that compactions write with the longest pauses.
	pacedRate = 10 << 20
)

// pacer spreads the compactions of one handle over time, so that they leave the processors and the disk to requests. Badger
// has no rate limit, and its logger is the only code of ours that a compaction calls.
type pacer struct {
	badger.Logger
	db      atomic.Pointer[badger.DB] // nil until it is open
	turn    sync.Mutex                // held during a pause, so that concurrent compactions share the rate
	paused  atomic.Int64              // number of pauses
	written atomic.Bool               // whether a batch was written since the last pause began
	stopped chan struct{}
	// stop ends all pauses for good. Closing a handle waits for its compactions.
	stop func()
}

func newPacer(log badger.Logger) *pacer {
	stopped := make(chan struct{})
	return &pacer{Logger: log, stopped: stopped, stop: sync.OnceFunc(func() { close(stopped) })}
}

// start paces the compactions of db, whose logger is p.
func (p *pacer) start(db *badger.DB) { p.db.Store(db) }

// noteWrite records that a batch is written.
func (p *pacer) noteWrite() { p.written.Store(true) }

// Debugf pauses a compaction that has finished a table, if the engine is busy. Otherwise it should finish soon: Badger frees
// the buffers of its tables only while no compaction runs.
func (p *pacer) Debugf(format string, _ ...any) {
	db := p.db.Load()
	if db == nil || !strings.Contains(format, tableMerged) {
		return
	}
	p.turn.Lock()
	defer p.turn.Unlock()
	if !p.written.Swap(false) {
		return
	}
	p.paused.Add(1)
	select {
	case <-time.After(pauseAt(db.Levels()[0].NumTables)):
	case <-p.stopped:
	}
}

// pauseAt returns the pause after a table, given the number of uncompacted tables.
func pauseAt(uncompacted int) time.Duration {
	const longest, steps = time.Second * tableSize / pacedRate, urgentTables - relaxedTables
	return longest * time.Duration(min(max(urgentTables-uncompacted, 0), steps)) / steps
}
