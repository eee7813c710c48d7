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
func (s *Service) Download(r stream.Request, c *op.Content) (io.ReadCloser, error) {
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
	stored := readerOf(st.Ended(), s.config.Chunks, c)
	stored.NoReadAhead = c.Unbuffered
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

// UseMemory adds the download of a content to a lease, and fails like memory.Lease.Use. The download gets the buffers
// that make it faster only if there is plenty of room, since many slow clients would otherwise fill it.
func UseMemory(lease *memory.Lease, c *op.Content) error {
	size := sizeOf(c.Parts)

	lease.BeginTransfer()
	if err := lease.Use(min(size, blobfs.ChunkSize) + min(size, op.DownloadPart) + int64(len(c.Tail))); err != nil {
		return err
	}

	lease.Set(lease.Used()) // a call that has started again has more room
	c.Unbuffered = !lease.TakeSpare(min(size, op.DownloadBuffer+blobfs.ReadAheadMemory))

	return nil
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
