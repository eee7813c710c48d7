package catchup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/snapshot"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/failpoint"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// callTimeout bounds one call of a source.
	callTimeout = 15 * time.Second
	// askAgain is the pause before a call is repeated.
	askAgain = 100 * time.Millisecond
	// patience is how long a source may be behind the requested index, or unreachable before its
	// first chunk.
	patience = 3 * time.Second
	// resumeWithin is how long a copy waits for its source to become reachable again. The holds on
	// the logs last a little longer. If the port is closed, the process has probably ended.
	resumeWithin       = 45 * time.Second
	resumeClosedWithin = 10 * time.Second
)

// The steps of a receiver.
var (
	pointManifest = failpoint.New("copy.manifest")
	pointReceive  = failpoint.New("copy.receive")
)

// errBehind reports that a source has not applied the requested index itself.
var errBehind = errors.New("catchup: the source is behind")

// Progress is the progress of a copy.
type Progress struct {
	// From is the server id of the source, Index the position of its state.
	From  string `json:"from,omitempty"`
	Index uint64 `json:"index"`
	// Bytes were received of Size; both are 0 while the source prepares the manifest.
	Bytes int64 `json:"bytes"`
	Size  int64 `json:"size"`
	// Failure is why the last attempt failed, until the next one begins.
	Failure string `json:"failure,omitempty"`
}

// Receiver pulls a state.
type Receiver struct {
	// Call calls a method of the protocol at a server.
	Call func(ctx context.Context, server, method string, payload ...[]byte) ([]byte, error)
	// Room returns disk.ErrNoRoom if that many bytes of a state do not fit.
	Room func(bytes int64) error
	// Restore stores a state while it arrives. Its errors are ErrInstall.
	Restore func(m *Manifest, state io.Reader) error
	Log     *slog.Logger

	progress atomic.Pointer[Progress] // nil before the first attempt
}

// Receive restores a state as of after or later, from the first source that sends all of one.
func (r *Receiver) Receive(ctx context.Context, after uint64, sources []string) error {
	err := errors.New("catchup: no member offers its state")
	for i, source := range sources {
		failed := r.receiveFrom(ctx, source, after)
		if failed == nil || ctx.Err() != nil || errors.Is(failed, ErrInstall) || errors.Is(failed, disk.ErrNoRoom) {
			return failed // another source would not help
		}
		node := raftgroup.NodeOf(raft.ServerID(source))
		if fault.Is(failed, fault.StorageFull) {
			failed = fmt.Errorf("node %s lacks disk space for the file that its release writes for a copy; upgrade it or free space", node)
		} else {
			failed = fmt.Errorf("node %s did not send its state: %w", node, failed)
		}
		if i > 0 {
			failed = fmt.Errorf("%w; %w", err, failed)
		}
		err = failed
		if i < len(sources)-1 {
			r.Log.Warn("failed to copy the state; trying another member", "error", err)
		}
	}
	return err
}

func (r *Receiver) receiveFrom(ctx context.Context, source string, after uint64) error {
	r.progress.Store(&Progress{From: source})
	m, err := r.awaitOffer(ctx, source, after)
	if err != nil {
		return err
	}
	r.progress.Store(&Progress{From: source, Index: m.Index, Size: m.Size})
	if err := errors.Join(r.Room(m.spaceAfter(0)), pointManifest.Hit()); err != nil {
		return err
	}
	r.Log.Info("copying the state", "from", source, "index", m.Index, "bytes", m.Size)
	id, begin, told := m.ID(), time.Now(), time.Now()
	stream := snapshot.Concat(len(m.Chunks), func(n int) ([]byte, error) {
		b, err := r.call(ctx, source, methodChunk, chunkRequest{ID: id, Number: n}, resumeWithin)
		if err != nil {
			return nil, err
		}
		if !m.matches(n, b) {
			return nil, fmt.Errorf("catchup: chunk %d does not match its digest", n)
		}
		before := int64(n) * m.ChunkBytes
		r.progress.Store(&Progress{From: source, Index: m.Index, Bytes: before + int64(len(b)), Size: m.Size})
		if time.Since(told) > 5*time.Second {
			told = time.Now()
			r.Log.Info("copying the state", "from", source, "bytes", before, "of", m.Size)
		}
		return b, errors.Join(r.Room(m.spaceAfter(before)), pointReceive.Hit())
	})
	if err := snapshot.Decode(stream, func(state io.Reader) error { return r.Restore(m, state) }); err != nil {
		return err
	}
	r.Log.Info("copied the state", "from", source, "index", m.Index, "bytes", m.Size, "took", time.Since(begin))
	return nil
}

// awaitOffer asks the source until it has a manifest.
func (r *Receiver) awaitOffer(ctx context.Context, source string, after uint64) (*Manifest, error) {
	begin := time.Now()
	for {
		b, err := r.call(ctx, source, methodOffer, offerRequest{After: after}, patience)
		if err != nil {
			return nil, err
		}
		var o offer
		if err := json.Unmarshal(b, &o); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrManifest, err)
		}
		switch {
		case o.Manifest != nil && o.Manifest.Index < after:
			return nil, fmt.Errorf("%w: it offers index %d instead of %d", ErrManifest, o.Manifest.Index, after)
		case o.Manifest != nil:
			return o.Manifest, o.Manifest.check()
		case o.Behind && time.Since(begin) > patience:
			return nil, errBehind
		}
		if !sleep.For(ctx, askAgain) {
			return nil, ctx.Err()
		}
	}
}

// call repeats a call whose answer was lost, for a limited time; all calls can be repeated.
func (r *Receiver) call(ctx context.Context, source, method string, request any, limit time.Duration) ([]byte, error) {
	payload, err := json.Marshal(request)
	if err != nil {
		return nil, fmt.Errorf("catchup: encode a call: %w", err)
	}
	for begin := time.Now(); ; {
		try, cancel := context.WithTimeout(ctx, callTimeout)
		b, err := r.Call(try, source, method, payload)
		cancel()
		lost := errors.Is(err, forward.ErrLost) || errors.Is(err, forward.ErrUnreached)
		if errors.Is(err, syscall.ECONNREFUSED) {
			limit = min(limit, resumeClosedWithin)
		}
		if !lost || time.Since(begin) > limit {
			return b, err
		}
		if !sleep.For(ctx, askAgain) {
			return nil, ctx.Err()
		}
	}
}
