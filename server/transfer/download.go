package transfer

import (
	"context"
	"io"
	"sync"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/server/stream"
	"github.com/weir-store/weir/storage/blobfs"
)

// Download returns the plain bytes of the content that a query has found.
func (s *Service) Download(ctx context.Context, r stream.Request, c *op.Content) (io.ReadCloser, error) {
	if s.config.Chunks == nil {
		return nil, noStorage()
	}
	if c.Tail != nil {
		c.Size = sizeOf(c.Parts) + int64(len(c.Tail))
	}
	var limit *stream.Limit
	if c.Size > blobfs.ChunkSize { // smaller files need no more memory than other responses
		limit = downloads
	}
	st, err := s.config.Streams.AddTransfer(r, limit, c.Readable)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(st.Ended(), func() { // does not wait for a client that has stalled
		st.Release()
		end := st.EndRecord(op.Record{Action: r.Operation.Action, Entity: op.EntityObject, TargetID: op.TargetOf(r.Operation, r.Input).ID})
		if end.Denied && end.TargetID != "" {
			st.Audit(end)
		}
	})
	c.Ended = st.Ended()

	buffered, err := takeDownloadMemory(ctx, memory.Of(r.Call), c)
	if err != nil {
		st.Release()
		return nil, err
	}

	c.Unbuffered = !buffered
	stored := readerOf(st.Ended(), s.config.Chunks, c)
	stored.NoReadAhead = !buffered
	d := &download{stream: st, reader: stored}
	if c.Tail == nil {
		return d, nil
	}
	if d.reader, err = withTail(stored, c); err != nil {
		st.Release()
		return nil, err
	}
	return d, nil
}

// takeDownloadMemory waits for the room that a download cannot do without. It reports whether there is also room for
// the buffers that make it faster, which many slow clients would otherwise fill.
func takeDownloadMemory(ctx context.Context, lease *memory.Lease, c *op.Content) (buffered bool, err error) {
	lease.BeginTransfer()

	needed := min(c.Size, blobfs.ChunkSize) + min(c.Size, op.DownloadPart) + int64(len(c.Tail))
	if err := lease.Take(ctx, needed); err != nil {
		return false, err
	}

	return lease.TakeSpare(min(c.Size, op.DownloadBuffer+blobfs.ReadAheadMemory)), nil
}

// download is the plain bytes of a file. Its reads fail once the stream has ended.
type download struct {
	stream *stream.Stream
	mu     sync.Mutex // http.ServeContent reads several ranges in a goroutine
	reader io.ReadSeeker
}

// Read implements io.Reader.
func (d *download) Read(p []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	n, err := d.reader.Read(p)
	if cause := context.Cause(d.stream.Ended()); cause != nil {
		return 0, cause
	}
	if err != io.EOF { //nolint:errorlint // an error of the store may wrap it
		err = chunkFault(err)
	}
	return n, err
}

// Seek implements io.Seeker.
func (d *download) Seek(offset int64, whence int) (int64, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.reader.Seek(offset, whence)
}

// Close implements io.Closer.
func (d *download) Close() error {
	d.stream.Release()
	return nil
}
