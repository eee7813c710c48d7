package rest

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// The slowest upload.
const (
	paceBytes  = 40 << 10
	paceWindow = 10 * time.Second
)

// runIntake runs a call with the body of its request. The pace of the body replaces the deadline of the request, and its errors show
// that the client is gone.
func (e *endpoint) runIntake(w http.ResponseWriter, r *http.Request, call *op.Call) (*op.Reply, error) {
	switch coding := r.Header.Get("Content-Encoding"); {
	case coding != "" && coding != "identity":
		return nil, fault.New(fault.UnsupportedMediaType, "the body must be sent without a Content-Encoding")
	case r.Header.Get("Content-Range") != "":
		return nil, fault.New(fault.MalformedRequest, "Content-Range is not supported; send the whole file, or use /v1/uploads")
	case e.operation.Tus && r.Header.Get("Content-Type") != wire.TusType:
		return nil, fault.New(fault.UnsupportedMediaType, "the body must be %s", wire.TusType)
	}
	body := newStreamedBody(w, r)
	defer body.finish()
	call.Body, call.BodySize = body, r.ContentLength
	reply, err := e.server.run(w, r.WithContext(context.WithoutCancel(r.Context())), call)
	x := middleware.ExchangeOf(r.Context())
	x.Upload, x.Waited = true, body.lastRead.Sub(body.firstRead)
	if err != nil && r.ProtoMajor == 1 && r.ContentLength != 0 && !body.complete {
		w.Header().Set("Connection", "close") // or net/http would wait for the body before it sends the response
	}
	return reply, err
}

// streamedBody is a request body of any length that must arrive at a minimum pace. Only the time in which it waits for the client counts.
type streamedBody struct {
	source  io.Reader
	request context.Context
	// patience is the time that remains until got must have reached paceBytes.
	patience time.Duration
	got      int
	complete bool
	// firstRead is when the first Read began, and lastRead when the last one returned.
	firstRead, lastRead time.Time

	mu sync.Mutex // guards setDeadline
	// setDeadline is nil once the body must not be read any more.
	setDeadline func(time.Time) error
}

func newStreamedBody(w http.ResponseWriter, r *http.Request) *streamedBody {
	return &streamedBody{
		source: r.Body, request: middleware.ExchangeOf(r.Context()).Client, patience: paceWindow,
		setDeadline: http.NewResponseController(w).SetReadDeadline,
	}
}

// Read implements io.Reader.
func (b *streamedBody) Read(p []byte) (int, error) {
	begin := time.Now()
	if !b.deadline(begin.Add(b.patience), false) {
		return 0, os.ErrClosed
	}
	n, err := b.source.Read(p)
	b.firstRead, b.lastRead = cmp.Or(b.firstRead, begin), time.Now()
	b.patience -= b.lastRead.Sub(begin)
	b.got += n
	if b.got >= paceBytes {
		b.got, b.patience = 0, paceWindow
	}
	if b.complete = errors.Is(err, io.EOF); b.complete {
		b.deadline(time.Time{}, true)
	} else if errors.Is(err, os.ErrDeadlineExceeded) {
		err = fault.New(fault.RequestTimeout, "the upload has stalled; send at least 40 KiB in 10 s")
	}
	return n, err
}

// Request returns a context that ends when the response is sent, or the client is gone.
func (b *streamedBody) Request() context.Context { return b.request }

// Interrupt ends a Read that blocks.
func (b *streamedBody) Interrupt() { b.deadline(time.Now(), true) }

// finish keeps a late Interrupt away from the next request on the connection.
func (b *streamedBody) finish() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.setDeadline = nil
}

func (b *streamedBody) deadline(t time.Time, last bool) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	set := b.setDeadline
	if set == nil {
		return false
	}
	if last {
		b.setDeadline = nil
	}
	_ = set(t) // connections in tests have no deadlines, and the next read reports a closed one
	return true
}

// keepKeys escapes the key of a file that has empty or dot segments. The mux would redirect to another file, instead of letting the
// operation refuse the key.
func keepKeys(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		object, key, isFile := strings.Cut(r.URL.Path, wire.FilesSegment)
		if isFile && path.Dir(object) == "/v1/objects" && path.Clean("/"+key) != "/"+key {
			escaped := *r.URL
			escaped.RawPath = (&url.URL{Path: object}).EscapedPath() + wire.FilesSegment + strings.ReplaceAll(url.PathEscape(key), ".", "%2E")
			r = r.WithContext(r.Context())
			r.URL = &escaped
		}
		next.ServeHTTP(w, r)
	})
}

// baseURL returns the public address of the cluster, or else the one that the client has called.
func baseURL(public string, r *http.Request) string {
	if public != "" {
		return public
	}
	scheme := "http://"
	if r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https" { // a false header misleads only its sender
		scheme = "https://"
	}
	return scheme + r.Host + middleware.ExchangeOf(r.Context()).Prefix
}
