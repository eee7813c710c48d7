package catchup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"log/slog"
	"os"
	"path/filepath"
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

// The state is written for other nodes between these two steps.
var (
	pointExport   = failpoint.New("copy.export")
	pointExported = failpoint.New("copy.exported")
	pointSend     = failpoint.New("copy.send")
)

// keptIdle is how long a state stays on disk after the last request.
const keptIdle = 2 * time.Minute

// SourceOptions configure a Source.
type SourceOptions struct {
	// Dir is the directory of the served files. The source owns it.
	Dir   string
	State snapshot.State
	// Room returns an error if the disk is too full.
	Room func() error
	// Allow rejects nodes that may not have the state.
	Allow func(node string) error
	// ChunkBytes is the size of a chunk; 0 for the default.
	ChunkBytes int64
	Log        *slog.Logger
}

// Source serves the state of this node to others.
type Source struct {
	options SourceOptions
	ctx     context.Context
	stop    context.CancelFunc
	running sync.WaitGroup
	written atomic.Int64
	made    atomic.Uint64

	mu      sync.Mutex // guards what follows
	current *export
	making  bool
	failed  error // of the last attempt, until it was reported
}

// export is a state in a file.
type export struct {
	manifest *Manifest
	id       string
	used     time.Time

	mu   sync.RWMutex // shared by readers, exclusive to close
	file *os.File
}

// NewSource returns a source and removes the files of an earlier process.
func NewSource(options SourceOptions) (*Source, error) {
	options.ChunkBytes = cmp.Or(options.ChunkBytes, ChunkBytes)
	if err := os.RemoveAll(options.Dir); err != nil {
		return nil, fmt.Errorf("catchup: clear the source's directory: %w", err)
	}
	s := &Source{options: options}
	s.ctx, s.stop = context.WithCancel(context.Background())
	return s, nil
}

// Made returns the number of states that were written for other nodes.
func (s *Source) Made() uint64 { return s.made.Load() }

// Close stops writing and removes the files.
func (s *Source) Close() error {
	s.stop()
	s.running.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.drop()
}

// drop removes the current file. The lock is held.
func (s *Source) drop() error {
	e := s.current
	if e == nil {
		return nil
	}
	s.current = nil
	e.mu.Lock()
	defer e.mu.Unlock()
	return errors.Join(e.file.Close(), os.Remove(e.file.Name()))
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
			return s.chunk(request)
		},
	}
}

func (s *Source) open(node string, payload []byte, request any) error {
	if err := s.options.Allow(node); err != nil {
		return err
	}
	return forward.Decode(payload, request)
}

// offer returns the current state if it is new enough; otherwise it starts to write one.
func (s *Source) offer(after uint64) (*offer, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.failed; err != nil {
		s.failed = nil
		return nil, fault.New(fault.StorageFull, "this node could not write its state").Wrap(err)
	}
	if e := s.current; e != nil && e.manifest.Index >= after {
		e.used = time.Now()
		return &offer{Manifest: e.manifest}, nil
	}
	if s.making {
		return &offer{Written: s.written.Load()}, nil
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
	if err := s.drop(); err != nil { // the older one is of no further use
		return nil, err
	}
	s.making = true
	s.written.Store(0)
	s.running.Go(s.make)
	return &offer{}, nil
}

// make writes the state, and keeps it until no node has asked for it for a while.
func (s *Source) make() {
	begin := time.Now()
	e, err := s.write()
	s.mu.Lock()
	s.making, s.failed, s.current = false, err, e
	s.mu.Unlock()
	if err != nil {
		s.options.Log.Warn("failed to write the state for other nodes", "error", err)
		return
	}
	s.made.Add(1)
	s.options.Log.Info("wrote the state for other nodes", "index", e.manifest.Index, "bytes", e.manifest.Size, "took", time.Since(begin))
	s.expire(e)
}

func (s *Source) expire(e *export) {
	tick := time.Tick(keptIdle / 8)
	for sleep.Until(s.ctx, tick) {
		s.mu.Lock()
		gone := s.current != e
		if !gone && time.Since(e.used) > keptIdle {
			gone = true
			if err := s.drop(); err != nil {
				s.options.Log.Warn("failed to remove an unused copy of the state", "error", err)
			}
		}
		s.mu.Unlock()
		if gone {
			return
		}
	}
}

func (s *Source) write() (_ *export, err error) {
	if err := os.MkdirAll(s.options.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("catchup: make the source's directory: %w", err)
	}
	file, err := os.CreateTemp(s.options.Dir, "state-")
	if err != nil {
		return nil, fmt.Errorf("catchup: create a file: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, file.Close(), os.Remove(file.Name()))
		}
	}()
	if err := pointExport.Hit(); err != nil {
		return nil, err
	}
	var meta *raft.SnapshotMeta
	cut := &cutter{size: s.options.ChunkBytes, hash: sha256.New(), written: &s.written}
	size, err := snapshot.Encode(io.MultiWriter(snapshot.Guard(file, s.options.Room), cut), func(w io.Writer) (err error) {
		meta, err = s.options.State.Export(s.ctx, w)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("catchup: export: %w", err)
	}
	m := &Manifest{
		Index: meta.Index, Term: meta.Term,
		Configuration: raft.EncodeConfiguration(meta.Configuration), ConfigurationIndex: meta.ConfigurationIndex,
		Size: size, ChunkBytes: s.options.ChunkBytes, Chunks: cut.end(),
	}
	if err := errors.Join(m.check(), pointExported.Hit()); err != nil {
		return nil, err
	}
	return &export{manifest: m, id: m.ID(), file: file, used: time.Now()}, nil
}

// chunk reads one chunk of the current state.
func (s *Source) chunk(request chunkRequest) ([]byte, error) {
	s.mu.Lock()
	e := s.current
	if e == nil || e.id != request.ID || request.Number < 0 || request.Number >= len(e.manifest.Chunks) {
		s.mu.Unlock()
		return nil, fault.New(fault.NotFound, "this node does not have that chunk")
	}
	e.used = time.Now()
	e.mu.RLock()
	s.mu.Unlock()
	defer e.mu.RUnlock()
	if err := pointSend.Hit(); err != nil {
		return nil, err
	}
	b := make([]byte, e.manifest.length(request.Number))
	if _, err := e.file.ReadAt(b, int64(request.Number)*e.manifest.ChunkBytes); err != nil {
		return nil, fmt.Errorf("catchup: read a chunk: %w", err)
	}
	return b, nil
}

// cutter computes the digest of each chunk of a stream.
type cutter struct {
	size    int64
	hash    hash.Hash
	within  int64
	digests [][]byte
	written *atomic.Int64
}

func (c *cutter) Write(b []byte) (int, error) {
	total := len(b)
	c.written.Add(int64(total))
	for len(b) > 0 {
		n := min(int64(len(b)), c.size-c.within)
		_, _ = c.hash.Write(b[:n]) // a hash never fails
		c.within += n
		b = b[n:]
		if c.within == c.size {
			c.cut()
		}
	}
	return total, nil
}

func (c *cutter) cut() {
	c.digests = append(c.digests, c.hash.Sum(nil))
	c.hash.Reset()
	c.within = 0
}

// end completes the last chunk.
func (c *cutter) end() [][]byte {
	if c.within > 0 {
		c.cut()
	}
	return c.digests
}

// Path returns the directories for copied states in a data directory: out for other nodes, in
// from them.
func Path(dir string) (out, in string) {
	return filepath.Join(dir, "copy", "out"), filepath.Join(dir, "copy", "in")
}
