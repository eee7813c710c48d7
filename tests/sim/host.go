package sim

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/memnet"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/cluster/snapshot"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/replica"
	"github.com/weir-store/weir/server/schema"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/rowcache"
)

// host is a machine. It persists when its node restarts.
type host struct {
	simulation *simulation
	name       string
	dir        string
	identity   *trust.Identity
	election   time.Duration
	// offset is the error of its wall clock.
	offset atomic.Int64
	// lag is the duration of a disk sync in nanoseconds.
	lag atomic.Int64

	// turn is held while the host is switched on or off. It is a channel, since virtual time
	// does not advance while a goroutine waits for a mutex.
	turn   chan struct{}
	disk   *disk
	engine *engine
	burial sync.WaitGroup

	mu      sync.Mutex // guards all below
	process *process   // nil while the host is off
	wanted  int        // number of faults that keep the host off
}

// process is one run of a node, from its start to its crash or end.
type process struct {
	host *memnet.Host
	node *cluster.Node
	edge *gateway.Gateway
	// over is closed when the process no longer affects others.
	over chan struct{}
}

func (l *process) ended() bool {
	select {
	case <-l.over:
		return true
	default:
		return false
	}
}

// initialize creates an empty data directory with the cluster's configuration as the only log
// entry, as if the cluster had been formed there.
func (h *host) initialize(c raft.Configuration) error {
	if err := os.MkdirAll(h.dir, 0o700); err != nil {
		return fmt.Errorf("sim: %w", err)
	}
	b, err := json.Marshal(map[string]any{"server_id": serverID(h.name), "cluster_id": clusterID})
	if err != nil {
		return fmt.Errorf("sim: %w", err)
	}
	if err := os.WriteFile(filepath.Join(h.dir, "server.json"), b, 0o600); err != nil {
		return fmt.Errorf("sim: %w", err)
	}
	h.election = elections[int(h.simulation.float()*float64(len(elections)))]
	h.disk = newDisk()
	h.disk.losesSynced = h.simulation.defect.losesSynced
	h.disk.slow = h.sync
	h.engine = newEngine(h.simulation.chance(h.simulation.flushes()))
	h.engine.falseFlush = h.simulation.defect.falseFlush
	log, err := raftlog.New(h.disk, raftlog.Options{})
	if err != nil {
		return err
	}
	conf := raft.DefaultConfig()
	conf.LocalID = serverID(h.name)
	return raft.BootstrapCluster(conf, log, h.disk, raft.NewDiscardSnapshotStore(), nil, c)
}

// sync returns the duration of the next disk sync.
func (h *host) sync() (wait time.Duration, kept bool) {
	lag := time.Duration(h.lag.Load())
	if lag == 0 {
		return 0, false
	}
	return time.Duration(h.simulation.float() * float64(2*lag)), h.simulation.float() < 0.5
}

func serverID(name string) raft.ServerID { return raft.ServerID(name + ".00000000") }

func (h *host) wall() time.Time { return time.Now().Add(time.Duration(h.offset.Load())) }

// tuning returns settings with short elections, and logs so short that a node that was away
// receives a snapshot. Hosts have different timeouts for leaders and followers, so some nodes
// still consider themselves leader long after the others have elected a new one. Correctness
// must not depend on these times.
func (h *host) tuning() cluster.Tuning {
	return cluster.Tuning{
		Election: h.election, Seek: time.Second, MinFreeBytes: -1, MinFreeShare: -1, Settled: time.Second,
		SnapshotInterval: 500 * time.Millisecond, SnapshotThreshold: 16, TrailingLogs: 64,
	}
}

// elections are the election timeouts of hosts.
var elections = []time.Duration{300 * time.Millisecond, 500 * time.Millisecond, 1500 * time.Millisecond}

// start starts a node on the host, unless one is running.
func (h *host) start() error {
	h.turn <- struct{}{}
	defer func() { <-h.turn }()
	if h.current() != nil {
		return nil
	}
	h.burial.Wait()
	w := h.simulation
	net, err := w.net.Host(h.name)
	if err != nil {
		return err
	}
	l := &process{host: net, over: make(chan struct{})}
	engine, disk := h.engine, h.disk
	rows := rowcache.New(engine, 1<<20, key.Hot)
	l.node, err = cluster.Open(cluster.Config{
		Dir: h.dir, Node: h.name, Identity: h.identity, Listener: net.Listener(), Dial: net.Dial, Wall: h.wall,
		Engine: func(string) (storage.Engine, error) { return engine, nil },
		Machine: func(storage.Engine) (cluster.Machine, error) {
			m, err := fsm.New(rows, w.catalog)
			if err != nil {
				return nil, err
			}
			return &comparedMachine{Replica: replica.New(m, rows), machine: m, simulation: w, name: h.name}, nil
		},
		Store: func(string) (raftlog.Store, error) { return disk, nil },
		Exchange: cluster.Exchange{OnLeader: func(ctx context.Context, request []byte) ([]byte, error) {
			if h.current() != l {
				return nil, gateway.NotForwardable()
			}
			return l.edge.ServeForwarded(ctx, request)
		}},
		Fatal: func(err error) { h.failed(l, err) },
		Log:   w.log.With("node", h.name), Tuning: h.tuning(),
	})
	if err != nil {
		net.Crash()
		return fmt.Errorf("sim: start %s: %w", h.name, err)
	}
	services := op.Services{}
	op.Provide[contract.Validator](services, schema.New())
	l.edge = gateway.New(gateway.Config{
		Catalog: w.catalog, Engine: w.defect.read(rows, &w.working), Log: w.defect.log(l.node), Keys: keys{}, Leader: l.node,
		Clock: h.wall, Random: w.entropy, Services: services, ReadDelay: time.Second, Logger: w.log.With("node", h.name),
	})
	h.live(l)
	return nil
}

func (h *host) current() *process {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.process
}

func (h *host) live(l *process) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.process = l
}

// crash switches off several hosts at the same time.
func crash(hosts []*host) error {
	for _, h := range hosts {
		h.turn <- struct{}{}
	}
	defer func() {
		for _, h := range hosts {
			<-h.turn
		}
	}()
	// First they are disconnected, then their disks are copied: everything that others
	// have received must be on them.
	for _, h := range hosts {
		if l := h.current(); l != nil {
			close(l.over)
		}
	}
	for _, h := range hosts {
		if l := h.current(); l != nil {
			l.host.Crash()
		}
	}
	for _, h := range hosts {
		l := h.current()
		if l == nil {
			continue
		}
		var err error
		h.disk = h.disk.crash()
		if h.engine, err = h.engine.crash(); err != nil {
			return err
		}
		h.live(nil)
		h.burial.Go(func() {
			_ = l.node.Close() // its goroutines continue without effect
			l.edge.Close()
		})
	}
	return nil
}

// stop shuts down a node.
func (h *host) stop() error {
	h.turn <- struct{}{}
	defer func() { <-h.turn }()
	l := h.current()
	if l == nil {
		return nil
	}
	h.live(nil)
	l.edge.Close()
	err := l.node.Close()
	close(l.over)
	l.host.Crash()
	return err
}

// failed handles a fatal error of a node. For some errors a restart is the expected reaction;
// all others are violations.
func (h *host) failed(l *process, err error) {
	if l.ended() {
		return
	}
	h.simulation.note("%s stops: %v", h.name, err)
	// Only after these errors can a node continue as a new process, without an operator.
	if !errors.Is(err, membership.ErrStuckTransfer) && !errors.Is(err, snapshot.ErrRepeats) {
		h.simulation.addViolation("%s stops: %v", h.name, err)
	}
	h.simulation.helpers.Go(func() {
		if h.current() != l {
			return
		}
		if err := crash([]*host{h}); err != nil {
			h.simulation.addViolation("%v", err)
		}
		time.Sleep(time.Second) // a supervisor waits before a restart
		h.restart()
	})
}

// restart starts the node unless a fault keeps the host off.
func (h *host) restart() {
	h.mu.Lock()
	off := h.wanted > 0
	h.mu.Unlock()
	if off || h.simulation.closing.Load() {
		return
	}
	if err := h.start(); err != nil {
		h.simulation.addViolation("%v", err)
	}
}

// caller is a client of one host.
type caller struct {
	host           *host
	token          string
	idempotencyKey string
}

var errGone = errors.New("connection reset")

// Run implements op.Runner. The connection fails when the node crashes.
func (c caller) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	l := c.host.current()
	if l == nil {
		return nil, fault.New(fault.DependencyUnavailable, "connection refused")
	}
	copied := *call
	copied.Token, copied.IdempotencyKey = c.token, c.idempotencyKey
	type answer struct {
		reply *op.Reply
		err   error
	}
	answered := make(chan answer, 1)
	go func() {
		reply, err := l.edge.Run(ctx, &copied)
		answered <- answer{reply, err}
	}()
	select {
	case a := <-answered:
		if !l.ended() {
			return a.reply, a.err
		}
	case <-l.over:
	}
	return nil, fault.New(fault.OutcomeUnknown, "no response was received").Wrap(errGone)
}

// keys derives keys like the cluster's keyring.
type keys struct{}

// EpochKey implements seal.Keyring. The simulated cluster has no leader tasks, so it never activates an epoch.
func (keys) EpochKey(uint64) ([]byte, bool) { return nil, false }
