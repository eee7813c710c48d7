package sim

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/memnet"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/server/replica"
)

const clusterID = "01890a5d0c1e4000a000000000000000"

// simulation is the cluster with its environment. It runs in one synctest bubble with virtual
// time.
type simulation struct {
	schedule *Schedule
	defect   Defect
	catalog  *op.Catalog
	net      *memnet.Network
	hosts    []*host
	log      *slog.Logger
	begin    time.Time
	helpers  sync.WaitGroup
	working  atomic.Bool // true while clients make calls
	closing  atomic.Bool
	installs atomic.Int64
	// recovered is the time until all nodes accepted writes again.
	recovered time.Duration
	faults    activeFaults
	entropy   *entropy

	mu         sync.Mutex // guards all below
	random     *rand.Rand
	digests    map[uint64][32]byte // the digest of the state after each entry, from the first node that applied it
	first      *difference         // nil while all states are equal
	events     []string
	violations []string
}

// identities are the certificates of the hosts. They are created once and do not depend on the
// schedule.
var identities = sync.OnceValues(func() (map[string]*trust.Identity, error) {
	k, err := trust.ParseKeys([]byte(strings.Repeat("k", 40)))
	if err != nil {
		return nil, err
	}
	made := map[string]*trust.Identity{}
	for i := range 9 {
		if made[name(i)], err = trust.FromKeys(name(i), k); err != nil {
			return nil, err
		}
	}
	return made, nil
})

var catalog = sync.OnceValue(func() *op.Catalog { return core.NewCatalog() })

func newSimulation(s *Schedule, o Options, dir string) (*simulation, error) {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	known, err := identities()
	if err != nil {
		return nil, err
	}
	w := &simulation{
		schedule: s, defect: o.Defect, catalog: catalog(), net: memnet.New(), log: o.Log, begin: time.Now(),
		random: rand.New(rand.NewPCG(s.Seed, 0x73696d)), digests: map[uint64][32]byte{}, entropy: newEntropy(s.Seed),
	}
	w.faults.simulation = w
	var c raft.Configuration
	for i := range s.Nodes {
		h := &host{simulation: w, name: name(i), dir: filepath.Join(dir, name(i)), identity: known[name(i)], turn: make(chan struct{}, 1)}
		w.hosts = append(w.hosts, h)
		c.Servers = append(c.Servers, raft.Server{ID: serverID(h.name), Address: raft.ServerAddress(h.name)})
	}
	w.faults.apply()
	for _, h := range w.hosts {
		if err := h.initialize(c); err != nil {
			return nil, err
		}
	}
	return w, nil
}

// float returns a random number in [0, 1).
func (w *simulation) float() float64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.random.Float64()
}

// chance returns a function that returns true with a probability.
func (w *simulation) chance(p float64) func() bool { return func() bool { return w.float() < p } }

// flushes returns the probability that a batch fills the memtable of a host's engine. Some
// hosts flush often, so that the log is truncated and others need a snapshot. Some hardly ever
// flush, and need the log after a crash.
func (w *simulation) flushes() float64 {
	if w.float() < 0.6 {
		return 1.0 / 10
	}
	return 1.0 / 300
}

// note records an event with its time.
func (w *simulation) note(format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.events = append(w.events, fmt.Sprintf("%10v  ", time.Since(w.begin).Truncate(time.Microsecond))+fmt.Sprintf(format, args...))
}

// addViolation records a violated guarantee.
func (w *simulation) addViolation(format string, args ...any) {
	w.note("VIOLATION: "+format, args...)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.violations = append(w.violations, fmt.Sprintf(format, args...))
}

// compareState compares a node's state after a log entry with the states of the others.
func (w *simulation) compareState(node string, h state.Head) {
	w.mu.Lock()
	first, ok := w.digests[h.Index]
	if !ok {
		w.digests[h.Index] = h.Digest
	}
	differs := ok && first != h.Digest
	if differs && w.first == nil {
		w.first = &difference{revision: h.Revision, node: node}
	}
	w.mu.Unlock()
	if differs {
		w.addViolation("the state of %s at index %d differs from the other nodes", node, h.Index)
	}
}

// close stops all nodes and all goroutines of the bubble.
func (w *simulation) close() {
	w.closing.Store(true)
	w.helpers.Wait()
	if err := crash(w.hosts); err != nil {
		w.addViolation("%v", err)
	}
	for _, h := range w.hosts {
		h.burial.Wait()
	}
}

// named returns the hosts in a fault.
func (w *simulation) named(names []string) (found []*host) {
	for _, n := range names {
		switch n {
		case all:
			found = append(found, w.hosts...)
		case leading:
			if h := w.leader(); h != nil {
				found = append(found, h)
			}
		default:
			for _, h := range w.hosts {
				if h.name == n {
					found = append(found, h)
				}
			}
		}
	}
	slices.SortFunc(found, func(a, b *host) int { return strings.Compare(a.name, b.name) })
	return slices.Compact(found)
}

// transferLeadership transfers the leadership to the host with the longest leader timeout.
func (w *simulation) transferLeadership() {
	to := slices.MaxFunc(w.hosts, func(a, b *host) int { return cmp.Compare(a.election, b.election) })
	from := w.leader()
	if from == nil || from == to {
		return
	}
	ctx, cancel := within(time.Second)
	defer cancel()
	_, err := from.current().node.HandOver(ctx, to.name, 0)
	w.note("%s transfers leadership to %s: %v", from.name, to.name, err)
}

// leader returns the host that leads in the newest term; nil if there is none.
func (w *simulation) leader() *host {
	var best *host
	var term uint64
	for _, h := range w.hosts {
		l := h.current()
		if l == nil {
			continue
		}
		if s := l.node.Status(); s.Leader == h.name && s.Term >= term {
			best, term = h, s.Term
		}
	}
	return best
}

// comparedMachine is a state machine whose state is compared with other nodes after each
// entry.
type comparedMachine struct {
	*replica.Replica
	machine    *fsm.Machine
	simulation *simulation
	name       string
}

// Apply implements cluster.Machine.
func (m *comparedMachine) Apply(entries []cluster.Entry) ([]cluster.Replies, error) {
	var every []cluster.Replies
	for i := range entries {
		replies, err := m.Replica.Apply(entries[i : i+1])
		if err != nil {
			return nil, err
		}
		every = append(every, replies...)
		m.compareState()
	}
	return every, nil
}

// Restore implements cluster.Machine.
func (m *comparedMachine) Restore(r io.Reader, at cluster.Position) error {
	if err := m.Replica.Restore(r, at); err != nil {
		return err
	}
	m.simulation.note("%s receives a snapshot at index %d", m.name, at.Index)
	m.simulation.installs.Add(1)
	m.compareState()
	return nil
}

func (m *comparedMachine) compareState() {
	m.simulation.compareState(m.name, m.machine.Head())
}

// entropy is a seeded source of random bytes.
type entropy struct {
	mu     sync.Mutex // guards source
	source *rand.ChaCha8
}

func newEntropy(seed uint64) *entropy {
	return &entropy{source: rand.NewChaCha8(sha256.Sum256(fmt.Append(nil, seed)))}
}

// Read fills b.
func (e *entropy) Read(b []byte) (int, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.source.Read(b)
}

// Derive implements gateway.Keys.
func (keys) Derive(label string) ([]byte, error) {
	sum := sha256.Sum256([]byte(label))
	return sum[:], nil
}

// within returns a context with a timeout.
func within(d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), d)
}
