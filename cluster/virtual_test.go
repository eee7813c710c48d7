package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply/applytest"
	"github.com/weir-store/weir/cluster/memnet"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/storage"
)

// forever is a delay that outlasts a test.
const forever = time.Hour

// delay is the duration of an operation. A change also affects the operations in progress.
type delay struct{ nanoseconds atomic.Int64 }

func (d *delay) set(to time.Duration) { d.nanoseconds.Store(int64(to)) }

func (d *delay) wait() {
	for begin := time.Now(); time.Since(begin) < time.Duration(d.nanoseconds.Load()); {
		<-time.After(10 * time.Millisecond)
	}
}

// slowStore is a log in memory whose writes take time.
type slowStore struct {
	*raft.InmemStore
	delay
}

func (s *slowStore) StoreLogs(logs []*raft.Log) error {
	s.wait()
	return s.InmemStore.StoreLogs(logs)
}

func (s *slowStore) Set(key, value []byte) error {
	s.wait()
	return s.InmemStore.Set(key, value)
}

func (s *slowStore) SetUint64(key []byte, value uint64) error {
	s.wait()
	return s.InmemStore.SetUint64(key, value)
}

func (s *slowStore) Close() error { return nil }

// virtualNode is a node of a virtualCluster.
type virtualNode struct {
	*Node
	name, dir string
	disk      *slowStore
	applying  delay
	tasks     atomic.Int64 // calls of Config.Lead that have not returned
}

// virtualCluster runs in virtual time, with the default timeouts and without gossip.
type virtualCluster struct {
	t     *testing.T
	net   *memnet.Network
	keys  trust.Keys
	nodes []*virtualNode
}

// inVirtualCluster runs a test on a new cluster whose nodes have caught up.
func inVirtualCluster(t *testing.T, size int, test func(*testing.T, *virtualCluster)) {
	t.Helper()
	now := time.Now()
	synctest.Test(t, func(t *testing.T) {
		c := &virtualCluster{t: t, net: memnet.New(), keys: newTestCluster(t).keys}
		defer c.close()
		c.pass(time.Until(now)) // virtual time begins before the certificates are valid

		var members raft.Configuration
		for i := range size {
			name := fmt.Sprint("n", i)
			server := raft.Server{ID: raft.ServerID(name + ".00000000"), Address: raft.ServerAddress(name)}
			members.Servers = append(members.Servers, server)
		}
		for _, s := range members.Servers {
			c.add(s, members)
		}

		for _, n := range c.nodes {
			c.within(10*time.Second, n.name+" catches up", func() bool { return n.CaughtUp() == nil })
		}
		test(t, c)
	})
}

// add starts a node whose log has the first configuration.
func (c *virtualCluster) add(s raft.Server, members raft.Configuration) {
	n := &virtualNode{name: string(s.Address), dir: c.t.TempDir(), disk: &slowStore{InmemStore: raft.NewInmemStore()}}
	identity := fmt.Appendf(nil, `{"server_id":%q,"cluster_id":"virtual"}`, s.ID)
	c.must(os.WriteFile(filepath.Join(n.dir, "server.json"), identity, 0o600))

	log, err := raftlog.New(n.disk, raftlog.Options{})
	c.must(err)
	config := raft.DefaultConfig()
	config.LocalID = s.ID
	c.must(raft.BootstrapCluster(config, log, log, raft.NewDiscardSnapshotStore(), nil, members))

	c.start(n)
	c.nodes = append(c.nodes, n)
}

// start starts a node with its log and an empty state, as after a crash before the first flush.
func (c *virtualCluster) start(n *virtualNode) {
	identity, err := trust.FromKeys(n.name, c.keys)
	c.must(err)
	listener, err := c.net.Listen(n.name)
	c.must(err)

	n.Node, err = Open(Config{
		Dir: n.dir, Node: n.name, Identity: identity, Listener: listener, Dial: c.net.Dialer(n.name),
		Engine: func(string) (storage.Engine, error) { return newTestEngine(), nil },
		Machine: func(e storage.Engine) (Machine, error) {
			return &applytest.Registers{Engine: e, Pause: n.applying.wait}, nil
		},
		Store: func(string) (raftlog.Store, error) { return n.disk, nil },
		Lead: func(ctx context.Context) {
			n.tasks.Add(1)
			<-ctx.Done()
			n.tasks.Add(-1)
		},
		Fatal: func(err error) { c.t.Errorf("%s stopped: %v", n.name, err) },
		Log:   slog.New(slog.DiscardHandler), Tuning: Tuning{MinFreeBytes: -1, MinFreeShare: -1},
	})
	c.must(err)
}

func (c *virtualCluster) close() {
	for _, n := range c.nodes {
		n.disk.set(0)
		n.applying.set(0)
		c.must(n.Close())
	}
	c.pass(time.Minute) // for the timeouts of the remaining goroutines
}

func (c *virtualCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *virtualCluster) pass(d time.Duration) { sleep.For(c.t.Context(), d) }

// within fails the test unless a condition becomes true within a time.
func (c *virtualCluster) within(limit time.Duration, what string, condition func() bool) {
	c.t.Helper()
	begin := time.Now()
	for !condition() && time.Since(begin) <= limit {
		c.pass(10 * time.Millisecond)
	}

	if took := time.Since(begin); took > limit {
		c.t.Fatalf("%s: waited %v, want at most %v", what, took, limit)
	}
}

// roles returns the node that leads in the newest term, and the others.
func (c *virtualCluster) roles() (leader *virtualNode, others []*virtualNode) {
	c.t.Helper()
	leader = c.nodes[0]
	for _, n := range c.nodes {
		if n.LeadingTerm() > leader.LeadingTerm() {
			leader = n
		}
	}
	if leader.LeadingTerm() == 0 {
		c.t.Fatal("no node leads")
	}

	for _, n := range c.nodes {
		if n != leader {
			others = append(others, n)
		}
	}
	return leader, others
}

// silence holds all bytes from and to a node, and leaves its connections open, as a pause of its process does.
func (c *virtualCluster) silence(n *virtualNode) {
	for _, other := range c.nodes {
		c.net.Shape(n.name, other.name, memnet.Shape{Held: true})
		c.net.Shape(other.name, n.name, memnet.Shape{Held: true})
	}
}

// write proposes a command with the timeout of a request.
func (n *virtualNode) write() error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()

	_, err := n.Propose(ctx, []byte("k=v"))
	return err
}

func (n *virtualNode) writes() bool { return n.write() == nil }
