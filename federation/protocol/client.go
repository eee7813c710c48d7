package protocol

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/worker/outbound"
)

// Peer describes the partner of a connector.
type Peer struct {
	Link string
	// Endpoints are hosts with ports. Pins identify the partner's TLS keys, oldest first.
	Endpoints, Pins []string
	// Own is the TLS key that this side presents.
	Own ed25519.PrivateKey
	// AllowInternal allows endpoints in the internal networks that the operator has allowed.
	AllowInternal bool
}

// Destination returns the rules for the addresses of the partner.
func (p Peer) Destination() outbound.Destination {
	return outbound.Destination{User: true, PublicOnly: !p.AllowInternal}
}

// Client calls the partner of one connector. It is safe for concurrent use.
type Client struct {
	peer Peer
	http *http.Client
	// first is the index of the endpoint at which calls begin.
	first atomic.Int64
}

// NewClient returns a client for a partner. It uses HTTP/1.1: concurrent calls have their own connections, so
// control never waits for data, and a connection that does not answer is closed with its call.
func NewClient(c outbound.Config, p Peer) *Client {
	d := p.Destination()
	d.TLS = clientTLS(p)
	d.HTTP1 = true
	d.MaxAnswer = MaxBody + 1
	d.IdlePerHost = 4
	c.Timeout, c.Tracer = Timeout, nil
	return &Client{peer: p, http: outbound.New(c, d)}
}

// Close closes the idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// attempt is the result of a request to one endpoint.
type attempt struct {
	endpoint int
	body     []byte
	err      error
}

// Call sends the request with a name, and decodes the answer into out. The error is a *Problem if the partner
// answered. Call begins at the endpoint that answered last. It adds the next one after a network failure, a status
// from 500, or a second of silence; the protocol makes a repeated request harmless.
func (c *Client) Call(ctx context.Context, name string, in, out any) error {
	body, err := encodeRequest(c.peer.Link, in)
	n := len(c.peer.Endpoints)
	switch {
	case err != nil:
		return err
	case len(body) > MaxBody:
		return newProblem(fault.PayloadTooLarge, "the request has %d bytes, and the limit is %d", len(body), MaxBody)
	case n == 0:
		return errors.New("the partner has announced no endpoint")
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	// A large request gets more time, because a second copy would compete with it on a slow link.
	patience := time.Second + 4*time.Second*time.Duration(len(body))/MaxBody
	first, results := int(c.first.Load()), make(chan attempt, n)
	var failed []attempt
	for started := 0; ; {
		var silence <-chan time.Time
		if started < n && (started == 0 || ctx.Err() == nil) {
			i := (first + started) % n
			started, silence = started+1, time.After(patience)
			go func() {
				answer, err := c.post(ctx, c.peer.Endpoints[i], name, body)
				results <- attempt{i, answer, err}
			}()
		}
		if len(failed) == started {
			c.first.Store(int64((first + started) % n))
			c.Close() // a load balancer may choose another node for a new connection
			return c.failure(failed)
		}
		select {
		case <-silence:
		case a := <-results:
			if p, ok := errors.AsType[*Problem](a.err); a.err != nil && (!ok || p.Status >= http.StatusInternalServerError) {
				failed = append(failed, a)
				continue
			}
			c.first.Store(int64(a.endpoint))
			if a.err != nil {
				return a.err
			}
			return decodeAnswer(a.body, out)
		}
	}
}

func (c *Client) post(ctx context.Context, endpoint, name string, body []byte) ([]byte, error) {
	r, err := newRequest(ctx, endpoint, name, body)
	if err != nil {
		return nil, err
	}
	r.Header["Idempotency-Key"] = nil // is not sent; lets net/http repeat a request if the server had closed an idle connection
	answer, err := c.http.Do(r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close() //nolint:errcheck // the answer is complete or has failed
	return readAnswer(answer)
}

// failure returns the error of a call that failed at each endpoint: a partner's problem if there is one.
func (c *Client) failure(failed []attempt) error {
	var e NetworkError
	for _, a := range failed {
		if p, ok := errors.AsType[*Problem](a.err); ok {
			return p
		}
		e.Endpoints, e.Causes = append(e.Endpoints, c.peer.Endpoints[a.endpoint]), append(e.Causes, a.err)
	}
	return &e
}

// NetworkError reports that no endpoint answered a call.
type NetworkError struct {
	// Endpoints were tried, and Causes has the error of each.
	Endpoints []string
	Causes    []error
}

// Error lists each endpoint and its cause. It contains no resolved address.
func (e *NetworkError) Error() string {
	lines := make([]string, len(e.Causes))
	for i, err := range e.Causes {
		_, cause := Explain(err)
		lines[i] = printable(e.Endpoints[i], 261) + ": " + cause
	}
	return strings.Join(lines, "; ")
}

// Unwrap returns the causes.
func (e *NetworkError) Unwrap() []error { return e.Causes }

// Codes that Explain returns in addition to the codes of outbound.Explain.
const (
	WrongKey   = "wrong-key"
	KeyRefused = "key-refused"
)

// Explain returns the code and a description of a failure to call an endpoint.
func Explain(err error) (code, detail string) {
	if key, ok := errors.AsType[*KeyError](err); ok {
		return WrongKey, key.Error()
	}
	if e, ok := errors.AsType[*net.OpError](err); ok && e.Err.Error() == "tls: bad certificate" { // received alerts have no exported type
		return KeyRefused, "the server refused the TLS key of this cluster"
	}
	return outbound.Explain(err)
}

func newRequest(ctx context.Context, endpoint, name string, body []byte) (*http.Request, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+endpoint+pathPrefix+name, bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("protocol: %w", err)
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Accept-Encoding", "identity")
	return r, nil
}

// readAnswer returns the body of a successful answer, or the problem.
func readAnswer(answer *http.Response) ([]byte, error) {
	body, err := io.ReadAll(io.LimitReader(answer.Body, MaxBody+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("protocol: %w", err)
	case answer.StatusCode != http.StatusOK:
		return nil, decodeProblem(answer.StatusCode, answer.Header.Get("Retry-After"), body)
	}
	return body, nil
}

// ErrAnswer reports a successful answer that cannot be decoded.
var ErrAnswer = errors.New("the answer of the partner is larger than 1 MiB or does not have the form of the protocol")

func decodeAnswer(body []byte, out any) error {
	if len(body) > MaxBody || out != nil && json.Unmarshal(body, out) != nil { // the error of JSON quotes the partner
		return ErrAnswer
	}
	return nil
}
