// Package download sends the bytes of a file as an HTTP response, with ranges and with headers that keep browsers from running it.
package download

import (
	"context"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

const (
	// heldBytes is how much of a download is read before its status is sent. A later failure can only break the connection.
	heldBytes = 4 << 20
	// writeBytes are written at once, and the client has writeTimeout to receive them. The whole download has no time limit.
	writeBytes   = 256 << 10
	writeTimeout = time.Minute
)

// Serve sends the bytes of a file, or the ranges that the request asks for. embeddable reports that the request has no credential but a link.
// Pages of other sites can then embed the file.
// Serve returns an error only if it has sent nothing; a later failure aborts the connection.
func Serve(w http.ResponseWriter, r *http.Request, log *slog.Logger, reply *op.Reply, embeddable bool) error {
	defer reply.Stream.Close() //nolint:errcheck // it only ends the stream
	x, d := middleware.ExchangeOf(r.Context()), reply.Download
	defer context.AfterFunc(x.Client, func() { _ = reply.Stream.Close() })()
	content, ok := reply.Stream.(io.ReadSeeker)
	if !ok {
		return fault.New(fault.Internal, "the download has no ranges")
	}
	w.Header().Set("Etag", wire.ETag(reply.Version))
	if !matches(r.Header["If-Match"], reply.Version) { // RFC 9110, section 13.2.2, defines the order of the conditions
		return fault.New(fault.VersionConflict, "the file has another version than the expected one").With("current", reply.Version).Precondition()
	}
	if wire.NoneMatch(r.Header["If-None-Match"], reply.Version) {
		maps.Copy(w.Header(), policyHeaders(d, embeddable))
		w.WriteHeader(http.StatusNotModified)
		return nil
	}
	ranges, ok := requestedRanges(r, reply.Version, d.Size)
	if !ok {
		w.Header().Set("Content-Range", "bytes */"+strconv.FormatInt(d.Size, 10))
		return fault.New(fault.RangeNotSatisfiable, "the file has %d bytes; send a valid Range within it", d.Size)
	}
	held := &heldResponse{to: w, header: headersOf(d, embeddable), control: http.NewResponseController(w), content: content}
	defer held.setDeadline(time.Time{}, true) // the next response on this connection has its own
	defer context.AfterFunc(d.Ended, func() { held.setDeadline(time.Now(), true) })()
	x.StreamOpened = time.Now()
	http.ServeContent(held, &http.Request{Method: r.Method, Header: http.Header{"Range": {ranges}}}, "", time.Time{}, held)
	err := held.finish()
	if err != nil && held.sent {
		level := slog.LevelDebug
		if f, ok := fault.Of(err); ok && f.Status() >= http.StatusInternalServerError {
			level = slog.LevelWarn
		}
		log.LogAttrs(r.Context(), level, "download failed", slog.String("request_id", x.RequestID), slog.Any("cause", err))
		panic(http.ErrAbortHandler)
	}
	return err
}

// heldResponse stands between http.ServeContent and both the content and the response. ServeContent sends the status before it reads,
// and drops errors, which must become problem documents.
type heldResponse struct {
	to      http.ResponseWriter
	content io.ReadSeeker
	header  http.Header
	status  int
	body    []byte

	mu      sync.Mutex // guards the fields below; several ranges are read in a goroutine
	sent    bool
	err     error
	control *http.ResponseController
}

func (h *heldResponse) Read(p []byte) (int, error) {
	n, err := h.content.Read(p)
	if err != io.EOF { //nolint:errorlint // a fault may wrap it
		_ = h.fail(err) // Serve reports it
	}
	return n, err
}

func (h *heldResponse) Seek(offset int64, whence int) (int64, error) {
	return h.content.Seek(offset, whence)
}

func (h *heldResponse) Header() http.Header { return h.header }

func (h *heldResponse) WriteHeader(status int) { h.status = status }

func (h *heldResponse) Write(p []byte) (int, error) {
	if !h.sent && len(h.body)+len(p) <= heldBytes {
		h.body = append(h.body, p...)
		return len(p), nil
	}
	return len(p), h.send(p)
}

// ReadFrom implements io.ReaderFrom, to write more bytes at once than io.Copy.
func (h *heldResponse) ReadFrom(r io.Reader) (int64, error) {
	size := int64(writeBytes)
	if l, ok := r.(*io.LimitedReader); ok {
		size = max(min(size, l.N), 1)
		h.body = slices.Grow(h.body, int(min(l.N, heldBytes)))
	}
	return io.CopyBuffer(struct{ io.Writer }{h}, r, make([]byte, size))
}

// send writes the status and the held bytes, unless they were sent, and then p.
func (h *heldResponse) send(p []byte) error {
	if !h.sent {
		for name, values := range h.header {
			h.to.Header()[name] = values
		}
		h.mu.Lock()
		h.sent = true
		h.mu.Unlock()
		h.to.WriteHeader(h.status)
	}
	for _, b := range [][]byte{h.body, p} {
		for part := range slices.Chunk(b, writeBytes) {
			if !h.setDeadline(time.Now().Add(writeTimeout), false) {
				return h.fail(context.Canceled)
			}
			if _, err := h.to.Write(part); err != nil {
				return h.fail(err)
			}
		}
	}
	h.body = nil
	return nil
}

// finish completes the response after ServeContent, or returns the reason why it has failed.
func (h *heldResponse) finish() error {
	if err := h.fail(nil); err != nil {
		return err
	}
	return h.send(nil)
}

// fail records the first error, and returns it.
func (h *heldResponse) fail(err error) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.err == nil {
		h.err = err
	}
	return h.err
}

// setDeadline sets the deadline of writes once the status is sent, and returns false after the last one.
func (h *heldResponse) setDeadline(t time.Time, last bool) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	control := h.control
	if last {
		h.control = nil
	}
	if control != nil && h.sent {
		_ = control.SetWriteDeadline(t) // connections in tests have no deadlines, and the next write reports a closed one
	}
	return control != nil
}
