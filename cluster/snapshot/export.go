package snapshot

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"iter"
	"sync"

	"github.com/hashicorp/raft"
)

// ChunkBytes is the usual size of a chunk. It fits into one frame of a call.
const ChunkBytes = 4 << 20

var (
	errChanged = errors.New("the state was replaced while it was being sent")
	errClosed  = errors.New("the export is closed")
)

// Export is the stream of a pinned state, in chunks. It stores none of them: a first pass over the
// state yields the size and the digests, and each reader gets a pass of its own. It is safe for
// concurrent use.
type Export struct {
	Meta             *raft.SnapshotMeta
	Size, ChunkBytes int64
	// Digests are the SHA-256 digests of the chunks, in order. The last chunk may be shorter.
	Digests [][]byte

	state  Pinned
	ctx    context.Context
	cancel context.CancelFunc

	mu      sync.Mutex
	cursors map[string]*cursor // by reader
}

// NewExport pins the published state and reads it once. The export ends with ctx, and after an
// hour at the latest: the engine cannot free the space of rows that are overwritten meanwhile.
func NewExport(ctx context.Context, state State, chunkBytes int64) (*Export, error) {
	pinned, err := state.Pin()
	if err != nil {
		return nil, fmt.Errorf("snapshot: pin the state: %w", err)
	}
	e := &Export{ChunkBytes: chunkBytes, state: pinned, cursors: map[string]*cursor{}}
	e.ctx, e.cancel = context.WithTimeout(ctx, longest)
	e.Meta, err = e.pass(func(chunk []byte) bool {
		digest := sha256.Sum256(chunk)
		e.Digests, e.Size = append(e.Digests, digest[:]), e.Size+int64(len(chunk))
		return true
	})
	if err != nil {
		e.Close()
		return nil, fmt.Errorf("snapshot: read the state: %w", err)
	}
	return e, nil
}

// pass calls yield with each chunk, until it returns false.
func (e *Export) pass(yield func(chunk []byte) bool) (meta *raft.SnapshotMeta, err error) {
	out := &chunker{size: int(e.ChunkBytes), yield: yield}
	err = Encode(out, func(w io.Writer) (err error) {
		meta, err = e.state.Export(e.ctx, w)
		return err
	})
	if err == nil && len(out.chunk) > 0 {
		yield(out.chunk)
	}
	return meta, err
}

// Chunk returns a chunk to a reader. The reader's next chunk and its last one are cheap; an earlier
// one starts its pass again. An error ends the export.
func (e *Export) Chunk(reader string, n int) ([]byte, error) {
	e.mu.Lock()
	c := e.cursors[reader]
	if c == nil {
		c = &cursor{}
		e.cursors[reader] = c
	}
	e.mu.Unlock()
	chunk, err := c.seek(e, n)
	if digest := sha256.Sum256(chunk); err == nil && !bytes.Equal(digest[:], e.Digests[n]) {
		err = errChanged
	}
	if err != nil {
		e.cancel()
		return nil, fmt.Errorf("snapshot: read chunk %d: %w", n, err)
	}
	return chunk, nil
}

// Ended reports whether the export returns no more chunks.
func (e *Export) Ended() bool { return e.ctx.Err() != nil }

// Close ends all passes and releases the state.
func (e *Export) Close() {
	e.cancel()
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, c := range e.cursors {
		c.mu.Lock()
		c.reset()
		c.mu.Unlock()
	}
	e.state.Close()
}

// cursor is a pass that pauses after each chunk.
type cursor struct {
	mu    sync.Mutex
	next  func() ([]byte, bool) // nil while no pass runs
	stop  func()
	err   error // that ended the pass
	read  int   // the number of chunks that the pass has returned
	chunk []byte
}

func (c *cursor) seek(e *Export, n int) ([]byte, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := e.ctx.Err(); err != nil {
		return nil, err
	}
	if c.next == nil || n < c.read-1 {
		c.reset()
		c.next, c.stop = iter.Pull(func(yield func([]byte) bool) {
			if _, c.err = e.pass(yield); c.err == nil {
				c.err = errChanged // if a chunk after the last one is requested
			}
		})
	}
	for ; c.read <= n; c.read++ {
		var ok bool
		if c.chunk, ok = c.next(); !ok {
			return nil, c.err
		}
	}
	return c.chunk, nil
}

// reset ends the pass. The lock is held.
func (c *cursor) reset() {
	if c.next != nil {
		c.stop()
	}
	c.next, c.read, c.chunk = nil, 0, nil
}

// chunker cuts a stream into chunks, which yield may keep.
type chunker struct {
	size  int
	yield func([]byte) bool
	chunk []byte
}

func (c *chunker) Write(b []byte) (int, error) {
	for rest := b; len(rest) > 0; {
		n := min(len(rest), c.size-len(c.chunk))
		c.chunk, rest = append(c.chunk, rest[:n]...), rest[n:]
		if len(c.chunk) < c.size {
			break
		}
		if !c.yield(c.chunk) {
			return 0, errClosed
		}
		c.chunk = make([]byte, 0, c.size)
	}
	return len(b), nil
}

// Concat returns a reader of the chunks 0 to count-1, which it fetches in order.
func Concat(count int, fetch func(n int) ([]byte, error)) io.Reader {
	return &concat{count: count, fetch: fetch}
}

type concat struct {
	count, next int
	fetch       func(int) ([]byte, error)
	rest        []byte
}

func (c *concat) Read(b []byte) (int, error) {
	for len(c.rest) == 0 {
		if c.next == c.count {
			return 0, io.EOF
		}
		chunk, err := c.fetch(c.next)
		if err != nil {
			return 0, err
		}
		c.rest = chunk
		c.next++
	}
	n := copy(b, c.rest)
	c.rest = c.rest[n:]
	return n, nil
}
