// Package raftgroup is a node's view of its Raft group: whether Raft runs here, which
// servers are members, and which one leads.
package raftgroup

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/internal/sleep"
)

// Group is the Raft group of a node. Its methods may be called before Raft starts; a
// group without Raft has no members and no leader.
type Group struct {
	// Self is the server id of this node.
	Self raft.ServerID
	// Raft may be used once Started reports true.
	Raft    *raft.Raft
	started chan struct{}
	// ready is the term in which this node leads and has applied every entry of
	// earlier terms; 0 if there is none.
	ready       atomic.Uint64
	resignation resignation
}

// New returns the group of a server on which Raft does not run yet.
func New(self raft.ServerID) *Group { return &Group{Self: self, started: make(chan struct{})} }

// Start records that Raft runs.
func (g *Group) Start() { close(g.started) }

// Started reports whether Raft runs.
func (g *Group) Started() bool {
	select {
	case <-g.started:
		return true
	default:
		return false
	}
}

// Servers returns the newest configuration, committed or not.
func (g *Group) Servers() []raft.Server {
	if !g.Started() {
		return nil
	}
	return g.Raft.GetConfiguration().Configuration().Servers
}

// Voters returns the servers of the newest configuration that have a vote.
func (g *Group) Voters() []raft.Server {
	return slices.DeleteFunc(slices.Clone(g.Servers()), func(s raft.Server) bool { return s.Suffrage != raft.Voter })
}

// Leader returns the address and the id of the leader; both are empty while no leader
// is known.
func (g *Group) Leader() (raft.ServerAddress, raft.ServerID) {
	if !g.Started() || g.Resigned(g.Term()) {
		return "", ""
	}
	return g.Raft.LeaderWithID()
}

// Term returns the current term; 0 before Raft runs.
func (g *Group) Term() uint64 {
	if !g.Started() {
		return 0
	}
	return g.Raft.CurrentTerm()
}

// LastEntry returns the term and the index with which the log ends. Raft must run.
func (g *Group) LastEntry() (term, index uint64) {
	stats := g.Raft.Stats()
	for _, end := range []string{"last_log", "last_snapshot"} {
		t, _ := strconv.ParseUint(stats[end+"_term"], 10, 64) // Raft formats numbers
		i, _ := strconv.ParseUint(stats[end+"_index"], 10, 64)
		if i > index {
			term, index = t, i
		}
	}
	return term, index
}

// SetReady records the term in which this node leads and answers from its state. 0
// stops it from answering.
func (g *Group) SetReady(term uint64) { g.ready.Store(term) }

// Leads reports whether this node leads and answers from its state.
func (g *Group) Leads() bool { return g.Started() && g.LeadsIn(g.Raft.CurrentTerm()) }

// LeadsIn reports whether this node leads in a term and answers from its state.
func (g *Group) LeadsIn(term uint64) bool {
	return g.ready.Load() == term && g.hasState(raft.Leader, term) && !g.Resigned(term)
}

// FollowsIn reports whether this node is a follower in a term.
func (g *Group) FollowsIn(term uint64) bool { return g.Started() && g.hasState(raft.Follower, term) }

// Replicates reports whether Raft leads in a term, and a server is a member.
func (g *Group) Replicates(to raft.ServerID, term uint64) bool {
	return Contains(g.Servers(), to) && g.hasState(raft.Leader, term)
}

func (g *Group) hasState(state raft.RaftState, term uint64) bool {
	return g.Raft.State() == state && g.Raft.CurrentTerm() == term
}

// Find returns the server of a node in the configuration.
func (g *Group) Find(node string) (s raft.Server, found bool) {
	servers := g.Servers()
	at := slices.IndexFunc(servers, func(s raft.Server) bool { return NodeOf(s.ID) == node })
	if at < 0 {
		return s, false
	}
	return servers[at], true
}

// Contains reports whether a server is in a configuration.
func Contains(servers []raft.Server, id raft.ServerID) bool {
	return slices.ContainsFunc(servers, func(s raft.Server) bool { return s.ID == id })
}

// NodeOf returns the node-id in a server id, which is <node-id>.<random digits>.
func NodeOf(id raft.ServerID) string {
	s := string(id)
	if i := strings.LastIndexByte(s, '.'); i >= 0 {
		return s[:i]
	}
	return s
}

// Await waits for a future of Raft. Raft never completes some of them when it stops.
func Await(ctx context.Context, f raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- f.Error() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

const (
	// barrierTimeout bounds the wait for Raft to accept a barrier.
	barrierTimeout = 5 * time.Second
	// barrierPause is the time between two barriers. Raft rejects a barrier immediately while a transfer of an earlier
	// leadership of this node is still open, which can take forever.
	barrierPause = 20 * time.Millisecond
)

// BecomeReady waits until this node, a new leader, has applied all entries of earlier terms. It returns the term, or false
// if the node stopped leading or ctx has ended. It calls transferring after each attempt, with whether Raft rejected the
// barrier because it transfers the leadership.
func (g *Group) BecomeReady(ctx context.Context, transferring func(bool)) (term uint64, leads bool) {
	for {
		term := g.Raft.CurrentTerm()
		err := Await(ctx, g.Raft.Barrier(barrierTimeout))
		if ctx.Err() != nil || g.Raft.State() != raft.Leader {
			return 0, false
		}
		if err == nil && g.Raft.CurrentTerm() == term {
			g.SetReady(term)
			transferring(false)
			return term, true
		}
		transferring(errors.Is(err, raft.ErrLeadershipTransferInProgress))
		if !sleep.Until(ctx, time.After(barrierPause)) {
			return 0, false
		}
	}
}
