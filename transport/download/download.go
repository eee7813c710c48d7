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

	w.Header().Set("Etag", wire.FormatTag(reply.Tag()))
	if !matches(r.Header["If-Match"], reply.Tag()) { // RFC 9110, section 13.2.2, defines the order of the conditions
		return fault.New(fault.VersionConflict, "the file has another version than the expected one").With("current", reply.Version).Precondition()
	}

	if wire.NoneMatch(r.Header["If-None-Match"], reply.Tag()) {
		maps.Copy(w.Header(), policyHeaders(d, embeddable))
		w.WriteHeader(http.StatusNotModified)
		return nil
	}

	ranges, ok := requestedRanges(r, reply.Tag(), d.Size)
	if !ok {
		w.Header().Set("Content-Range", "bytes */"+strconv.FormatInt(d.Size, 10))
		return fault.New(fault.RangeNotSatisfiable, "the file has %d bytes; send a valid Range within it", d.Size)
	}

	held := &heldResponse{to: w, header: headersOf(d, embeddable), content: content, ended: d.Ended, exchange: x}
	if !d.Unbuffered {
		held.room = op.DownloadBuffer
	}

	defer held.stopWatching()
	x.BeginBulk()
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
	// body has the bytes that are held back, at most room.
	body []byte
	room int64
	sent bool
	// ended breaks the connection once the status is sent, until unwatch is called.
	ended    context.Context
	unwatch  func() bool
	exchange *middleware.Exchange

	mu  sync.Mutex // guards err; several ranges are read in a goroutine
	err error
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
	if !h.sent && int64(len(h.body)+len(p)) <= h.room {
		h.body = append(h.body, p...)
		return len(p), nil
	}
	return len(p), h.send(p)
}

// ReadFrom implements io.ReaderFrom, to write more bytes at once than io.Copy.
func (h *heldResponse) ReadFrom(r io.Reader) (int64, error) {
	size := int64(op.DownloadPart)
	if l, ok := r.(*io.LimitedReader); ok {
		size = max(min(size, l.N), 1)
		h.body = slices.Grow(h.body, int(min(l.N, h.room)))
	}
	return io.CopyBuffer(struct{ io.Writer }{h}, r, make([]byte, size))
}

// send writes the status and the held bytes, unless they were sent, and then p.
func (h *heldResponse) send(p []byte) error {
	if !h.sent {
		for name, values := range h.header {
			h.to.Header()[name] = values
		}
		h.sent = true
		h.unwatch = context.AfterFunc(h.ended, func() { h.exchange.SetPatience(0) })
		h.to.WriteHeader(h.status)
	}
	for _, b := range [][]byte{h.body, p} {
		for part := range slices.Chunk(b, op.DownloadPart) {
			if h.ended.Err() != nil {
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

// stopWatching keeps the end of the stream from breaking a complete response.
func (h *heldResponse) stopWatching() {
	if h.unwatch != nil {
		h.unwatch()
	}
}
