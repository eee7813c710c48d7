// Package blobs replicates the chunks of files between the nodes of a cluster, beside the Raft log, and deletes the chunks to
// which the state has no reference.
package blobs

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/storage/blobfs"
)

// Protocol is the name of the calls on the cluster port. They have their own connection, so that no other call waits for a chunk.
const Protocol = "weir-blob/1"

// The free space that a chunk must leave, in percent of the space at which a node refuses writes. Repairs may use more than
// uploads, so that a node of a full cluster can be replaced by an equal one.
const (
	uploadFloor = 200
	repairFloor = 150
)

// Member is a server in the configuration of the cluster.
type Member struct {
	Server string
	Voter  bool
}

// State is the newest state of this node, confirmed or not.
type State interface {
	// Parts returns the referenced parts of the entries after one revision and up to another. It stops early, at the end of an
	// entry, once they have that many chunks.
	Parts(after, until uint64, chunks int) (Batch, error)
	// References reports whether the state refers to a part.
	References(id blobfs.PartID) (bool, error)
}

// Batch contains the parts of consecutive entries.
type Batch struct {
	Parts []blobfs.Part
	// Through is the revision up to which the list is complete. Last is false if it stopped early.
	Through uint64
	Last    bool
}

// Options configure a Store.
type Options struct {
	Dir   *blobfs.Dir
	State State
	// Self is the server ID of this node. Members includes it, and is empty before Raft runs.
	Self    string
	Members func() []Member
	// Call passes a payload, the concatenation of its pieces, to one of the Handlers of a member.
	Call func(ctx context.Context, server, method string, payload ...[]byte) ([]byte, error)
	// Space measures the disk under Dir.
	Space func() (disk.Space, error)
	Log   *slog.Logger
}

// Store is a blobfs.Store on the disks of all members.
type Store struct {
	Options
	local   *replica
	lacking backlog
	checks  chan chan<- checked
	fetched atomic.Uint64

	mu    sync.Mutex
	peers map[string]*peer
}

// New returns the store of a node. It repairs itself while Run runs.
func New(o Options) *Store {
	return &Store{
		Options: o, local: newReplica(o.Dir, o.Space), lacking: backlog{limit: maxBacklog, added: make(chan struct{}, 1)},
		checks: make(chan chan<- checked), peers: map[string]*peer{},
	}
}

// Run finds and fetches the chunks that this node lacks, until ctx ends.
func (s *Store) Run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { s.scan(ctx) })
	running.Go(func() { s.repair(ctx) })
	running.Wait()
}

// Name implements blobfs.Store.
func (*Store) Name() string { return blobfs.Local }

// Room implements blobfs.Store, for the disk of this node.
func (s *Store) Room(size int64) error { return s.local.room(size, uploadFloor) }

// others returns the members besides this node.
func (s *Store) others(members []Member) (others []Member) {
	for _, m := range members {
		if m.Server != s.Self {
			others = append(others, m)
		}
	}
	return others
}

// quorum returns the size of a majority of the voters.
func quorum(members []Member) int {
	voters := 0
	for _, m := range members {
		if m.Voter {
			voters++
		}
	}
	return voters/2 + 1
}

var errNoMembers = errors.New("this node is not part of a cluster yet")
