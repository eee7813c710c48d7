package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/transport/wire"
)

// maxResponse is the maximum size of a response in bytes.
const maxResponse = 64 << 20

// request is a call as an HTTP request for any server.
type request struct {
	method, target string
	header         http.Header
	body           []byte
	// command reports that the call may change the state, stream that the response has no size
	// limit, feed that it is a stream of items.
	command, stream, feed bool
	// disclosure reports that the command reads a secret.
	disclosure bool
	// upload replaces body for an operation that receives bytes. download reports that the stream is a file.
	upload   *upload
	download bool
	// decode replaces the decoding of responses, for a route without an operation.
	decode func(answer *http.Response, body []byte) (*op.Reply, error)
}

// request encodes a call once for all attempts, which share the idempotency key and request id.
func (c *Client) request(call *op.Call) (*request, error) {
	q := &request{header: http.Header{}}
	switch {
	case len(call.Items) > 0:
		body, err := wire.EncodeBatch(call.Items)
		if err != nil {
			return nil, err
		}
		q.method, q.target, q.body, q.command = wire.BatchMethod, wire.BatchPath, body, true
	case call.Operation == nil || call.Operation.Name != call.Op:
		return nil, fmt.Errorf("client: the call of %q has no operation; use the Call method of the operation", call.Op)
	default:
		route, err := c.route(call.Operation)
		if err != nil {
			return nil, err
		}
		target, body, f := route.Encode(call.Input)
		if f != nil {
			return nil, f
		}
		if f := checkID(route, target); f != nil {
			return nil, f
		}
		if call.Operation.Signed {
			if err := wire.SetSigned(q.header, call.Input); err != nil {
				return nil, err
			}
		}
		q.method, q.target, q.body = route.Method, target, body
		q.command, q.disclosure = call.Operation.Kind == op.KindCommand, op.Discloses(call.Operation)
		q.stream, q.feed = call.Operation.Kind == op.KindStream, call.Operation.Feed != nil
		if f := q.transferring(route, call); f != nil {
			return nil, f
		}
	}
	if f := c.headers(q, call); f != nil {
		return nil, f
	}
	q.reading(call)
	return q, nil
}

func (c *Client) headers(q *request, call *op.Call) *fault.Fault {
	set := func(name, value string) { q.header[name] = []string{value} }
	set("Accept", "*/*")
	if len(q.body) > 0 && q.header["Content-Type"] == nil { // a signed request can have its own
		set("Content-Type", wire.JSONType)
	}

	token, f := bearer(call.Token)
	if f != nil {
		return f
	}

	id, revision := call.RequestID, call.MinRevision
	if id == "" {
		id = wire.NewRequestID()
	}

	if c.ownWrites {
		revision = max(revision, c.revision.Load())
	}

	set(wire.HeaderRequestID, id)
	if token != "" {
		set("Authorization", "Bearer "+token)
	}

	if call.ActAs != "" {
		set(wire.HeaderActAs, string(call.ActAs))
	}

	if call.Impersonation != "" {
		set(wire.HeaderImpersonation, string(call.Impersonation))
	}

	if c.forwardedFor != "" {
		set("X-Forwarded-For", c.forwardedFor)
	}

	if revision > 0 {
		set(wire.HeaderMinRevision, strconv.FormatUint(revision, 10))
	}

	wire.SetTrace(q.header, call.Trace)
	switch call.IfMatch {
	case 0:
	case op.MustNotExist:
		if !q.command { // a read with this header means something else
			return fault.New(fault.MalformedRequest, "%s changes nothing; a condition on its target applies to commands only", call.Op)
		}
		set("If-None-Match", "*")
	default:
		set("If-Match", ifMatch(call))
	}

	if known := c.incarnation(); known != nil && q.command && dependsOnVersion(call) {
		set(wire.HeaderIncarnation, *known)
	}

	if q.command {
		key := call.IdempotencyKey
		if key == "" {
			key = wire.NewRequestID() // 36 characters with 74 random bits
		}
		set(wire.HeaderIdempotencyKey, wire.QuoteKey(key))
	}

	return checkHeaders(q.header)
}

// ifMatch returns the value of If-Match for a call with a version.
func ifMatch(call *op.Call) string {
	if len(call.Tags) == 0 {
		return wire.ETag(call.IfMatch)
	}

	return strings.Join(slicesx.Map(call.Tags, wire.FormatTag), ", ")
}

// readTag sets the parts of a reply that the header ETag has.
func readTag(reply *op.Reply, h http.Header) {
	tag, _ := wire.ParseTag(h.Get("ETag")) // the zero value if there is none
	reply.Version = tag.Version
	reply.Restore = tag.Restore
	reply.View = tag.View
}

// reading adds the parameters of reads.
func (q *request) reading(call *op.Call) {
	more := url.Values{}
	if call.At != "" {
		more.Set(wire.ParamAt, call.At)
	}
	if call.Stale {
		more.Set(wire.ParamConsistency, wire.Stale)
	}
	if len(more) == 0 {
		return
	}
	separator := "?"
	if strings.Contains(q.target, "?") {
		separator = "&"
	}
	q.target += separator + more.Encode()
}

// errNotSent is the error of a request that certainly did not reach a server.
var errNotSent = errors.New("the server is unreachable")

// send makes one attempt. Errors that are not faults come from the connection or the context.
func (c *Client) send(ctx context.Context, server string, q *request) (*op.Reply, error) {
	switch {
	case q.stream:
		return c.sendStream(ctx, server, q)
	case q.upload != nil:
		return q.sendUpload(ctx, c, server)
	}
	ctx, cancel := context.WithTimeout(ctx, c.perAttempt)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, q.method, server+q.target, bytes.NewReader(q.body))
	if err != nil {
		return nil, fmt.Errorf("client: %w: %w", errNotSent, err)
	}
	return q.exchange(c, r)
}

// exchange sends a request and decodes its response.
func (q *request) exchange(c *Client, r *http.Request) (*op.Reply, error) {
	r.Header = q.header.Clone()
	// http.Transport retries requests with an idempotency key by itself when a reused connection
	// breaks. The error describes only the last try, so record whether any try was sent.
	var sent atomic.Bool
	r = r.WithContext(httptrace.WithClientTrace(r.Context(), &httptrace.ClientTrace{WroteHeaders: func() { sent.Store(true) }}))
	answer, err := c.http.Do(r)
	if err != nil {
		return nil, connectionError(err, sent.Load())
	}
	defer func() { _ = answer.Body.Close() }() // the body was read
	c.storeIncarnation(q, answer.Header)
	body, err := io.ReadAll(io.LimitReader(answer.Body, maxResponse+1))
	if err != nil {
		return nil, connectionError(err, true)
	}
	if len(body) > maxResponse {
		return nil, fault.New(fault.LimitExceeded, "the response has more than %d bytes; request less at once", maxResponse)
	}
	if q.decode != nil {
		return q.decode(answer, body)
	}
	if answer.StatusCode < 200 || answer.StatusCode > 299 {
		return nil, wire.ReadProblem(answer.StatusCode, answer.Header, body)
	}
	reply, err := read(answer, body)
	if err == nil && q.upload != nil && len(body) == 0 {
		reply.Output, err = outputOf(q.upload.operation, answer.Header)
	}
	return reply, err
}

// read decodes a successful response.
func read(answer *http.Response, body []byte) (*op.Reply, error) {
	reply := &op.Reply{
		Replayed: answer.Header.Get(wire.HeaderReplayed) == "true",
		Stale:    answer.Header.Get(wire.HeaderConsistency) == wire.Stale,
		Exceeded: wire.ParseExcess(answer.Header[wire.HeaderQuotaWarning]),
	}

	if text := answer.Header.Get(wire.HeaderRevision); text != "" {
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return nil, fault.New(fault.DependencyUnavailable, "the response has no valid revision; check that the URL points to a Weir server").Wrap(err)
		}
		reply.Revision = n
	}

	readTag(reply, answer.Header)
	mediaType, _, _ := strings.Cut(answer.Header.Get("Content-Type"), ";")
	switch {
	case len(body) == 0:
		reply.Output = wire.FindingsOf(answer.Header)
	case strings.TrimSpace(mediaType) == wire.JSONType:
		reply.Output = body
	default:
		reply.Raw = &op.Raw{ContentType: answer.Header.Get("Content-Type"), Body: body}
		reply.Raw.Next, _ = strconv.ParseUint(answer.Header.Get(wire.HeaderNext), 10, 64) // 0 if there is none
	}

	return reply, nil
}
