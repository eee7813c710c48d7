// Package series keeps the measurements of a node for the last hour in memory, and merges the measurements
// of several nodes on one time axis.
package series

import (
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// step is the time between two samples, and retention is how long they are kept.
	step      = 5 * time.Second
	retention = time.Hour
	slots     = int64(retention / step)
	// maxDelay is how late a sample may be taken. The index in a later one would make the other
	// nodes appear to lag.
	maxDelay = 500 * time.Millisecond
)

// Sample describes one step on one node. Nodes send it to each other.
type Sample struct {
	// Time is the end of the step, and Index is the applied log index at that time.
	Time   state.Time `json:"time"`
	Index  uint64     `json:"index"`
	Reads  Load       `json:"reads,omitzero"`
	Writes Load       `json:"writes,omitzero"`
}

// Load describes the reads or the writes of a step. It is zero if there were none.
type Load struct {
	PerSecond float64       `json:"per_second"`
	P99       time.Duration `json:"p99"`
}

// Recorder takes a sample at each multiple of the step. It is safe for concurrent use.
type Recorder struct {
	now           func() time.Time
	index         func() uint64
	reads, writes histogram
	calls         atomic.Uint64

	mu sync.Mutex // guards ring
	// ring has a slot for each step of an hour. The time of a sample selects its slot, so samples
	// stay in order if the clock is set back.
	ring [slots]Sample
}

// NewRecorder returns a Recorder that reads a clock and the applied log index while it runs.
func NewRecorder(now func() time.Time, index func() uint64) *Recorder {
	return &Recorder{now: now, index: index}
}

// ObserveRead counts a read in the current step.
func (r *Recorder) ObserveRead(took time.Duration) {
	r.reads.observe(took)
	r.calls.Add(1)
}

// ObserveWrite counts a write in the current step.
func (r *Recorder) ObserveWrite(took time.Duration) {
	r.writes.observe(took)
	r.calls.Add(1)
}

// Calls returns the number of reads and writes since the start.
func (r *Recorder) Calls() uint64 { return r.calls.Load() }

// Run takes samples until ctx ends. If the process was paused at the end of a step, that step has
// no sample, and the next sample has the average since the previous one.
func (r *Recorder) Run(ctx context.Context) {
	now := r.now()
	previous := now.Truncate(step)
	for {
		if !sleep.For(ctx, now.Truncate(step).Add(step).Sub(now)) {
			return
		}
		now = r.now()
		if end := now.Truncate(step); now.Sub(end) <= maxDelay && !end.Equal(previous) {
			r.record(end, max(end.Sub(previous), step))
			previous = end
		}
	}
}

// record stores the sample for a period that ends at a multiple of the step.
func (r *Recorder) record(end time.Time, period time.Duration) {
	s := Sample{Time: state.Time(end.UnixMicro()), Index: r.index(), Reads: drainLoad(&r.reads, period), Writes: drainLoad(&r.writes, period)}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ring[stepOf(s.Time)%slots] = s
}

func drainLoad(h *histogram, period time.Duration) Load {
	count, p99 := h.drain()
	return Load{PerSecond: math.Round(float64(count)/period.Seconds()*1000) / 1000, P99: p99}
}

// stepOf returns the number of whole steps between 1970 and t.
func stepOf(t state.Time) int64 { return int64(t) / step.Microseconds() }

// Samples returns the samples in a window, oldest first.
func (r *Recorder) Samples(w Window) (samples []Sample) {
	r.mu.Lock()
	defer r.mu.Unlock()
	last := stepOf(w.Until)
	for n := max(stepOf(w.Since), last-slots, 0) + 1; n <= last; n++ {
		if s := r.ring[n%slots]; stepOf(s.Time) == n {
			samples = append(samples, s)
		}
	}
	return samples
}
