package blobs

import (
	"context"
	"crypto/rand"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/storage/blobfs"
)

// needed is the free space at which the nodes of tests refuse writes.
const needed = 100 << 20

// testCluster has stores with real folders that call each other directly. They share one state, with one part in each revision.
type testCluster struct {
	t     *testing.T
	nodes []*testNode

	mu      sync.Mutex
	members []Member
	parts   []blobfs.Part
	// looked counts the parts that were read from the state.
	looked atomic.Int64
}

type testNode struct {
	*Store
	path string
	free atomic.Int64
	down atomic.Bool
	// puts are held back while gate is set, and held counts their bytes.
	gate atomic.Pointer[chan struct{}]
	held atomic.Int64
}

// newCluster returns a node for each letter: v for a voter, l for a learner. The test must run in virtual time.
func newCluster(t *testing.T, roles string) *testCluster {
	t.Helper()
	c := &testCluster{t: t}
	for i, role := range roles {
		n := &testNode{path: filepath.Join(t.TempDir(), blobfs.DirName)}
		n.free.Store(10 * needed)
		n.Store = New(Options{
			Dir: blobfs.NewDir(n.path), State: c, Self: strconv.Itoa(i), Call: c.call, Log: slog.New(slog.DiscardHandler),
			Members: func() []Member { return c.members },
			Space:   func() (disk.Space, error) { return disk.Space{Free: n.free.Load(), Needed: needed}, nil },
		})
		c.nodes, c.members = append(c.nodes, n), append(c.members, Member{n.Self, role == 'v'})
	}
	return c
}

// run starts the background work of all nodes.
func (c *testCluster) run() {
	var running sync.WaitGroup
	for _, n := range c.nodes {
		running.Go(func() { n.Run(c.t.Context()) })
	}
	c.t.Cleanup(running.Wait)
}

func (c *testCluster) call(ctx context.Context, server, method string, payload ...[]byte) ([]byte, error) {
	i, _ := strconv.Atoi(server)
	n, joined := c.nodes[i], slices.Concat(payload...)
	if n.down.Load() {
		return nil, forward.ErrUnreached
	}
	if gate := n.gate.Load(); gate != nil && method != methodDelete {
		n.held.Add(int64(len(joined)))
		defer n.held.Add(-int64(len(joined)))
		select {
		case <-*gate:
		case <-ctx.Done():
			return nil, forward.ErrLost
		}
	}
	return n.Handlers()[method](ctx, "", joined)
}

// stall holds back all calls to a node but deletions, until resume is called or the test ends.
func (c *testCluster) stall(node int) (resume func()) {
	gate := make(chan struct{})
	c.nodes[node].gate.Store(&gate)
	resume = sync.OnceFunc(func() { close(gate); synctest.Wait() })
	c.t.Cleanup(resume)
	return resume
}

func (c *testCluster) Parts(after, until uint64, chunks int) (Batch, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	until = min(until, uint64(len(c.parts)))
	through := min(until, after+uint64(chunks))
	c.looked.Add(int64(through - after))
	return Batch{slices.Clone(c.parts[after:through]), through, through == until}, nil
}

func (c *testCluster) References(id blobfs.PartID) (bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.parts, func(p blobfs.Part) bool { return p.ID == id }), nil
}

// commit makes the state refer to the part of a chunk, and returns the revision.
func (c *testCluster) commit(id blobfs.ChunkID) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.parts = append(c.parts, upTo(id))
	return uint64(len(c.parts))
}

func newChunk(size int) (id blobfs.ChunkID, chunk []byte) {
	_, _ = rand.Read(id.Part[:])
	return id, new(blobfs.Key).Seal(id, make([]byte, size))
}

// upload stores a chunk through the first node, commits it, and waits for the copies.
func (c *testCluster) upload() (blobfs.ChunkID, []byte) {
	c.t.Helper()
	id, chunk := newChunk(100)
	if err := c.nodes[0].Put(c.t.Context(), id, chunk); err != nil {
		c.t.Fatal(err)
	}
	synctest.Wait()
	c.commit(id)
	return id, chunk
}

// copies has a letter for each node: + for an intact chunk, - for a missing one, x for a damaged one.
func (c *testCluster) copies(id blobfs.ChunkID) (s string) {
	for _, n := range c.nodes {
		_, err := n.Dir.Get(c.t.Context(), id)
		s += map[error]string{nil: "+", blobfs.ErrMissing: "-", blobfs.ErrDamaged: "x"}[err]
	}
	return s
}

// spoil brings the copies of a chunk into a state. Besides the letters of copies, d stands for a node that is down, s for a
// stalled one, and f for a full disk.
func (c *testCluster) spoil(id blobfs.ChunkID, states string) {
	c.t.Helper()
	for i, n := range c.nodes {
		var err error
		switch states[i] {
		case '-':
			err = os.Remove(n.Dir.File(id))
		case 'x':
			err = os.WriteFile(n.Dir.File(id), make([]byte, 100+blobfs.Overhead), 0o600)
		case 'd':
			n.down.Store(true)
		case 's':
			c.stall(i)
		case 'f':
			n.free.Store(2 * needed)
		}
		if err != nil {
			c.t.Fatal(err)
		}
	}
}

func (c *testCluster) wantStatus(node int, want Status) {
	c.t.Helper()
	if got, err := c.nodes[0].StatusOf(c.t.Context(), strconv.Itoa(node), uint64(len(c.parts))); got != want || err != nil {
		c.t.Errorf("node %d has the status %+v, %v, want %+v", node, got, err, want)
	}
}
