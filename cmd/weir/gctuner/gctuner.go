// Package gctuner limits the garbage in the heap of a node. Most of the heap consists of memtables, which the collector need
// not scan, so it can run more often than Go assumes. By default, garbage could take as much memory as all live data.
package gctuner

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

const (
	// MaxGarbage is the number of bytes by which the heap can grow between two collections.
	MaxGarbage = 128 << 20
	// defaultPercent is the value of GOGC when it is not set. The heap never grows by more than that.
	defaultPercent = 100
)

// Start adjusts the collector after each collection, until the process ends. It changes nothing if the environment variable
// GOGC is set.
func Start() {
	if enabled() {
		adjust(defaultPercent)
	}
}

func enabled() bool { return os.Getenv("GOGC") == "" }

// sentinel is unreachable from its allocation on, so the next collection finds it. It is too large to share an allocation.
type sentinel [64]byte

// adjust sets the percentage for the current heap, and is called again after the next collection.
func adjust(current int) {
	p := percent(read("/gc/heap/live:bytes"))
	if p != current {
		debug.SetGCPercent(p)
	}
	runtime.AddCleanup(new(sentinel), adjust, p)
}

// percent returns the growth, as a percentage of the live bytes, that corresponds to MaxGarbage.
func percent(live uint64) int {
	return int(min(defaultPercent, max(1, defaultPercent*MaxGarbage/max(1, live))))
}

func read(metric string) uint64 {
	s := []metrics.Sample{{Name: metric}}
	metrics.Read(s)
	return s[0].Value.Uint64()
}
