package gctuner

import (
	"context"
	"runtime/debug"
	"time"

	"github.com/weir-store/weir/internal/sleep"
)

const (
	// idleAfter is the time without activity after which unused memory is returned to the system, if there are at least
	// minUnused bytes. Touching it again is expensive, so a node that works keeps it, however slowly it allocates.
	idleAfter = 3 * time.Minute
	minUnused = 32 << 20
	pollEvery = 15 * time.Second
)

// ReleaseWhenIdle returns unused memory to the system while the result of activity stays the same, until the context ends.
// Like Start, it does nothing if the environment variable GOGC is set.
func ReleaseWhenIdle(ctx context.Context, activity func() uint64) {
	if enabled() {
		whileIdle(ctx, activity, release)
	}
}

// whileIdle calls fn regularly once there has been no activity for idleAfter. Scrubs and backups leave garbage then too.
func whileIdle(ctx context.Context, activity func() uint64, fn func()) {
	last, since := activity(), time.Now()
	for tick := time.Tick(pollEvery); sleep.Until(ctx, tick); {
		if now := activity(); now != last {
			last, since = now, time.Now()
		} else if time.Since(since) >= idleAfter {
			fn()
		}
	}
}

// release returns unused memory to the system.
func release() {
	if unused() >= minUnused {
		debug.FreeOSMemory()
	}
}

// unused returns the number of bytes that are free or garbage.
func unused() uint64 {
	live, objects := read("/gc/heap/live:bytes"), read("/memory/classes/heap/objects:bytes")
	return read("/memory/classes/heap/free:bytes") + max(live, objects) - live
}
