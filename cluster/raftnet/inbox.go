package raftnet

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// inbox passes incoming messages to Raft's main loop, and answers heartbeats while that loop is busy. Otherwise a
// leader would step down whenever most followers need more than an election time for a sync, and so would its
// successors.
//
// Unlike the library's handler of heartbeats, it changes no state. Its answer means only that this node is still in the
// leader's term, and so has voted in no later one.
type inbox struct {
	group  Group
	timing Timing
	rpcs   chan raft.RPC
	closed <-chan struct{}
	// taken is the time at which the main loop last took a message.
	taken atomic.Pointer[time.Time]
}

// forward passes on all messages except heartbeats.
func (in *inbox) forward(from <-chan raft.RPC) {
	for {
		select {
		case rpc := <-from:
			in.deliver(rpc, nil)
		case <-in.closed:
			return
		}
	}
}

// deliver waits until the main loop takes a message or the transport closes. It returns false after the timeout.
func (in *inbox) deliver(rpc raft.RPC, timeout <-chan time.Time) bool {
	select {
	case in.rpcs <- rpc:
		in.taken.Store(new(time.Now()))
	case <-in.closed:
	case <-timeout:
		return false
	}
	return true
}

// heartbeat handles a heartbeat on the goroutine of its connection.
func (in *inbox) heartbeat(rpc raft.RPC) {
	if in.deliver(rpc, time.After(in.timing.Election/10)) {
		return
	}

	term := rpc.Command.(*raft.AppendEntriesRequest).Term
	taken := in.taken.Load()
	if taken == nil || time.Since(*taken) >= in.timing.Hanging || !in.group.FollowsIn(term) {
		in.deliver(rpc, nil)
		return
	}

	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}
	rpc.Respond(&raft.AppendEntriesResponse{RPCHeader: header, Term: term, Success: true}, nil)
}
