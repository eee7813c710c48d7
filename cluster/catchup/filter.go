package catchup

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// statusTimeout bounds the question how far a server is, statusEvery is the pause
	// between two of them while the server copies.
	statusTimeout = 2 * time.Second
	statusEvery   = 100 * time.Millisecond
)

// Filter keeps the leader from sending a state to a server that the log can bring up to
// date: Raft remembers how far the server was before it was away, not that it has copied a
// state since.
type Filter struct {
	group *raftgroup.Group
	log   *raftlog.Log
	// progress returns the newest applied entry of a server, and whether it still copies.
	progress func(ctx context.Context, id raft.ServerID) (index uint64, copying bool, err error)

	mu sync.Mutex
	// spared is how far servers were when no state was sent to them.
	spared map[raft.ServerID]uint64
}

// NewFilter returns a filter.
func NewFilter(group *raftgroup.Group, log *raftlog.Log, progress func(context.Context, raft.ServerID) (uint64, bool, error)) *Filter {
	return &Filter{group: group, log: log, progress: progress, spared: map[raft.ServerID]uint64{}}
}

// Needless reports whether the log can bring a server up to date. It believes a server once
// at each index: if the log did not help, the server gets the state that Raft wants to send.
func (f *Filter) Needless(ctx context.Context, id raft.ServerID) (bool, error) {
	index, err := f.awaitCopied(ctx, id)
	if err != nil {
		return false, err
	}
	first, err := f.log.FirstIndex()
	if err != nil {
		return false, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if first == 0 || index < first || index <= f.spared[id] {
		return false, nil
	}
	f.spared[id] = index
	return true, nil
}

// awaitCopied waits while a server copies a state by itself. Raft has nothing else to send
// to it, and would try again up to ten seconds too late.
func (f *Filter) awaitCopied(ctx context.Context, id raft.ServerID) (index uint64, err error) {
	tick := time.Tick(statusEvery)
	for {
		asking, cancel := context.WithTimeout(ctx, statusTimeout)
		index, copying, err := f.progress(asking, id)
		cancel()
		if err != nil || !copying {
			return index, err
		}
		if f.group.Raft.State() != raft.Leader {
			return index, ErrNoLeader
		}
		if !sleep.Until(ctx, tick) {
			return index, ctx.Err()
		}
	}
}
