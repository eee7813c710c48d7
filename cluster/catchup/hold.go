package catchup

import (
	"sync"
	"time"

	"github.com/weir-store/weir/cluster/raftlog"
)

const (
	// lease is how long the log is held after the last request of a receiver.
	lease = time.Minute
	// longest bounds the whole time for which one receiver may hold the log.
	longest = time.Hour
)

// Holds keep this node's log for the nodes that copy a state, each until it stops asking. The
// size limit of the log takes precedence.
type Holds struct {
	pins *raftlog.Pins
	mu   sync.Mutex
	by   map[string]*held // by node-id
}

type held struct {
	pin          *raftlog.Pin
	since, asked time.Time
}

// NewHolds returns holds that use these pins.
func NewHolds(pins *raftlog.Pins) *Holds { return &Holds{pins: pins, by: map[string]*held{}} }

// Has reports whether the log is held for a node.
func (h *Holds) Has(node string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	x := h.by[node]
	return x != nil && time.Since(x.asked) <= lease
}

// Keep holds the entry at an index, and all later ones, for a node. It returns false for a node
// that has held the log for too long, until its last lease has ended.
func (h *Holds) Keep(node string, index uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	for other, x := range h.by {
		if now.Sub(x.asked) > lease {
			delete(h.by, other)
		}
	}
	x := h.by[node]
	if x == nil {
		x = &held{since: now}
		h.by[node] = x
	}
	if x.pin != nil {
		defer x.pin.ReleaseAfter(0) // after the next one is added
	}
	if now.Sub(x.since) > longest {
		return false
	}
	x.pin, x.asked = h.pins.Add(index, lease), now
	return true
}
