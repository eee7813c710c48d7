package catchup

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/snapshot"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/failpoint"
	"github.com/weir-store/weir/internal/sleep"
)

// The steps of a source.
var (
	pointExport   = failpoint.New("copy.export")
	pointExported = failpoint.New("copy.exported")
	pointSend     = failpoint.New("copy.send")
)

// keptIdle is how long a state stays pinned after the last request.
const keptIdle = 2 * time.Minute

// SourceOptions configure a Source.
type SourceOptions struct {
	State snapshot.State
	// Footprint returns the disk space of the state.
	Footprint func() int64
	// Allow rejects nodes that may not have the state.
	Allow func(node string) error
	// ChunkBytes is the size of a chunk; 0 for the default.
	ChunkBytes int64
	Log        *slog.Logger
}

// Source serves the state of this node to others. It pins one state at a time, for all of them.
type Source struct {
	options SourceOptions
	ctx     context.Context
	stop    context.CancelFunc
	running sync.WaitGroup
	made    atomic.Uint64

	mu      sync.Mutex // guards what follows
	current *export
	making  bool
	failed  error // of the last attempt, until it was reported
}

// export is a pinned state with its manifest.
type export struct {
	*snapshot.Export
	manifest *Manifest
	id       string
	used     time.Time
}

// NewSource returns a source.
func NewSource(options SourceOptions) *Source {
	options.ChunkBytes = cmp.Or(options.ChunkBytes, snapshot.ChunkBytes)
	s := &Source{options: options}
	s.ctx, s.stop = context.WithCancel(context.Background())
	return s
}

// Made returns the number of states that were offered to other nodes.
func (s *Source) Made() uint64 { return s.made.Load() }

// Close stops reading and releases the state.
func (s *Source) Close() {
	s.stop()
	s.running.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drop()
}

// drop releases the current state. The lock is held.
func (s *Source) drop() {
	if s.current != nil {
		s.current.Close()
		s.current = nil
	}
}

// Handlers returns the handlers of the protocol.
func (s *Source) Handlers() map[string]forward.Handler {
	return map[string]forward.Handler{
		methodOffer: func(_ context.Context, node string, payload []byte) ([]byte, error) {
			var request offerRequest
			if err := s.open(node, payload, &request); err != nil {
				return nil, err
			}
			answer, err := s.offer(request.After)
			if err != nil {
				return nil, err
			}
			return json.Marshal(answer)
		},
		methodChunk: func(_ context.Context, node string, payload []byte) ([]byte, error) {
			var request chunkRequest
			if err := s.open(node, payload, &request); err != nil {
				return nil, err
			}
			return s.chunk(node, request)
		},
	}
}

func (s *Source) open(node string, payload []byte, request any) error {
	if err := s.options.Allow(node); err != nil {
		return err
	}
	return forward.Decode(payload, request)
}

// offer returns the current state if it is new enough; otherwise it starts to prepare one.
func (s *Source) offer(after uint64) (*offer, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.failed; err != nil {
		s.failed = nil
		return nil, err
	}
	if e := s.current; e != nil && e.manifest.Index >= after && !e.Ended() {
		e.used = time.Now()
		return &offer{Manifest: e.manifest}, nil
	}
	if s.making {
		return &offer{}, nil
	}
	now, err := s.options.State.Describe()
	if err != nil {
		return nil, err
	}
	if now.Index == 0 || now.Index < after {
		return &offer{Behind: true}, nil
	}
	if s.ctx.Err() != nil {
		return nil, fault.New(fault.Draining, "the node stops")
	}
	s.drop() // the older one is of no further use
	s.making = true
	s.running.Go(s.make)
	return &offer{}, nil
}

// make prepares a state, and keeps it until no node has asked for it for a while.
func (s *Source) make() {
	begin := time.Now()
	e, err := s.prepare()
	s.mu.Lock()
	s.making, s.failed, s.current = false, err, e
	s.mu.Unlock()
	if err != nil {
		s.options.Log.Warn("failed to read the state for other nodes", "error", err)
		return
	}
	s.made.Add(1)
	s.options.Log.Info("offering the state to other nodes", "index", e.manifest.Index, "bytes", e.Size, "took", time.Since(begin))
	tick := time.Tick(keptIdle / 8)
	for kept := true; kept && sleep.Until(s.ctx, tick); {
		s.mu.Lock()
		if s.current == e && (e.Ended() || time.Since(e.used) > keptIdle) {
			s.drop()
		}
		kept = s.current == e
		s.mu.Unlock()
	}
}

func (s *Source) prepare() (*export, error) {
	if err := pointExport.Hit(); err != nil {
		return nil, err
	}
	e, err := snapshot.NewExport(s.ctx, s.options.State, s.options.ChunkBytes)
	if err != nil {
		return nil, err
	}
	m := &Manifest{
		Index: e.Meta.Index, Term: e.Meta.Term,
		Configuration: raft.EncodeConfiguration(e.Meta.Configuration), ConfigurationIndex: e.Meta.ConfigurationIndex,
		Size: e.Size, ChunkBytes: e.ChunkBytes, Chunks: e.Digests, Footprint: s.options.Footprint(),
	}
	if err := cmp.Or(m.check(), pointExported.Hit()); err != nil {
		e.Close()
		return nil, err
	}
	return &export{Export: e, manifest: m, id: m.ID(), used: time.Now()}, nil
}

// chunk reads one chunk of the current state for a node.
func (s *Source) chunk(node string, request chunkRequest) ([]byte, error) {
	s.mu.Lock()
	e := s.current
	if e == nil || e.id != request.ID || request.Number < 0 || request.Number >= len(e.Digests) {
		s.mu.Unlock()
		return nil, fault.New(fault.NotFound, "this node does not have that chunk")
	}
	e.used = time.Now()
	s.mu.Unlock()
	if err := pointSend.Hit(); err != nil {
		return nil, err
	}
	return e.Chunk(node, request.Number)
}
