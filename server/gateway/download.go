package gateway

import (
	"context"
	"io"
	"sync"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/storage/blobfs"
)

// openDownload returns the stream of the content that a query has found in a state.
func (g *Gateway) openDownload(s *openState, q *query, c *op.Content) (io.ReadCloser, error) {
	if g.config.Chunks == nil {
		return nil, fault.New(fault.DependencyUnavailable, "this node has no storage for files")
	}
	if c.Tail != nil {
		c.Size = sizeOf(c.Parts) + int64(len(c.Tail))
	}
	var limit *streamLimit
	if c.Size > blobfs.ChunkSize { // smaller files need no more memory than other responses
		limit = downloads
	}
	st, err := g.openTransfer(s, *q, limit, c.Readable)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(st.ended, func() { // does not wait for a client that has stalled
		g.streams.remove(st)
		if r := st.endRecord(op.Record{Action: q.operation.Action, Entity: op.EntityObject, TargetID: op.TargetOf(q.operation, q.in).ID}); r.Denied && r.TargetID != "" {
			g.traces.add(st.caller, st.call, r)
		}
	})
	c.Ended = st.ended
	stored := readerOf(st.ended, g.config.Chunks, c)
	d := &download{monitor: g.streams, stream: st, reader: stored}
	if c.Tail == nil {
		return d, nil
	}
	if d.reader, err = withTail(stored, c); err != nil {
		g.streams.remove(st)
		return nil, err
	}
	return d, nil
}

// openTransfer registers an upload or a download with the monitor. check is an additional condition for it to go on, or nil.
func (g *Gateway) openTransfer(s *openState, q query, limit *streamLimit, check func(*op.View) error) (st *stream, err error) {
	claim, f := g.authenticator.verify(s, q.call)
	if f != nil {
		return nil, f
	}
	claim.Ongoing = true
	st = newStream(q, claim)
	st.limit, st.transfer, st.check = limit, true, check
	if st.tenant, err = tenantOf(s, &q.caller); err != nil {
		return nil, err
	}
	return st, g.streams.add(st)
}

// download is the plain bytes of a file. Its reads fail once the stream has ended.
type download struct {
	monitor *streamMonitor
	stream  *stream
	mu      sync.Mutex // http.ServeContent reads several ranges in a goroutine
	reader  io.ReadSeeker
}

// Read implements io.Reader.
func (d *download) Read(p []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	n, err := d.reader.Read(p)
	if cause := context.Cause(d.stream.ended); cause != nil {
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
	d.monitor.remove(d.stream)
	return nil
}
