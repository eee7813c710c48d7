// Package bootstrap makes a node part of a cluster: it forms a new one with other empty
// nodes, or joins one and fetches what the members have.
package bootstrap

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/cluster/catchup"
	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/gossip"
	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/peers"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/slicesx"
)

const (
	// retryEvery is how often a node that is not complete tries again.
	retryEvery = 250 * time.Millisecond
	// stepTimeout bounds one step.
	stepTimeout = 10 * time.Second
	// shortLog is the number of entries that a new node replays at most. Copying their rows is much cheaper than
	// running their commands again.
	shortLog = 32
)

// The calls of a node that joins.
const (
	MethodJoin    = "join"
	MethodKeyring = "keyring"
)

// ErrSettings reports that the nodes disagree on the cluster to form; an operator must
// correct their settings.
var ErrSettings = errors.New("cluster: no cluster can be formed")

// ErrStart reports that Raft could not be started; to try again would not help.
var ErrStart = errors.New("cluster: cannot start")

// Options configure a Bootstrapper.
type Options struct {
	Dir     *datadir.Dir
	Group   *raftgroup.Group
	Machine machine.Machine
	RaftLog *raftlog.Log
	Peers   *peers.Dialer
	Client  *forward.Client
	Puller  *catchup.Puller
	// Gossip is nil on a node without it.
	Gossip *gossip.Gossip
	// StartRaft starts Raft on the state and the log as they are.
	StartRaft func() error
	// Stand has this node stand for election at once.
	Stand func()
	// Keyring is nil if keys come from elsewhere.
	Keyring Keyring
	// Token returns the join token of a node that does not have the cluster key.
	Token func() string
	// Expect is the number of empty nodes that form a cluster, 0 to wait for one.
	Expect int
	// Level is the newest feature level that this binary knows.
	Level uint64
	// Fatal stops the node.
	Fatal func(error)
	Log   *slog.Logger
}

// Bootstrapper makes a node part of a cluster.
type Bootstrapper struct {
	Options

	mu      sync.Mutex
	cluster string // the id of the cluster, once known
}

// New returns a bootstrapper.
func New(o Options) *Bootstrapper { return &Bootstrapper{Options: o, cluster: o.Dir.ClusterID()} }

// ClusterID returns the id of the cluster; empty while the node belongs to none.
func (b *Bootstrapper) ClusterID() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.cluster
}

// Run works until nothing is missing: this node is a member, and has the id and the keyring
// of its cluster.
func (b *Bootstrapper) Run(ctx context.Context) {
	tick := time.NewTicker(retryEvery)
	defer tick.Stop()
	var last string
	for !b.complete() {
		err := b.step(ctx)
		switch {
		case errors.Is(err, ErrSettings) || errors.Is(err, ErrStart) || errors.Is(err, catchup.ErrInstall) && fault.Is(err, fault.FeatureLevel):
			b.Fatal(err)
			return
		case b.Puller.Progress() != nil && !errors.Is(err, catchup.ErrNoLeader): // the puller has logged the failure
		case err != nil && err.Error() != last && ctx.Err() == nil:
			last = err.Error() // logged once, not four times a second
			b.Log.Warn("not part of a cluster yet", "error", err)
		}
		select {
		case <-tick.C:
		case <-b.Peers.Changed():
		case <-ctx.Done():
			return
		}
	}
	b.announce()
	b.Log.Info("this node is part of a cluster", "cluster", b.ClusterID(), "server", b.Group.Self)
}

// complete reports whether this node is a member with everything it needs. Only the
// goroutine of Run reads the data directory.
func (b *Bootstrapper) complete() bool {
	return len(b.Group.Servers()) > 0 && b.Dir.ClusterID() != "" && !b.needsKeyring()
}

// step does the next thing that is missing.
func (b *Bootstrapper) step(ctx context.Context) error {
	if !b.Group.Started() {
		return b.prepare(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	if len(b.Group.Servers()) > 0 {
		return b.finish(ctx)
	}
	if b.Dir.ClusterID() != "" {
		return b.join(ctx) // it has joined and waits for the leader's first entries
	}
	found, err := b.findCluster()
	if err != nil {
		return err
	}
	if found != "" {
		return b.join(ctx)
	}
	return b.form(ctx, b.peers())
}

// prepare does what has to be done before Raft starts, and starts it. In most cases that is
// nothing: the log of this node and the logs of the members overlap. An error describes what is
// missing; the caller tries again.
func (b *Bootstrapper) prepare(ctx context.Context) error {
	last, err := b.RaftLog.LastIndex()
	if err != nil {
		return err
	}
	last = max(last, b.Machine.Position().Index)
	if last == 0 {
		return b.prepareEmpty(ctx)
	}
	survey, asked := b.Puller.Ask(ctx, 0)
	first, err := b.RaftLog.FirstIndex()
	if err != nil {
		return err
	}
	if first > b.Machine.Position().Index+1 {
		// The state was set aside. The log and all promises of this server are still here,
		// so any state will do that the log continues. If there is no leader for long, the
		// vote of this node may be the one that is missing.
		if b.Puller.Guide(survey) == nil {
			return errors.Join(catchup.ErrNoLeader, asked)
		}
		if err := b.Puller.Copy(ctx, first-2, survey); err != nil {
			return err
		}
		return b.StartRaft()
	}
	// Without a leader this node may be needed to elect one: it must not wait.
	if leader := survey.Leader(); leader != nil && leader.First > last+1 {
		b.Log.Info("the logs of the members no longer reach back to this node's", "last", last, "first", leader.First)
		if err := b.Puller.Copy(ctx, last, survey); err != nil {
			return err
		}
	}
	return b.StartRaft()
}

// prepareEmpty prepares a node without state and log.
func (b *Bootstrapper) prepareEmpty(ctx context.Context) error {
	found, err := b.findCluster()
	if err != nil {
		return err
	}
	if found == "" && b.Dir.ClusterID() == "" {
		return b.form(ctx, b.peers())
	}
	if err := b.Dir.CancelForming(); err != nil { // another node was first
		return err
	}
	survey, asked := b.Puller.Ask(ctx, 0)
	leader := survey.Leader()
	for _, r := range survey {
		if slices.Contains(r.Members, b.Group.Self) && (r.First <= 1 || leader == nil && b.Puller.Waited()) {
			// It is one of those that formed the cluster, and may be needed to elect.
			return b.StartRaft()
		}
	}
	switch {
	case leader == nil:
		return errors.Join(catchup.ErrNoLeader, asked)
	case leader.First > 1 || leader.Held > shortLog:
		if err := b.Puller.Copy(ctx, 0, survey); err != nil {
			return err
		}
	}
	return b.StartRaft()
}

// findCluster returns the id of the cluster that gossip finds; empty if there is none.
func (b *Bootstrapper) findCluster() (string, error) {
	found := ""
	for _, p := range b.peers() {
		if found != "" && p.Cluster != "" && p.Cluster != found {
			return "", fmt.Errorf("%w: there are two clusters, %s and %s", ErrSettings, found, p.Cluster)
		}
		found = max(found, p.Cluster)
	}
	return found, nil
}

// Members returns the ids of other servers that may be members, as this node's state and
// gossip know them.
func (b *Bootstrapper) Members() (ids []string) {
	for _, p := range b.peers() {
		if p.Cluster != "" {
			ids = append(ids, p.Server)
		}
	}
	for _, s := range b.Peers.Members() {
		ids = append(ids, string(s.ID))
	}
	return slices.DeleteFunc(slicesx.SortUnique(ids), func(id string) bool { return id == string(b.Group.Self) })
}

// peers returns all nodes that gossip finds, or this node alone.
func (b *Bootstrapper) peers() []gossip.Meta {
	if b.Gossip != nil {
		return b.Gossip.Peers()
	}
	return []gossip.Meta{{Server: string(b.Group.Self), Address: string(b.Peers.Address), Expect: b.Expect}}
}

// finish completes a member: the end of forming, the cluster's id, the keyring.
func (b *Bootstrapper) finish(ctx context.Context) error {
	if b.Dir.Forming {
		return b.formed()
	}
	if b.Dir.Cluster == "" {
		if err := b.join(ctx); err != nil {
			return err
		}
	}
	if b.needsKeyring() {
		return b.fetchKeyring(ctx)
	}
	return nil
}

// join asks the members to add this node.
func (b *Bootstrapper) join(ctx context.Context) error {
	request, err := json.Marshal(membership.JoinRequest{
		Server: string(b.Group.Self), Address: string(b.Peers.Address), Level: b.Level, Cluster: b.Dir.ClusterID(), Token: b.Token(),
	})
	if err != nil {
		return fmt.Errorf("cluster: encode the request to join: %w", err)
	}
	members := b.Members()
	err = errors.New("cluster: no member to join is known")
	for hop := 0; len(members) > 0 && hop < 16; hop++ {
		member := members[0]
		members = members[1:]
		var raw []byte
		if raw, err = b.Client.Call(ctx, member, MethodJoin, request); err != nil {
			continue
		}
		var reply membership.JoinReply
		if err = json.Unmarshal(raw, &reply); err != nil {
			continue
		}
		if reply.Cluster != "" {
			if err := b.Dir.Join(reply.Cluster); err != nil {
				return fmt.Errorf("%w: %w", ErrSettings, err)
			}
			b.publishCluster()
			return nil
		}
		members = append([]string{reply.Leader}, members...)
	}
	return err
}

// publishCluster publishes the cluster id of the data directory.
func (b *Bootstrapper) publishCluster() {
	b.mu.Lock()
	b.cluster = b.Dir.Cluster
	b.mu.Unlock()
	b.announce()
}

// announce gossips the cluster of this node.
func (b *Bootstrapper) announce() {
	if b.Gossip == nil {
		return
	}
	expect := b.Expect
	if b.ClusterID() != "" || len(b.Group.Servers()) > 0 {
		expect = 0
	}
	err := b.Gossip.Update(func(m *gossip.Meta) { m.Cluster, m.Expect, m.Sees = b.ClusterID(), expect, "" })
	if err != nil {
		b.Log.Warn("failed to announce the cluster", "error", err)
	}
}
