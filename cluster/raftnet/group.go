package raftnet

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// The pause before a request is repeated doubles from firstRetry to lastRetry.
const (
	firstRetry = 10 * time.Millisecond
	lastRetry  = 500 * time.Millisecond
)

// errResigned counts as a shutdown, so that Raft does not log an error for each heartbeat.
var errResigned = fmt.Errorf("raftnet: this node has resigned the leadership: %w", raft.ErrTransportShutdown)

// Group reports the role of this node. Its methods must not wait for Raft's main loop.
type Group interface {
	// FollowsIn reports whether this node is a follower in a term.
	FollowsIn(term uint64) bool
	// Resigned reports whether this node has given up the leadership of a term.
	Resigned(term uint64) bool
	// Replicates reports whether this node leads in a term, and a server is a member.
	Replicates(to raft.ServerID, term uint64) bool
}

// Timing contains the times by which a transport judges Raft's main loop.
type Timing struct {
	// Election is Raft's election time.
	Election time.Duration
	// Hanging is the time after which a busy follower no longer answers heartbeats.
	Hanging time.Duration
}

// Attach makes the transport act on the role of this node. It must be called before Raft starts.
func (t *Transport) Attach(group Group, timing Timing) {
	t.group = group
	t.inbox = &inbox{group: group, timing: timing, rpcs: make(chan raft.RPC), closed: t.closed}

	t.Inner.SetHeartbeatHandler(t.inbox.heartbeat)
	go t.inbox.forward(t.Inner.Consumer())
}

// Consumer returns the messages for Raft's main loop.
func (t *Transport) Consumer() <-chan raft.RPC {
	if t.inbox == nil {
		return t.Inner.Consumer()
	}
	return t.inbox.rpcs
}

func (t *Transport) resigned(term uint64) bool { return t.group != nil && t.group.Resigned(term) }

// awaitRetry pauses, and reports whether a failed request should be repeated then. Raft would repeat it too, but
// doubles its pause up to ten seconds, during which a restarted server would receive no entries.
func (t *Transport) awaitRetry(id raft.ServerID, req *raft.AppendEntriesRequest, pause time.Duration) bool {
	// Heartbeats have no previous entry. Neither do the first entries, which even a server that has copied a newer
	// state meanwhile would accept.
	if t.group == nil || req.PrevLogEntry == 0 {
		return false
	}

	select {
	case <-time.After(pause):
		return t.group.Replicates(id, req.Term)
	case <-t.closed:
		return false
	}
}
