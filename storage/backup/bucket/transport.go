package bucket

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
)

// transport ends requests that make no progress, and returns a *requestError for the failures that the S3 library would miss or
// whose details it would drop. It also carries the requests for credentials.
type transport struct {
	base *http.Transport
	// stall is the timeout of requests whose context has none.
	stall time.Duration
	// answered is set by the first response.
	answered atomic.Bool
}

// stallKey is the context key of a request's timeout for progress.
type stallKey struct{}

func newTransport(stall time.Duration) (*transport, error) {
	base, err := minio.DefaultTransport(true)
	if err != nil {
		return nil, err
	}
	base.ResponseHeaderTimeout, base.MaxIdleConnsPerHost = 0, 64
	return &transport{base: base, stall: stall}, nil
}

// RoundTrip implements http.RoundTripper.
func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	x := &exchange{transport: t, caller: r.Context(), timeout: t.stall}
	if timeout, ok := r.Context().Value(stallKey{}).(time.Duration); ok {
		x.timeout = timeout
	}
	x.ctx, x.cancel = context.WithCancelCause(r.Context())
	response, err := x.send(r)
	if err != nil {
		err = x.explain(err)
		x.cancel(nil)
		return nil, err
	}
	t.answered.Store(true)
	response.Body = &responseBody{response.Body, x}
	if err := checkResponse(r, response); err != nil {
		_ = response.Body.Close() // the request has failed anyway
		return nil, err
	}
	return response, nil
}

// exchange is one request and its response.
type exchange struct {
	transport *transport
	timeout   time.Duration
	// ctx ends with the context of the caller, or after a stall.
	caller, ctx context.Context
	cancel      context.CancelCauseFunc
}

// abort ends an exchange that has stalled.
func (x *exchange) abort() {
	x.transport.base.CloseIdleConnections() // they may be dead too, and each would cost another timeout
	x.cancel(&requestError{text: fmt.Sprintf("%s (no progress for %s)", errTimeout, x.timeout), transient: true, stalled: true})
}

// send returns the headers of the response. A new connection and each piece of the request's body count as progress.
func (x *exchange) send(r *http.Request) (*http.Response, error) {
	var finished atomic.Bool // net/http may read the body, and so restart the timer, after an early response
	defer finished.Store(true)
	timer := time.AfterFunc(x.timeout, func() {
		if !finished.Load() {
			x.abort()
		}
	})
	defer timer.Stop()
	progress := func() { timer.Reset(x.timeout) }
	r = r.WithContext(httptrace.WithClientTrace(x.ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { progress() }}))
	if r.Body != nil && r.Body != http.NoBody {
		r.Body = &requestBody{r.Body, progress}
	}
	return x.transport.base.RoundTrip(r)
}

// explain converts an error of the connection.
func (x *exchange) explain(err error) error {
	if x.caller.Err() != nil {
		return x.caller.Err()
	}
	if x.ctx.Err() != nil {
		return context.Cause(x.ctx)
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return &requestError{text: err.Error() + "; check --s3-endpoint, or name its certificate authority in SSL_CERT_FILE"}
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return &requestError{text: "the service does not use TLS; check the scheme and the port of --s3-endpoint"}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return &requestError{text: "the service closed the connection early", transient: true}
	}
	failure, ok := errors.AsType[*net.OpError](err)
	return &requestError{text: err.Error(), transient: true, unreachable: ok && failure.Op == "dial"}
}

// requestBody reports progress whenever the connection can take more bytes.
type requestBody struct {
	io.ReadCloser
	progress func()
}

func (b *requestBody) Read(p []byte) (int, error) {
	defer b.progress()
	return b.ReadCloser.Read(p)
}

// responseBody limits the time of each Read. The time between them is the caller's, and does not count.
type responseBody struct {
	body     io.ReadCloser
	exchange *exchange
}

func (b *responseBody) Read(p []byte) (int, error) {
	timer := time.AfterFunc(b.exchange.timeout, b.exchange.abort)
	defer timer.Stop()
	n, err := b.body.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = b.exchange.explain(err)
	}
	return n, err
}

func (b *responseBody) Close() error {
	defer b.exchange.cancel(nil)
	return b.body.Close()
}

// peekSize is enough for the root element of a document, and for the code of an error.
const peekSize = 4096

// checkResponse returns an error for a transient status, and for a status of 200 with the wrong document. The library would take
// an error with that status for a stored object or for an empty listing.
func checkResponse(r *http.Request, response *http.Response) error {
	transient := isTransientStatus(response.StatusCode)
	isObject := r.Method == http.MethodGet && r.URL.RawQuery == ""
	if !transient && (response.StatusCode != http.StatusOK || isObject) {
		return nil
	}
	buffered := bufio.NewReaderSize(response.Body, peekSize)
	start, err := buffered.Peek(peekSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	var document struct {
		XMLName xml.Name
		Code    string
	}
	_ = xml.NewDecoder(bytes.NewReader(start)).Decode(&document) // the document may be longer, or not XML
	switch root := document.XMLName.Local; {
	case transient || root == "Error":
		e := responseError(response.StatusCode, document.Code)
		e.retryAfter = retryAfter(response.Header.Get("Retry-After"))
		return e
	case r.URL.Query().Has("list-type") && !strings.HasPrefix(root, "List"): // services differ in the rest of the name
		return errInvalidResponse
	}
	response.Body = struct {
		io.Reader
		io.Closer
	}{buffered, response.Body}
	return nil
}

// retryAfter parses the header Retry-After, which has seconds or a date. It returns 0 for other values.
func retryAfter(value string) time.Duration {
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if date, err := http.ParseTime(value); err == nil {
		return time.Until(date)
	}
	return 0
}
