package raftnet

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/wakeup"
)

// Acks contains, for every server, the newest request that it acknowledged. The zero
// value is empty and ready for use.
type Acks struct {
	mu      sync.Mutex
	newest  map[raft.ServerID]ack
	changed wakeup.Signal
}

// ack is the term of an acknowledged request and the time at which it was sent
// by this node, on its monotonic clock.
type ack struct {
	term uint64
	sent time.Time
}

// record records an acknowledgement. Only a success counts: a rejection does not show which
// server leads, and a newer term in it shows that another one does.
func (a *Acks) record(id raft.ServerID, sent time.Time, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) {
	if resp.Success && resp.Term <= req.Term {
		a.Heard(id, sent, req.Term)
	}
}

// Heard records that a server, asked at the time sent, was in the term or in an earlier one.
func (a *Acks) Heard(id raft.ServerID, sent time.Time, term uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	old := a.newest[id]
	if term < old.term || term == old.term && !sent.After(old.sent) {
		return
	}
	if a.newest == nil {
		a.newest = map[raft.ServerID]ack{}
	}
	a.newest[id] = ack{term: term, sent: sent}
	a.changed.Broadcast()
}

// Since reports whether the server acknowledged, in exactly this term, a
// request that was sent at t or later.
func (a *Acks) Since(id raft.ServerID, term uint64, t time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	newest := a.newest[id]
	return newest.term == term && !newest.sent.Before(t)
}

// Changed returns a channel that is closed by the next acknowledgement. Take it
// before asking Since, so that none is missed.
func (a *Acks) Changed() <-chan struct{} {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.changed.Next()
}
