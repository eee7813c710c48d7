package bootstrap

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/gossip"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/internal/failpoint"
)

// The steps at which a cluster is formed.
var (
	pointForming = failpoint.New("form.begin")
	pointFormed  = failpoint.New("form.bootstrapped")
)

// form bootstraps a new cluster if all empty nodes agree on it and this one has the lowest
// id. Otherwise it announces the nodes that it sees.
func (b *Bootstrapper) form(ctx context.Context, peers []gossip.Meta) error {
	if b.Expect == 0 {
		return nil
	}
	var empty []gossip.Meta
	for _, p := range peers {
		if p.Expect == 0 {
			continue
		}
		if p.Expect != b.Expect {
			return fmt.Errorf("%w: %s expects %d nodes and this one %d", ErrSettings, raftgroup.NodeOf(raft.ServerID(p.Server)), p.Expect, b.Expect)
		}
		empty = append(empty, p)
	}
	if len(empty) > b.Expect {
		return fmt.Errorf("%w: there are %d empty nodes and %d are expected", ErrSettings, len(empty), b.Expect)
	}
	seen := digestOf(empty)
	if b.Gossip != nil {
		if err := b.Gossip.Update(func(m *gossip.Meta) { m.Sees = seen }); err != nil {
			return err
		}
	}
	if len(empty) < b.Expect {
		return fmt.Errorf("cluster: found %d of the %d nodes that form it", len(empty), b.Expect)
	}
	for _, p := range empty {
		if p.Sees != seen && p.Server != string(b.Group.Self) {
			return nil // it does not see all nodes yet
		}
	}
	if empty[0].Server != string(b.Group.Self) { // peers are sorted
		return nil
	}
	return b.bootstrap(ctx, empty)
}

// digestOf identifies a set of servers.
func digestOf(peers []gossip.Meta) string {
	h := sha256.New()
	for _, p := range peers {
		_, _ = fmt.Fprintf(h, "%s\n", p.Server) // a hash never fails
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// bootstrap writes the first configuration. After a crash before that, the node is still
// empty and marked as forming; after a crash behind it, only the mark has to go.
func (b *Bootstrapper) bootstrap(ctx context.Context, members []gossip.Meta) error {
	term, err := b.RaftLog.Term()
	if err != nil {
		return err
	}
	if term > 0 {
		return fmt.Errorf("cluster: this node has seen term %d of a cluster, so it does not form another; "+
			"start the members of that cluster, or empty the data directory", term)
	}

	if err := b.Dir.BeginForming(); err != nil {
		return err
	}
	if b.Keyring != nil {
		if err := b.Keyring.Create(ctx); err != nil {
			return err
		}
	}
	if err := pointForming.Hit(); err != nil {
		return err
	}
	if err := b.StartRaft(); err != nil {
		return err
	}
	var c raft.Configuration
	for _, m := range members {
		c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(m.Server), Address: raft.ServerAddress(m.Address)})
	}
	if err := raftgroup.Await(ctx, b.Group.Raft.BootstrapCluster(c)); err != nil {
		return fmt.Errorf("cluster: bootstrap: %w", err)
	}
	b.Stand()
	if err := pointFormed.Hit(); err != nil {
		return err
	}
	return b.formed()
}

// formed adopts the generated id as the cluster id.
func (b *Bootstrapper) formed() error {
	if err := b.Dir.EndForming(); err != nil {
		return err
	}
	b.publishCluster()
	return nil
}
