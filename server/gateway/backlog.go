package gateway

import (
	"sync"
	"time"
)

// backlog bounds the memory of the calls that wait with a file or with its rows. It never refuses a call. When it is full, it drops the
// holds with the largest product of size and age, so slow clients cannot keep others out.
type backlog struct {
	capacity int

	mu    sync.Mutex // guards the fields below, and the sizes of the holds
	size  int
	holds map[*hold]struct{}
}

// hold is the memory of one waiting call.
type hold struct {
	backlog *backlog
	since   time.Time
	size    int
	// drop ends the call. It must not block.
	drop func()
}

func newBacklog(capacity int) *backlog {
	return &backlog{capacity: capacity, holds: map[*hold]struct{}{}}
}

// add returns an empty hold, which must be released.
func (b *backlog) add(now time.Time, drop func()) *hold {
	h := &hold{backlog: b, since: now, drop: drop}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.holds[h] = struct{}{}
	return h
}

// resize sets the size of a hold, unless it has ended, and makes room for it.
func (h *hold) resize(now time.Time, size int) {
	b := h.backlog
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, ok := b.holds[h]; !ok {
		return
	}
	b.size += size - h.size
	h.size = size
	for b.size > b.capacity {
		costliest := h
		for other := range b.holds {
			if other.cost(now) > costliest.cost(now) {
				costliest = other
			}
		}
		b.remove(costliest)
		costliest.drop()
	}
}

func (h *hold) cost(now time.Time) float64 { return float64(h.size) * now.Sub(h.since).Seconds() }

func (h *hold) release() {
	h.backlog.mu.Lock()
	defer h.backlog.mu.Unlock()
	h.backlog.remove(h)
}

func (b *backlog) remove(h *hold) {
	delete(b.holds, h)
	b.size -= h.size
	h.size = 0
}
