package cluster

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/weir-store/weir/cluster/apply/applytest"
	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/memnet"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/heap"
)

// TestMain runs more tests in parallel than there are cores, because they mostly wait for elections. -parallel overrides the number.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "6"); err != nil {
		panic(err)
	}
	heap.Tune()
	m.Run()
}

// testEngine is an engine in memory that loses unflushed data when it is killed.
type testEngine struct {
	*memdb.DB
	durable    atomic.Uint64
	overstates bool         // the fault: it claims to have flushed everything
	dumps      sync.RWMutex // a test that holds it keeps Dump waiting
}

func newTestEngine() *testEngine { return &testEngine{DB: memdb.New()} }

func (m *testEngine) Durable() uint64 {
	if m.overstates {
		return m.Published()
	}
	return m.durable.Load()
}

func (m *testEngine) Dump(ctx context.Context, revision uint64, after []byte, add func(storage.Version) error) error {
	m.dumps.RLock()
	defer m.dumps.RUnlock()
	return m.DB.Dump(ctx, revision, after, add)
}

func (m *testEngine) Flush() error {
	m.durable.Store(m.Published())
	return nil
}

func (m *testEngine) Replace(revision uint64, fill func(func(storage.Version) error) error) error {
	if err := m.DB.Replace(revision, fill); err != nil {
		return err
	}
	return m.Flush()
}

// Close keeps the content for restarted.
func (m *testEngine) Close() error { return nil }

// restarted returns the engine as the next process finds it.
func (m *testEngine) restarted(t *testing.T) *testEngine {
	t.Helper()
	next := newTestEngine()
	if d := m.durable.Load(); d > 0 {
		err := next.Replace(d, func(add func(storage.Version) error) error { return m.Dump(t.Context(), d, nil, add) })
		if err != nil {
			t.Fatal(err)
		}
	}
	return next
}

// testCluster is a cluster in one process. Its maps have the names of the nodes as keys.
type testCluster struct {
	t     *testing.T
	net   *memnet.Network
	keys  trust.Keys
	seeds []string
	nodes map[string]*testNode
	// addr contains the addresses of nodes that do not listen on their name.
	addr map[string]string
	// identity contains the identities of nodes without the cluster key.
	identity map[string]*trust.Identity
	clock    func() time.Time // by which certificates are judged
	redeem   func(context.Context, membership.Redemption) error
	granted  func(token, node string) bool
	admit    func(ctx context.Context, server, node, token string) error
	bars     func(token, node, server string) bool
	holds    func(node string, key []byte) bool
	inForce  func() uint64
	level    uint64
	refuses  error // what the machines fail with to restore
	logStore raftlog.Kind
	// rejects is a node and an address whose port seems closed to it.
	rejects atomic.Pointer[[2]string]
	// disk opens engines on disk; nil for engines in memory that can be killed.
	disk func(dir string) (storage.Engine, error)
}

// testNode is a node with everything that outlives it.
type testNode struct {
	*Node
	name    string
	dir     string
	engine  *testEngine
	machine *applytest.Registers
	applied atomic.Int64 // entries that the machine applied in this life
	tasks   atomic.Int64 // calls of Config.Lead plus their returns: odd while it runs
	fatal   chan error
	tuning  Tuning
}

// logStore is the kind of log in all tests that do not set one.
var logStore = flag.String("log-store", "", "how nodes keep their log: bolt or wal")

func newTestCluster(t *testing.T) *testCluster {
	t.Helper()
	keys, err := trust.ParseKeys([]byte(strings.Repeat("k", 40)))
	if err != nil {
		t.Fatal(err)
	}
	return &testCluster{t: t, net: memnet.New(), keys: keys, logStore: raftlog.Kind(*logStore), nodes: map[string]*testNode{}, addr: map[string]string{}, identity: map[string]*trust.Identity{}}
}

// quick contains short times for tests.
var quick = Tuning{
	Election: 500 * time.Millisecond, Seek: 10 * time.Second, MinFreeBytes: -1, MinFreeShare: -1,
	Settled: 200 * time.Millisecond, Renew: 100 * time.Millisecond, SnapshotInterval: 100 * time.Millisecond, SnapshotThreshold: 16, TrailingLogs: 64,
}

func (w *testCluster) start(name string, expect int) *testNode {
	w.t.Helper()
	return w.startIn(name, w.t.TempDir(), newTestEngine(), expect, quick)
}

func (w *testCluster) startIn(name, dir string, engine *testEngine, expect int, tuning Tuning) *testNode {
	w.t.Helper()
	r, err := w.tryStart(name, dir, engine, expect, tuning)
	if err != nil {
		w.t.Fatal(err)
	}
	return r
}

func (w *testCluster) tryStart(name, dir string, engine *testEngine, expect int, tuning Tuning) (*testNode, error) {
	w.t.Helper()
	identity, err := w.identity[name], error(nil)
	if identity == nil {
		identity, err = trust.FromKeys(name, w.keys)
	}
	if err != nil {
		w.t.Fatal(err)
	}
	identity.Clock = w.clock
	gossipKeys, err := w.keys.Gossip()
	if err != nil {
		w.t.Fatal(err)
	}
	addr := w.addr[name]
	if addr == "" {
		addr = name
	}
	listener, err := w.net.Listen(addr)
	if err != nil {
		w.t.Fatal(err)
	}
	tuning.LogStore = w.logStore
	tuning.SlowSync = time.Minute // the machine that runs tests may have any disk
	r := &testNode{name: name, dir: dir, engine: engine, fatal: make(chan error, 1), tuning: tuning}
	r.Node, err = Open(Config{
		Dir: dir, Node: name, Identity: identity, Listener: listener, Dial: w.dialer(addr),
		Gossip: &Gossip{Bind: "127.0.0.1:0", Keys: gossipKeys, Seeds: slices.Clone(w.seeds)},
		Expect: expect, HTTP: "http://" + name,
		Engine: func(dir string) (storage.Engine, error) {
			if w.disk != nil {
				return w.disk(dir)
			}
			return engine, nil
		},
		Machine: func(e storage.Engine) (Machine, error) {
			r.machine = &applytest.Registers{Engine: e, Pause: func() { r.applied.Add(1) }, Refuses: w.refuses}
			return r.machine, nil
		},
		Door: Door{Redeem: w.redeem, Granted: w.granted, Admit: w.admit, Bars: w.bars, Holds: w.holds}, InForce: w.inForce, Level: w.level,
		Keyring: keyringFile{dir: dir, node: name},
		Lead: func(ctx context.Context) {
			r.tasks.Add(1)
			<-ctx.Done()
			r.tasks.Add(1)
		},
		Fatal: func(err error) { r.fatal <- err },
		Log:   slog.New(slog.DiscardHandler), Tuning: tuning,
	})
	if err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	w.seeds = append(w.seeds, r.gossip.Addr())
	w.nodes[name] = r
	w.t.Cleanup(func() { w.stop(r) })
	return r, nil
}

func (w *testCluster) dialer(from string) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, to string) (net.Conn, error) {
		if path := w.rejects.Load(); path != nil && *path == [2]string{from, to} {
			return nil, syscall.ECONNREFUSED
		}
		return w.net.Dialer(from)(ctx, to)
	}
}

func (w *testCluster) stop(r *testNode) {
	w.t.Helper()
	if err := r.Close(); err != nil {
		w.t.Errorf("%s: %v", r.name, err)
	}
	if w.nodes[r.name] == r {
		delete(w.nodes, r.name)
	}
}

// kill stops a node and discards the unflushed data of its engine.
func (w *testCluster) kill(r *testNode) *testNode {
	w.t.Helper()
	w.stop(r)
	r.engine = r.engine.restarted(w.t)
	return r
}

func (w *testCluster) restart(r *testNode) *testNode {
	w.t.Helper()
	return w.startIn(r.name, r.dir, r.engine, 0, r.tuning)
}

func (w *testCluster) form(names ...string) {
	w.t.Helper()
	for _, name := range names {
		w.start(name, len(names))
	}
	for _, r := range w.nodes {
		r.awaitReady()
	}
}

// remove removes the current server of a node.
func (r *testNode) remove(ctx context.Context, node string) error {
	server, err := r.MayRemove(ctx, node)
	if err != nil {
		return err
	}
	return r.Remove(ctx, server)
}

func (r *testNode) awaitReady() {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for r.Ready() != nil {
		select {
		case <-tick.C:
		case <-ctx.Done():
			panic(fmt.Sprintf("%s is never ready: %v; %+v", r.name, r.Ready(), r.Status()))
		}
	}
}

func (w *testCluster) leader() *testNode {
	w.t.Helper()
	var leader *testNode
	eventually(w.t, "a leader", func() bool {
		for _, r := range w.nodes {
			if r.Status().Leading {
				leader = r
				return true
			}
		}
		return false
	})
	return leader
}

func (w *testCluster) follower() *testNode {
	w.t.Helper()
	leader := w.leader()
	for _, r := range w.nodes {
		if r != leader {
			return r
		}
	}
	w.t.Fatal("no follower")
	return nil
}

// write sets a register. It repeats a write with an unknown outcome, which changes nothing.
func (r *testNode) write(t *testing.T, key, value string) {
	t.Helper()
	_, err := r.Propose(t.Context(), []byte(key+"="+value))
	if fault.Is(err, fault.OutcomeUnknown) {
		_, err = r.Propose(t.Context(), []byte(key+"="+value))
	}
	if err != nil {
		t.Fatalf("%s: write %s=%s: %v", r.name, key, value, err)
	}
}

func (r *testNode) read(t *testing.T, key string) string {
	t.Helper()
	if err := r.Confirm(t.Context()); err != nil {
		t.Fatalf("%s: confirm: %v", r.name, err)
	}
	value, err := r.machine.Get(key)
	if err != nil {
		t.Fatal(err)
	}
	return value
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
