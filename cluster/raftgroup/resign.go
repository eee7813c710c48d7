package raftgroup

import (
	"sync"
	"sync/atomic"

	"github.com/weir-store/weir/cluster/wakeup"
)

// resignation is the last term in which this node gave up the leadership without Raft's knowledge.
type resignation struct {
	term atomic.Uint64

	mu     sync.Mutex
	signal wakeup.Signal
}

// Resign ends the leadership of this node in a term, even if Raft's main loop is blocked. The group then has no leader,
// and the transport sends nothing in that term. Raft steps down when it runs again, because its lease has expired.
func (g *Group) Resign(term uint64) {
	g.resignation.mu.Lock()
	defer g.resignation.mu.Unlock()

	g.resignation.term.Store(term)
	if g.Term() == term { // a later leadership is not affected
		g.resignation.signal.Broadcast()
	}
}

// Resigned reports whether this node has resigned in a term.
func (g *Group) Resigned(term uint64) bool { return term != 0 && g.resignation.term.Load() == term }

// NextResignation returns a channel that is closed when this node next resigns.
func (g *Group) NextResignation() <-chan struct{} {
	g.resignation.mu.Lock()
	defer g.resignation.mu.Unlock()
	return g.resignation.signal.Next()
}
