// Package outbound provides HTTP clients for external destinations. A guard checks each address
// after name resolution, and each call has a time limit and a maximum response size.
package outbound

import (
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"syscall"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/weir-store/weir/worker/circuit"
)

// DefaultTimeout is the default of Config.Timeout.
const DefaultTimeout = 10 * time.Second

// Other limits of a call.
const (
	dialTimeout = 3 * time.Second
	tlsTimeout  = 5 * time.Second
	maxAnswer   = 64 << 10
)

// Config describes the node that makes the calls.
type Config struct {
	// Allow contains the internal networks that destinations of users may be in.
	Allow []netip.Prefix
	// MemberPorts returns the ports in those networks that stay closed: the cluster,
	// gossip and operations ports of members. Nil returns none.
	MemberPorts func() []uint16
	// Timeout limits a whole call; 0 is ten seconds.
	Timeout time.Duration
	// Circuits are the circuit breakers of administrators' destinations; nil for none.
	Circuits *circuit.Board
	// Called is called after each call; the code is 0 without a response. It may be nil.
	Called func(host, method string, code int, took time.Duration)
	// Tracer traces calls; nil for none.
	Tracer trace.Tracer
	// Proxy returns the proxy for a call to an administrator's destination; nil reads
	// the proxy variables of the environment.
	Proxy func(*http.Request) (*url.URL, error)
	// Dialer makes the connections. Its Control runs after the guard has accepted an
	// address. Its Timeout replaces the limits for connecting and for the TLS handshake.
	Dialer net.Dialer
}

// Destination describes the URLs that a client is for.
type Destination struct {
	// User reports that a principal without administrator rights set the URL.
	User bool
	// Internal allows internal addresses for a destination of an administrator.
	Internal bool
	// PublicOnly refuses internal addresses for a destination of a user, even those in Config.Allow.
	PublicOnly bool
	// MaxAnswer is the maximum size of a response in bytes; 0 is 64 KiB. The rest is not read.
	MaxAnswer int64
	// IdlePerHost is the number of idle connections that stay open for each host; 0 is 2.
	IdlePerHost int
	// TLS replaces the default TLS configuration.
	TLS *tls.Config
	// HTTP1 turns off HTTP/2, so that concurrent calls do not share a connection.
	HTTP1 bool
	// Retry selects the requests that are repeated. A circuit breaker counts all attempts as one call.
	Retry Retry
}

// New returns a client with its own connections for a kind of destination. It follows no redirects
// and stores no cookies.
func New(c Config, d Destination) *http.Client {
	timeout := cmp.Or(c.Timeout, DefaultTimeout)
	t := &transport{guard: newGuard(c, d), limit: cmp.Or(d.MaxAnswer, maxAnswer)}
	base := &http.Transport{
		DialContext: t.guard.dialer(c).DialContext, TLSClientConfig: d.TLS, TLSHandshakeTimeout: min(timeout, cmp.Or(c.Dialer.Timeout, tlsTimeout)),
		ForceAttemptHTTP2: !d.HTTP1, MaxIdleConns: 100, MaxIdleConnsPerHost: d.IdlePerHost, IdleConnTimeout: time.Minute,
		MaxResponseHeaderBytes: maxAnswer,
	}
	t.closeIdle = base.CloseIdleConnections
	t.next = &measured{config: c, user: d.User, next: base}
	if d.Retry != RetryNever {
		t.next = &retrying{mode: d.Retry, next: t.next}
	}
	if !d.User {
		if t.proxy = c.Proxy; t.proxy == nil {
			t.proxy = http.ProxyFromEnvironment
		}
		base.Proxy = t.proxy
		if c.Circuits != nil {
			t.next = c.Circuits.Transport(t.next)
		}
	}
	return &http.Client{
		Timeout: timeout, Transport: t,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// Dial opens a TCP connection to a host and port that the guard accepts. It uses no proxy.
func Dial(ctx context.Context, c Config, d Destination, address string) (net.Conn, error) {
	return newGuard(c, d).dialer(c).DialContext(ctx, "tcp", address)
}

// dialer returns a dialer that checks each address after name resolution.
func (g *guard) dialer(c Config) *net.Dialer {
	dialer := c.Dialer
	dialer.Timeout = min(cmp.Or(c.Timeout, DefaultTimeout), cmp.Or(c.Dialer.Timeout, dialTimeout))
	dialer.ControlContext = func(ctx context.Context, network, address string, raw syscall.RawConn) error {
		if err := g.dial(ctx, address); err != nil || c.Dialer.Control == nil {
			return err
		}
		return c.Dialer.Control(network, address, raw)
	}
	return &dialer
}

// transport applies the guard and the maximum response size to each call.
type transport struct {
	guard *guard
	limit int64
	// proxy is nil where proxies are ignored.
	proxy     func(*http.Request) (*url.URL, error)
	next      http.RoundTripper
	closeIdle func()
}

// CloseIdleConnections is called by the method of http.Client with this name.
func (t *transport) CloseIdleConnections() { t.closeIdle() }

// RoundTrip implements http.RoundTripper.
func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	to := route{plain: r.URL.Scheme == "http"}
	err := t.guard.url(r.URL)
	if err == nil && t.proxy != nil {
		var proxy *url.URL
		proxy, err = t.proxy(r)
		to.proxied = proxy != nil
	}
	if err != nil {
		if r.Body != nil {
			_ = r.Body.Close() // the call fails for another reason
		}
		return nil, err
	}
	answer, err := t.next.RoundTrip(r.WithContext(context.WithValue(r.Context(), routeKey{}, to)))
	if err == nil {
		answer.Body = struct {
			io.Reader
			io.Closer
		}{io.LimitReader(answer.Body, t.limit), answer.Body}
	}
	return answer, err
}
