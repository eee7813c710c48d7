package blobs

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/storage/blobfs"
)

// The calls between nodes. The payload of the first three begins with the name of a chunk, which for delete is the last of its part.
const (
	methodPut    = "put"
	methodGet    = "get"
	methodDelete = "delete"
	methodStatus = "status"
)

const (
	callTimeout = 20 * time.Second
	// peerWindow bounds the bytes of unanswered puts to one member. Each counts as at least minWeight.
	peerWindow = 8 << 20
	minWeight  = 64 << 10
)

// faults carry the errors of a store between nodes.
var faults = map[fault.Code]error{fault.NotFound: blobfs.ErrMissing, fault.DataDamaged: blobfs.ErrDamaged, fault.StorageFull: blobfs.ErrNoRoom}

// peer tracks the calls to another member.
type peer struct {
	window *semaphore.Weighted
	// answered is when the member last returned a chunk, in nanoseconds since 1970.
	answered atomic.Int64
}

func (s *Store) peer(server string) *peer {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.peers[server] == nil {
		s.peers[server] = &peer{window: semaphore.NewWeighted(peerWindow)}
	}
	return s.peers[server]
}

// call calls a member about a chunk. It tries twice, because the member may have restarted since the connection was opened.
func (s *Store) call(ctx context.Context, server, method string, id blobfs.ChunkID, chunk []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	name := slices.Concat(id.Part[:], []byte{byte(id.Number)}) // Number is at most 63
	reply, err := s.Call(ctx, server, method, name, chunk)
	if ctx.Err() == nil && (errors.Is(err, forward.ErrLost) || errors.Is(err, forward.ErrUnreached)) {
		reply, err = s.Call(ctx, server, method, name, chunk)
	}
	if f, ok := fault.Of(err); ok {
		if known := faults[f.Code]; known != nil {
			return nil, known
		}
		return nil, errors.New(f.Detail) // the code is not meant for the caller of the store
	}
	return reply, err
}

// Handlers returns the handlers for the calls of other members.
func (s *Store) Handlers() map[string]forward.Handler {
	return map[string]forward.Handler{
		methodPut: handler(func(ctx context.Context, id blobfs.ChunkID, chunk []byte) ([]byte, error) {
			if !blobfs.Valid(id, chunk) {
				return nil, fault.New(fault.MalformedRequest, "the chunk does not match its checksum")
			}
			return nil, s.local.put(ctx, id, chunk, uploadFloor)
		}),
		methodGet: handler(func(ctx context.Context, id blobfs.ChunkID, _ []byte) ([]byte, error) { return s.read(ctx, id) }),
		methodDelete: handler(func(ctx context.Context, id blobfs.ChunkID, _ []byte) ([]byte, error) {
			return nil, s.discard(ctx, upTo(id))
		}),
		methodStatus: forward.JSON(func(ctx context.Context, revision uint64) (Status, error) { return s.statusAt(ctx, revision), nil }),
	}
}

// handler decodes the name of the chunk, and converts errors to faults.
func handler(handle func(ctx context.Context, id blobfs.ChunkID, rest []byte) ([]byte, error)) forward.Handler {
	return func(ctx context.Context, _ string, payload []byte) ([]byte, error) {
		const size = len(blobfs.PartID{})
		if len(payload) <= size || payload[size] >= blobfs.MaxPartSize/blobfs.ChunkSize {
			return nil, fault.New(fault.MalformedRequest, "the call does not name a chunk")
		}
		reply, err := handle(ctx, blobfs.ChunkID{Part: blobfs.PartID(payload), Number: int(payload[size])}, payload[size+1:])
		for code, known := range faults {
			if errors.Is(err, known) {
				return nil, fault.New(code, "%s", known)
			}
		}
		if errors.Is(err, errDeleted) || err != nil && ctx.Err() != nil { // not worth a log line
			return nil, fault.New(fault.HandlerTimeout, "%s", err)
		}
		return reply, err
	}
}
