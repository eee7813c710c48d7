package apply

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// checkEvery is how often a Watchdog looks at the machine.
	checkEvery = time.Second
	// stalledChecks is the number of checks in a row that find the machine stalled before the node stops. After a pause of the
	// whole process, one check does.
	stalledChecks = 3
)

// Watchdog detects a machine that is stuck. A slow one is not: all nodes apply the same entries, also after a restart, so ending a
// node for a slow entry would end all of them, again and again. The zero value is ready, and safe for concurrent use.
type Watchdog struct {
	mu sync.Mutex
	// machine is nil while no entries are applied. first and last are their indexes.
	machine     machine.Machine
	first, last uint64
	// rows is the progress that was first seen at the time since.
	rows  uint64
	since time.Time
	// blamed is the time of the last call of BlameDisk.
	blamed time.Time
}

// Run calls fatal when the machine has made no progress for the given time. It returns then, or when ctx ends.
func (w *Watchdog) Run(ctx context.Context, limit time.Duration, fatal func(error)) {
	stalled := 0
	for tick := time.Tick(checkEvery); sleep.Until(ctx, tick); {
		stall := w.Stall()
		if stall.Stuck < limit {
			stalled = 0
			continue
		}
		stalled++
		if stalled == stalledChecks {
			fatal(fmt.Errorf("cluster: %s", stall))
			return
		}
	}
}

// begin starts to watch a machine that applies entries, until end is called.
func (w *Watchdog) begin(m machine.Machine, first, last uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.machine, w.first, w.last = m, first, last
	w.rows, w.since = m.Progress().Rows, time.Now()
}

func (w *Watchdog) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.machine = nil
}

// BlameDisk records that the disk is slow or hangs. The stall so far then does not count as stuck: a restart does not
// repair a disk, and disks that hang together would end all nodes.
func (w *Watchdog) BlameDisk() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.blamed = time.Now()
}

// Stall describes a machine that reads and writes no row.
type Stall struct {
	// Duration is the time since a call of Watchdog.Stall last found progress; 0 if no entry is being applied.
	Duration time.Duration
	// Stuck is the part of Duration since the disk was last found slow.
	Stuck time.Duration
	// First and Last are the indexes of the entries, and Operation is Progress.Operation.
	First, Last uint64
	Operation   string
}

// Stall returns the time for which the machine has made no progress.
func (w *Watchdog) Stall() Stall {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.machine == nil {
		return Stall{}
	}
	p := w.machine.Progress()
	if p.Rows != w.rows {
		w.rows, w.since = p.Rows, time.Now()
	}

	stall := Stall{Duration: time.Since(w.since), First: w.first, Last: w.last, Operation: p.Operation}
	stall.Stuck = min(stall.Duration, time.Since(w.blamed))
	return stall
}

// String returns the stall with its cause, as a sentence for operators.
func (s Stall) String() string {
	cause := "the storage engine does not accept writes; check whether the disk is full or broken"
	if s.Operation != "" {
		cause = fmt.Sprintf("the command %s waits for a read from the disk, or does not end because of a bug", s.Operation)
	}
	return fmt.Sprintf("no row was read or written for %s while applying the entries %d to %d: %s", s.Duration.Round(time.Second), s.First, s.Last, cause)
}
