package catchup

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/disk"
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

// Peer describes a server to which Raft wants to send a state.
type Peer struct {
	// Index is its newest applied entry.
	Index uint64
	// Copying reports that Raft does not run there yet.
	Copying bool
	Disk    disk.Space
	// Footprint is the most disk space that the state would need there.
	Footprint int64
}

// Filter keeps the leader from sending states in vain: to a server without room, too soon after a
// failure, or to a server that the log can bring up to date. Raft remembers how far the server was
// before it was away, not that it has copied a state since. Filter implements raftnet.Filter.
type Filter struct {
	ctx      context.Context
	group    *raftgroup.Group
	log      *raftlog.Log
	failures *Failures
	ask      func(ctx context.Context, id raft.ServerID) (Peer, error)

	mu sync.Mutex
	// spared is how far servers were when no state was sent to them.
	spared   map[raft.ServerID]uint64
	attempts map[raft.ServerID]attempts
}

// attempts describes the failed transfers to a server.
type attempts struct {
	backoff backoff
	misfit  misfit
}

// try calls send unless that is too early, or the state is known not to fit.
func (a *attempts) try(send func(fits func(int64) error) error, room func(bytes int64) error) error {
	if err := a.backoff.check(); err != nil {
		return err
	}
	err := a.misfit.check(room)
	if err == nil {
		err = send(func(bytes int64) error {
			err := room(bytes)
			if err != nil {
				a.misfit = misfit{bytes, time.Now()}
			}
			return err
		})
	}
	a.backoff = a.backoff.after(err)
	return err
}

// NewFilter returns a filter whose questions end with ctx.
func NewFilter(ctx context.Context, group *raftgroup.Group, log *raftlog.Log, failures *Failures, ask func(context.Context, raft.ServerID) (Peer, error)) *Filter {
	return &Filter{
		ctx: ctx, group: group, log: log, failures: failures, ask: ask,
		spared: map[raft.ServerID]uint64{}, attempts: map[raft.ServerID]attempts{},
	}
}

// Send calls send unless that is needless or too early. send must pass the size of the state to fits.
func (f *Filter) Send(id raft.ServerID, send func(fits func(bytes int64) error) error) (needless bool, err error) {
	peer, err := f.awaitCopied(f.ctx, id)
	if err != nil {
		return false, err
	}
	node := raftgroup.NodeOf(id)
	if needless, err := f.needless(id, peer.Index); needless || err != nil {
		return needless, err
	}
	f.mu.Lock()
	a := f.attempts[id]
	f.mu.Unlock()
	err = a.try(send, func(bytes int64) error { return peer.Disk.CheckCopy(node, min(bytes, peer.Footprint)) })
	f.mu.Lock()
	f.attempts[id] = a
	f.mu.Unlock()
	failure := ""
	if err != nil {
		failure = err.Error()
	}
	f.failures.Note(node, failure)
	return false, err
}

// needless reports whether the log can bring a server up to date. It believes a server once
// at each index: if the log did not help, the server gets the state that Raft wants to send.
func (f *Filter) needless(id raft.ServerID, index uint64) (bool, error) {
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
	delete(f.attempts, id)
	return true, nil
}

// awaitCopied waits while a server copies a state by itself. Raft has nothing else to send
// to it, and would try again up to ten seconds too late.
func (f *Filter) awaitCopied(ctx context.Context, id raft.ServerID) (Peer, error) {
	tick := time.Tick(statusEvery)
	for {
		asking, cancel := context.WithTimeout(ctx, statusTimeout)
		peer, err := f.ask(asking, id)
		cancel()
		if err != nil || !peer.Copying {
			return peer, err
		}
		if f.group.Raft.State() != raft.Leader {
			return peer, ErrNoLeader
		}
		if !sleep.Until(ctx, tick) {
			return peer, ctx.Err()
		}
	}
}
