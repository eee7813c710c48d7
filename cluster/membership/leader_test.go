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
	"github.com/weir-store/weir/cluster/raftnet"
	"github.com/weir-store/weir/core/fault"
)

// newSoleLeader returns the leader of a cluster whose only voter it is.
func newSoleLeader(t *testing.T, machine raft.FSM) *Leader {
	t.Helper()
	log, group := slog.New(slog.DiscardHandler), raftgroup.New("a.1")
	config, store := raft.DefaultConfig(), raft.NewInmemStore()
	config.LocalID, config.Logger = group.Self, hclogger.New(log, "raft")
	address, transport := raft.NewInmemTransport("a")
	var err error
	if group.Raft, err = raft.NewRaft(config, machine, store, store, raft.NewInmemSnapshotStore(), transport); err != nil {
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
		l := newSoleLeader(t, &raft.MockFSM{})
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
		l := newSoleLeader(t, &raft.MockFSM{})
		if err := l.Group.Raft.AddVoter("b.1", "b", 0, 0).Error(); err != nil {
			t.Fatal(err)
		}
		<-l.Group.Raft.LeaderCh() // b does not answer
		if _, err := l.remove(t.Context(), Order{Node: "d"}); !fault.Is(err, fault.NoLeader) {
			t.Errorf("got %v, want no-leader", err)
		}
	})
}

// slowMachine takes a minute for each command.
type slowMachine struct{ raft.MockFSM }

func (*slowMachine) Apply(*raft.Log) any { return <-time.After(time.Minute) }

// The removal of dead nodes relies on the silence, which must not grow while a change of the members waits for a slow command.
func TestASlowChangeMakesNoServerSilent(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := newSoleLeader(t, &slowMachine{})
		l.Acks, l.Election = &raftnet.Acks{}, time.Second
		if err := l.add(t.Context(), "d.1", "d"); err != nil {
			t.Fatal(err)
		}
		l.Peers = func() map[raft.ServerID]gossip.Meta { return map[raft.ServerID]gossip.Meta{"d.1": {Address: "moved"}} }
		l.Index = func(context.Context, raft.ServerID) (uint64, error) { return 0, context.DeadlineExceeded }
		l.Group.Raft.Apply(nil, 0)
		go l.Maintain(t.Context())
		<-time.After(30 * time.Second)
		if alive, absent := l.Silent(l.Group.Self), l.Silent("d.1"); alive > maintainEvery || absent < 29*time.Second {
			t.Errorf("the leader is silent for %v, and the absent server for %v", alive, absent)
		}
		if err := l.Group.Raft.Barrier(0).Error(); err != nil { // Raft would drop the change at its shutdown
			t.Error(err)
		}
	})
}
