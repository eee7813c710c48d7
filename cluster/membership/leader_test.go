package membership

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/gossip"
	"github.com/weir-store/weir/cluster/hclogger"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/core/fault"
)

// newSoleLeader returns the leader of a cluster whose only voter it is.
func newSoleLeader(t *testing.T) *Leader {
	t.Helper()
	log, group := slog.New(slog.DiscardHandler), raftgroup.New("a.1")
	config, store := raft.DefaultConfig(), raft.NewInmemStore()
	config.LocalID, config.Logger = group.Self, hclogger.New(log, "raft")
	address, transport := raft.NewInmemTransport("a")
	var err error
	if group.Raft, err = raft.NewRaft(config, &raft.MockFSM{}, store, store, raft.NewInmemSnapshotStore(), transport); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := group.Raft.Shutdown().Error(); err != nil {
			t.Error(err)
		}
	})
	if err := group.Raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: group.Self, Address: address}}}).Error(); err != nil {
		t.Fatal(err)
	}
	group.Start()
	<-group.Raft.LeaderCh()
	return NewLeader(LeaderOptions{
		Group: group, Watermark: &apply.Watermark{}, Log: log, Review: func() {},
		Peers: func() map[raft.ServerID]gossip.Meta { return nil },
	})
}

// The leader asks a server for its progress before it promotes it. A removal during that call must stand.
func TestPromotionDoesNotUndoRemoval(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newSoleLeader(t)
		if err := l.add(t.Context(), "d.1", "d"); err != nil {
			t.Fatal(err)
		}
		l.Index = func(ctx context.Context, _ raft.ServerID) (uint64, error) {
			if _, err := l.remove(ctx, Order{Node: "d"}); err != nil {
				t.Fatal(err)
			}
			return 0, nil
		}
		err := l.maintainOnce(t.Context(), map[raft.ServerID]time.Time{"d.1": time.Now()})
		if servers := l.Group.Servers(); err != nil || len(servers) != 1 {
			t.Errorf("the members are %v: %v", servers, err)
		}
	})
}

// Callers repeat an order only after no-leader, and take not-found for a finished removal.
func TestFormerLeaderDecidesNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newSoleLeader(t)
		if err := l.Group.Raft.AddVoter("b.1", "b", 0, 0).Error(); err != nil {
			t.Fatal(err)
		}
		<-l.Group.Raft.LeaderCh() // b does not answer
		if _, err := l.remove(t.Context(), Order{Node: "d"}); !fault.Is(err, fault.NoLeader) {
			t.Errorf("got %v, want no-leader", err)
		}
	})
}
