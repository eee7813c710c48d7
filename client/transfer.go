package client

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/transport/wire"
)

// smallBody is the largest body that is sent without waiting for the server to admit it.
const smallBody = 256 << 10

var errStalled = errors.New("the server has stopped responding")

// upload is the body of a call, for all of its attempts.
type upload struct {
	operation *op.Operation
	// size is negative if it is unknown.
	size int64
	// Each attempt reads its own section of at. Without at, only one attempt can read from once.
	at    io.ReaderAt
	start int64
	once  io.Reader
	// begun reports that an attempt has read from the body, and delivered that one has reached its end.
	begun, delivered atomic.Bool
}

// transferring adds the members of a call that are sent in headers, and its body.
func (q *request) transferring(route *wire.Route, call *op.Call) *fault.Fault {
	header, f := route.EncodeHeaders(call.Input)
	if f != nil {
		return f
	}
	maps.Copy(q.header, header)
	if call.Operation.Download {
		q.stream, q.download = true, true
		q.header.Set("Accept-Encoding", "identity") // a proxy that compresses removes the size
	}
	if call.Operation.Intake == nil {
		return nil
	}
	u := &upload{operation: call.Operation, size: call.BodySize, once: call.Body}
	if call.Body == nil {
		u.size = 0
	} else if u.size == 0 { // an omitted size must not create an empty file
		u.size = -1
	}
	if file, ok := call.Body.(interface {
		io.ReaderAt
		io.Seeker
	}); ok && u.size > 0 {
		if start, err := file.Seek(0, io.SeekCurrent); err == nil { // a pipe has the methods, too
			u.at, u.start = file, start
		}
	}
	q.upload = u
	if u.size > smallBody || u.at == nil && u.size != 0 {
		q.header.Set("Expect", "100-continue")
	}
	return nil
}

// isGivenUp reports whether attempt i of an upload or download is omitted. A transfer has no deadline that would end its retries.
func (q *request) isGivenUp(c *Client, i int, failing time.Time, last error) bool {
	switch {
	case q.upload == nil && !q.download:
		return false
	case q.upload != nil && q.upload.at == nil && q.upload.begun.Load():
		return true
	case fault.Is(last, fault.StorageFull):
		return i >= len(c.servers)
	}
	return i > len(c.servers) && time.Since(failing) >= c.perAttempt
}

// sendUpload makes one attempt to send a body. The timeout of an attempt limits each wait for the server.
func (q *request) sendUpload(ctx context.Context, c *Client, server string) (*op.Reply, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r, err := http.NewRequestWithContext(ctx, q.method, server+q.target, http.NoBody)
	if err != nil {
		return nil, fmt.Errorf("client: %w: %w", errNotSent, err)
	}
	u := q.upload
	body := &attemptBody{upload: u, source: u.once, patience: c.perAttempt, silence: time.AfterFunc(c.perAttempt, func() { cancel(errStalled) })}
	if op.Buffers(u.operation) { // a node may take 70 s to compile a package, and a retry would start again
		body.patience *= 3
	}
	if u.at != nil {
		body.source = io.NewSectionReader(u.at, u.start, u.size)
	}
	if u.size == 0 {
		u.delivered.Store(true)
	} else {
		r.Body, r.ContentLength = io.NopCloser(body), u.size
	}
	reply, err := q.exchange(c, r)
	if failed := body.end(); failed != nil && err != nil {
		return nil, fault.New(fault.MalformedRequest, "the bytes to upload cannot be read: %v", failed).Wrap(failed)
	}
	return reply, err
}

// attemptBody is the body of one attempt. The transport may still read it after the attempt has ended.
type attemptBody struct {
	*upload
	source   io.Reader
	patience time.Duration
	silence  *time.Timer

	mu    sync.Mutex // guards the fields below
	read  int64
	ended bool
	err   error
}

// Read implements io.Reader.
func (b *attemptBody) Read(p []byte) (int, error) {
	b.mu.Lock()
	if b.ended {
		b.mu.Unlock()
		return 0, io.ErrClosedPipe
	}
	b.begun.Store(true)
	b.silence.Stop() // the server limits the waits for the source
	b.mu.Unlock()
	n, err := b.source.Read(p)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.silence.Reset(b.patience)
	b.read += int64(n)
	switch {
	case b.size > 0 && (b.read > b.size || b.read < b.size && errors.Is(err, io.EOF)):
		b.err = fmt.Errorf("their number is not the declared %d", b.size)
	case err != nil && !errors.Is(err, io.EOF):
		b.err = err
	case err != nil || b.read == b.size:
		b.delivered.Store(true)
	}
	if b.err != nil {
		return 0, b.err
	}
	return n, err
}

// end refuses further reads, and returns the error of the source, if it has failed.
func (b *attemptBody) end() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.ended = true
	b.silence.Stop()
	return b.err
}

// outputOf returns the output of an operation whose response has it in headers.
func outputOf(o *op.Operation, h http.Header) (op.JSON, error) {
	members := map[string]any{}
	for _, f := range o.Output.Fields {
		switch text := h.Get(f.Header); {
		case text == "":
		case f.Form == op.FormInteger:
			members[f.Name] = op.JSON(text)
		case f.Format == "time":
			if t, err := http.ParseTime(text); err == nil {
				members[f.Name] = state.Time(t.UnixMicro())
			}
		default:
			members[f.Name] = text
		}
	}
	return op.Marshal(members)
}

// describe returns the description of a file in the headers of its download. The size is negative if they lack it.
func describe(answer *http.Response) *op.Download {
	h := answer.Header
	disposition, parameters, _ := mime.ParseMediaType(h.Get("Content-Disposition")) // the name is optional
	d := &op.Download{Name: parameters["filename"], ContentType: h.Get("Content-Type"), Size: answer.ContentLength, Inline: disposition == "inline"}
	d.Outdated = h.Get(wire.HeaderOutdated) == "true"

	if answer.StatusCode == http.StatusPartialContent {
		_, whole, _ := strings.Cut(h.Get("Content-Range"), "/")
		var err error
		if d.Size, err = strconv.ParseInt(whole, 10, 64); err != nil {
			d.Size = -1
		}
	}
	_, digest, _ := strings.Cut(h.Get(wire.HeaderReprDigest), "sha-256=:")
	digest, _, _ = strings.Cut(digest, ":")
	if sum, err := base64.StdEncoding.DecodeString(digest); err == nil {
		d.SHA256 = hex.EncodeToString(sum)
	}
	return d
}
