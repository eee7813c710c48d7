// Package snapshot makes snapshots free: the live state on disk is the snapshot. Taking one does
// nothing, and listing describes the state. A state for another node is read from the engine while
// it is sent, and written to the engine while it is received; there are no files in between.
package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/internal/failpoint"
)

const (
	// grace is how long the log stays pinned after a transfer, so that the receiver can ask for
	// the entries that follow.
	grace = 5 * time.Second
	// longest bounds the time for which a transfer pins the log and the state.
	longest = time.Hour
)

// The steps of Raft's own transfer of a state.
var (
	pointExport   = failpoint.New("snapshot.export")
	pointSend     = failpoint.New("snapshot.send")
	pointReceive  = failpoint.New("snapshot.receive")
	pointReceived = failpoint.New("snapshot.received")
)

// ErrStale reports that a snapshot would be older than the state that another node installed here.
// Raft would accept it and forget where its log begins.
var ErrStale = errors.New("snapshot: older than the installed state")

// State is the live state that a snapshot describes.
type State interface {
	// Describe returns index, term and configuration of the published state; the index is 0 if
	// it is empty.
	Describe() (*raft.SnapshotMeta, error)
	// Pin keeps the published state readable while it changes.
	Pin() (Pinned, error)
}

// Pinned is a state that does not change.
type Pinned interface {
	// Export writes the state, the same bytes each time, and returns its description.
	Export(ctx context.Context, w io.Writer) (*raft.SnapshotMeta, error)
	Close()
}

// Options configure a Store.
type Options struct {
	State State
	// Pins keeps the entries after a state that is being sent.
	Pins *raftlog.Pins
	// Install replaces the state by one that Export wrote on another node, while it arrives. Where
	// meta differs from the description in that state, meta is right. An error leaves the old state.
	Install func(state io.Reader, meta *raft.SnapshotMeta) error
	// Room returns an error if the disk is too full to receive more.
	Room func() error
}

// Store is a raft.SnapshotStore without snapshots.
type Store struct {
	ctx       context.Context
	options   Options
	mu        sync.Mutex
	floor     uint64             // index of the newest state from another node
	installed *raft.SnapshotMeta // of the last complete install
	number    int
}

// New returns a store whose transfers end with ctx.
func New(ctx context.Context, options Options) *Store { return &Store{ctx: ctx, options: options} }

// List describes the live state. An empty state is not listed, or Raft would not bootstrap.
func (s *Store) List() ([]*raft.SnapshotMeta, error) {
	meta, err := s.options.State.Describe()
	if err != nil || meta.Index == 0 {
		return nil, err
	}
	return []*raft.SnapshotMeta{identify(meta)}, nil
}

// Create returns a sink for a local snapshot, into which nothing is written, or for a state from
// another node: the first byte decides.
func (s *Store) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration, configurationIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if index < s.floor {
		return nil, fmt.Errorf("%w: index %d, installed %d", ErrStale, index, s.floor)
	}
	s.number++
	meta := &raft.SnapshotMeta{
		Version: version, ID: "sink-" + strconv.Itoa(s.number), Index: index, Term: term,
		Configuration: configuration, ConfigurationIndex: configurationIndex,
	}
	return &sink{store: s, meta: meta}, nil
}

// Open returns the live state, as *Outgoing. Until a grace period after Close, the log keeps the
// entries that the receiver will ask for next. For the id of a sink it returns an empty stream,
// because that state is installed already.
func (s *Store) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.mu.Lock()
	installed := s.installed
	s.mu.Unlock()
	if installed != nil && installed.ID == id {
		return installed, io.NopCloser(strings.NewReader("")), nil
	}
	now, err := s.options.State.Describe()
	if err != nil {
		return nil, nil, err
	}
	out := &Outgoing{store: s, meta: identify(now), pin: s.options.Pins.Add(now.Index, longest)}
	return out.meta, out, nil
}

func identify(meta *raft.SnapshotMeta) *raft.SnapshotMeta {
	meta.Version = raft.SnapshotVersionMax
	meta.ID = fmt.Sprintf("live-%d-%d", meta.Term, meta.Index)
	return meta
}

// Outgoing is the live state on its way to another node. It is pinned and counted when it is first
// read, or by Prepare: most of the time the receiver is unreachable, and that work would be wasted.
type Outgoing struct {
	store  *Store
	meta   *raft.SnapshotMeta
	pin    *raftlog.Pin
	export *Export
	stream io.Reader
}

// Prepare describes the stream that Read returns. It also updates the description that Open
// returned: Raft reads that again after the transfer.
func (o *Outgoing) Prepare() (*raft.SnapshotMeta, error) {
	if o.export != nil {
		return o.meta, nil
	}
	if err := pointExport.Hit(); err != nil {
		return nil, err
	}
	e, err := NewExport(o.store.ctx, o.store.options.State, ChunkBytes)
	if err != nil {
		return nil, err
	}
	*o.meta = *identify(e.Meta)
	o.meta.Size, o.export = e.Size, e
	o.stream = Concat(len(e.Digests), func(n int) ([]byte, error) { return e.Chunk("", n) })
	return o.meta, pointSend.Hit()
}

func (o *Outgoing) Read(b []byte) (int, error) {
	if _, err := o.Prepare(); err != nil {
		return 0, err
	}
	return o.stream.Read(b)
}

// Close releases the state.
func (o *Outgoing) Close() error {
	o.pin.ReleaseAfter(grace)
	if o.export != nil {
		o.export.Close()
	}
	return nil
}
