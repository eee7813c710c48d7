package readindex

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/apply/applytest"
	"github.com/weir-store/weir/cluster/clock"
	"github.com/weir-store/weir/cluster/hclogger"
	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/cluster/memnet"
	"github.com/weir-store/weir/cluster/raftnet"
	"github.com/weir-store/weir/cluster/snapshot"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/storage/memdb"
)

// bare is a Raft node with confirmed reads and no other part of a Node, so that a test controls
// each path.
type bare struct {
	raft    *raft.Raft
	leader  *Leader
	machine *applytest.Registers
	pause   atomic.Pointer[chan struct{}] // holds apply back while set
}

type layer struct {
	net.Listener
	dial func(context.Context, string) (net.Conn, error)
}

func (l layer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return l.dial(ctx, string(to))
}

// startBare starts one node of a cluster whose first member is a patient leader: it believes
// that it leads long after the others have elected another one.
func startBare(t *testing.T, n *memnet.Network, id raft.ServerID, members raft.Configuration, patience time.Duration) *bare {
	t.Helper()
	l, err := n.Listen(string(id))
	if err != nil {
		t.Fatal(err)
	}
	b := &bare{machine: &applytest.Registers{Engine: memdb.New()}}
	b.machine.Pause = func() {
		if c := b.pause.Load(); c != nil {
			<-*c
		}
	}
	mark, acks, store := &apply.Watermark{}, &raftnet.Acks{}, raft.NewInmemStore()
	trans := raftnet.New(layer{l, n.Dialer(string(id))}, acks, hclogger.New(slog.New(slog.DiscardHandler), "raft"))
	a := apply.NewFSM(apply.Options{
		Machine: b.machine, Watermark: mark, Clock: clock.New(time.Time{}, clock.Wall, time.Second), Watchdog: &apply.Watchdog{},
		Repeats: &snapshot.Repeats{Limit: 3, Window: time.Minute},
		Applied: trans.Wake,
		Fatal:   func(err error) { t.Errorf("%s stops: %v", id, err) },
	})
	conf := raft.DefaultConfig()
	conf.LocalID, conf.Logger = id, hclogger.New(slog.New(slog.DiscardHandler), "raft")
	conf.HeartbeatTimeout, conf.ElectionTimeout, conf.LeaderLeaseTimeout = patience, patience, patience
	conf.CommitTimeout = 10 * time.Millisecond
	snaps := raft.NewDiscardSnapshotStore()
	if err := raft.BootstrapCluster(conf, store, store, snaps, trans, members); err != nil {
		t.Fatal(err)
	}
	if b.raft, err = raft.NewRaft(conf, a, trans.Log(store), store, snaps, trans); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := b.raft.Shutdown().Error(); err != nil {
			t.Error(err)
		}
	})
	b.leader = NewLeader(Options{
		Raft: b.raft, Self: id, Acks: acks, Log: store, Watermark: mark, Timeout: 5 * time.Second,
		Leads: func(term uint64) bool { return b.raft.State() == raft.Leader && b.raft.CurrentTerm() == term },
	})
	return b
}

func startBares(t *testing.T, n *memnet.Network, servers ...raft.Server) map[raft.ServerID]*bare {
	t.Helper()
	nodes := map[raft.ServerID]*bare{}
	for i := range servers {
		servers[i].Address = raft.ServerAddress(servers[i].ID)
	}

	for i, s := range servers {
		patience := 1500 * time.Millisecond // an idle leader contacts its followers only every 500 ms
		if i == 0 {
			patience = time.Minute
		}
		nodes[s.ID] = startBare(t, n, s.ID, raft.Configuration{Servers: servers}, patience)
	}

	t.Cleanup(func() { // what still waits for an answer ends before the nodes do
		for a := range nodes {
			for b := range nodes {
				n.Path(string(a), string(b)).Cut()
			}
		}
	})

	return nodes
}

// eventually polls a condition.
func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for !condition() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			t.Fatalf("never: %s", what)
		}
	}
}

func leaderOf(t *testing.T, nodes map[raft.ServerID]*bare, except raft.ServerID) (raft.ServerID, *bare) {
	t.Helper()
	var id raft.ServerID
	eventually(t, "a leader", func() bool {
		for i, b := range nodes {
			if i != except && b.raft.State() == raft.Leader && b.raft.Barrier(time.Second).Error() == nil {
				id = i
				return true
			}
		}
		return false
	})
	return id, nodes[id]
}

func (b *bare) write(t *testing.T, key, value string) {
	t.Helper()
	data, err := b.machine.Pack([]machine.Stamped{{Command: fmt.Appendf(nil, "%s=%s", key, value), Time: time.Now()}})
	if err != nil {
		t.Fatal(err)
	}
	if err := b.raft.Apply(data, time.Second).Error(); err != nil {
		t.Fatal(err)
	}
}

// read is a linearizable read if the round is correct.
func (b *bare) read(ctx context.Context, key string) (string, error) {
	index, err := b.leader.Index(ctx)
	if err != nil {
		return "", err
	}
	if err := b.leader.Watermark.WaitIndex(ctx, index); err != nil {
		return "", err
	}
	return b.machine.Get(key)
}

// verifyLeader is the fault: it trusts the library's own check.
func (r *Leader) verifyLeader(ctx context.Context, _ uint64, _ time.Time) error {
	done := make(chan error, 1)
	go func() { done <- r.Raft.VerifyLeader().Error() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// makeLeader makes the patient node the leader.
func makeLeader(t *testing.T, nodes map[raft.ServerID]*bare, id raft.ServerID) *bare {
	t.Helper()
	eventually(t, "the patient node leads", func() bool {
		current, b := leaderOf(t, nodes, "")
		if current == id {
			return true
		}
		_ = b.raft.LeadershipTransferToServer(id, raft.ServerAddress(id)).Error() // tried again below
		return nodes[id].raft.State() == raft.Leader
	})
	if err := nodes[id].raft.Barrier(10 * time.Second).Error(); err != nil {
		t.Fatal(err)
	}
	return nodes[id]
}

var modes = []struct {
	name  string
	fault bool
}{
	{"the round", false},
	{"fault: VerifyLeader", true},
}

// judge checks the result of a read at the deposed leader.
func judge(t *testing.T, broken bool, value string, err error) {
	t.Helper()
	switch {
	case broken && (err != nil || value != "old"):
		t.Errorf("read %q, %v: the fault shows no stale read, so the test proves nothing", value, err)
	case !broken && !fault.Is(err, fault.NoLeader):
		t.Errorf("read %q, %v; want no-leader", value, err)
	}
}

// The leader is cut off after its followers have handled its last heartbeats; their answers are
// still in transit. Meanwhile another leader is elected and writes. The late answers arrive
// while the old leader confirms a read.
func TestStaleReadWithLateAcknowledgements(t *testing.T) {
	t.Parallel()
	for _, mode := range modes {
		t.Run(mode.name, func(t *testing.T) {
			n := memnet.New()
			nodes := startBares(t, n, raft.Server{ID: "l"}, raft.Server{ID: "a"}, raft.Server{ID: "b"})
			old := makeLeader(t, nodes, "l")
			old.write(t, "x", "old")
			for _, f := range []string{"a", "b"} {
				n.Path("l", f).HoldReplies()
			}
			nudged := old.raft.VerifyLeader() // sends heartbeats now
			for _, f := range []string{"a", "b"} {
				if err := n.Path("l", f).AwaitHeldReplies(t.Context(), 1); err != nil {
					t.Fatal(err)
				}
				awaitHeartbeat(t, nodes[raft.ServerID(f)])
				n.Path("l", f).HoldRequests()
				n.Path(f, "l").Cut()
			}
			_, next := leaderOf(t, nodes, "l")
			next.write(t, "x", "new")

			if mode.fault {
				old.leader.confirm = old.leader.verifyLeader
			} else {
				old.leader.Timeout = time.Second
			}
			type answer struct {
				value string
				err   error
			}
			read := make(chan answer, 1)
			go func() {
				value, err := old.read(t.Context(), "x")
				read <- answer{value, err}
			}()
			eventually(t, "the read began", func() bool {
				s := old.leader.shared
				s.mu.Lock()
				defer s.mu.Unlock()
				return s.running && s.waiting == nil
			})
			for _, f := range []string{"a", "b"} {
				n.Path("l", f).ReleaseReplies()
			}
			got := <-read
			judge(t, mode.fault, got.value, got.err)
			if err := nudged.Error(); err != nil {
				t.Errorf("the heartbeats were not answered: %v", err)
			}
		})
	}
}

// awaitHeartbeat waits until a follower has handled everything sent so far.
func awaitHeartbeat(t *testing.T, b *bare) {
	t.Helper()
	before := b.raft.LastContact()
	eventually(t, "a heartbeat", func() bool { return b.raft.LastContact().After(before) || time.Since(before) > 100*time.Millisecond })
}

// The leader can reach only a server without a vote.
func TestStaleReadWithNonVoter(t *testing.T) {
	t.Parallel()
	for _, mode := range modes {
		t.Run(mode.name, func(t *testing.T) {
			n := memnet.New()
			nodes := startBares(t, n, raft.Server{ID: "l"}, raft.Server{ID: "a"}, raft.Server{ID: "b"}, raft.Server{ID: "n", Suffrage: raft.Nonvoter})
			old := makeLeader(t, nodes, "l")
			old.write(t, "x", "old")
			n.Cut([]string{"l", "n"}, []string{"a", "b"})
			_, next := leaderOf(t, nodes, "l")
			next.write(t, "x", "new")
			if mode.fault {
				old.leader.confirm = old.leader.verifyLeader
			} else {
				old.leader.Timeout = time.Second
			}
			value, err := old.read(t.Context(), "x")
			judge(t, mode.fault, value, err)
		})
	}
}

func TestReadsSeeEveryAcknowledgedWrite(t *testing.T) {
	t.Parallel()
	n := memnet.New()
	nodes := startBares(t, n, raft.Server{ID: "l"}, raft.Server{ID: "a"}, raft.Server{ID: "b"})
	leader := makeLeader(t, nodes, "l")
	for i := range 50 {
		want := fmt.Sprint(i)
		leader.write(t, "x", want)
		if got, err := leader.read(t.Context(), "x"); got != want || err != nil {
			t.Fatalf("read %q, %v after writing %q", got, err, want)
		}
	}
}

// A read waits for an entry that is committed and not yet applied, but never for one that does
// not reach the machine.
func TestReadWaitsForCommandsOnly(t *testing.T) {
	t.Parallel()
	n := memnet.New()
	leader := makeLeader(t, startBares(t, n, raft.Server{ID: "l"}, raft.Server{ID: "a"}, raft.Server{ID: "b"}), "l")
	leader.write(t, "x", "1")
	if err := leader.raft.Barrier(time.Second).Error(); err != nil {
		t.Fatal(err)
	}
	index, err := leader.leader.Index(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if published := leader.leader.Watermark.Index(); index != published || index >= leader.raft.CommitIndex() {
		t.Errorf("index %d with %d published and %d committed", index, published, leader.raft.CommitIndex())
	}

	hold := make(chan struct{})
	leader.pause.Store(&hold)
	data, err := leader.machine.Pack([]machine.Stamped{{Command: []byte("x=2")}})
	if err != nil {
		t.Fatal(err)
	}
	before := leader.raft.CommitIndex()
	applied := leader.raft.Apply(data, time.Second)
	eventually(t, "the write is committed", func() bool { return leader.raft.CommitIndex() > before })
	if index, err = leader.leader.Index(t.Context()); err != nil || index <= leader.leader.Watermark.Index() {
		t.Errorf("index %d, %v: a committed write is passed over", index, err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := leader.leader.Watermark.WaitIndex(ctx, index); !errors.Is(err, context.Canceled) {
		t.Errorf("the read did not wait: %v", err)
	}
	leader.pause.Store(nil)
	close(hold)
	if err := applied.Error(); err != nil {
		t.Fatal(err)
	}
	if got, err := leader.read(t.Context(), "x"); got != "2" || err != nil {
		t.Errorf("read %q, %v; want 2", got, err)
	}
}

func TestFollowerConfirmsNothing(t *testing.T) {
	t.Parallel()
	n := memnet.New()
	nodes := startBares(t, n, raft.Server{ID: "l"}, raft.Server{ID: "a"}, raft.Server{ID: "b"})
	makeLeader(t, nodes, "l")
	if _, err := nodes["a"].leader.Index(t.Context()); !fault.Is(err, fault.NoLeader) {
		t.Errorf("a follower confirmed: %v", err)
	}
}

// A voter that asks for an index reports its term: with the leader it is a majority of three.
// It must not be in a later term, the leader must lead, and with five voters one more must be
// asked.
func TestAssent(t *testing.T) {
	t.Parallel()
	n := memnet.New()
	nodes := startBares(t, n, raft.Server{ID: "l"}, raft.Server{ID: "a"}, raft.Server{ID: "b"}, raft.Server{ID: "n", Suffrage: raft.Nonvoter})
	old := makeLeader(t, nodes, "l")
	old.write(t, "x", "old")
	term := old.raft.CurrentTerm()
	for _, row := range []struct {
		name string
		of   Follower
		want bool
	}{
		{"a voter in the term", Follower{"a", term}, true},
		{"a voter that has not heard of the term", Follower{"a", term - 1}, true},
		{"a voter in a later term", Follower{"a", term + 1}, false},
		{"no voter", Follower{"n", term}, false},
		{"the leader itself", Follower{"l", term}, false},
		{"a stranger", Follower{"z", term}, false},
		{"nobody", ParseFollower(nil), false},
	} {
		if index, ok := old.leader.vouched(ParseFollower(row.of.Encode())); ok != row.want || ok && index < old.raft.LastIndex() {
			t.Errorf("%s: index %d, %t; want %t at %d or above", row.name, index, ok, row.want, old.raft.LastIndex())
		}
	}
	old.leader.Self = "removed"
	if _, ok := old.leader.vouched(Follower{"a", term}); ok {
		t.Error("one voter of three vouched for a leader without a vote")
	}
	old.leader.Self = "l"
	n.Cut([]string{"l", "n"}, []string{"a", "b"})
	name, next := leaderOf(t, nodes, "l")
	next.write(t, "x", "new")
	if a := (Follower{name, next.raft.CurrentTerm()}); a.Term <= term {
		t.Errorf("the new leader is in term %d, the old one was in %d", a.Term, term)
	} else if _, ok := old.leader.vouched(a); ok {
		t.Error("who is in a later term vouched for the deposed leader")
	}
}
