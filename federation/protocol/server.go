package protocol

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
)

// Request is a request of a client that has proved its TLS key.
type Request struct {
	// Link has 32 hex digits. The handler checks that Pin, the client's key, belongs to it. OwnPin is the key that
	// this node presented.
	Link, Pin, OwnPin string
	// Body is a JSON object.
	Body []byte
	// Exporter returns the TLS exporter for the proof of a pairing.
	Exporter func() ([]byte, error)
	// Repeated is set by a handler whose request had no effect, because it was handled before. Such a request costs more.
	Repeated bool
}

// Decode decodes the body into v, and returns a *Problem if it has another form.
func (r *Request) Decode(v any) error {
	if json.Unmarshal(r.Body, v) != nil {
		return newProblem(fault.MalformedRequest, "the body does not have the form of this request; see the federation protocol")
	}
	return nil
}

// Handler returns the answer to a request. ProblemOf converts its error.
type Handler func(ctx context.Context, r *Request) (any, error)

// ServerConfig describes the listener of a node.
type ServerConfig struct {
	// Keys returns the own TLS keys, newest last. It is called for each handshake.
	Keys func() []ed25519.PrivateKey
	// Admit returns the number of connectors that a key belongs to, and whether an invitation is open. It is
	// called for each handshake and each request, before any limit applies, and must be cheap.
	Admit func(pin string) (connectors int, pairing bool)
	// Confirm returns the number of connectors of a key in the newest state of the cluster. It is called before a key is reported as
	// unknown, because that answer stops the partner. It may be nil if Admit is never out of date.
	Confirm func(ctx context.Context, pin string) (connectors int, err error)
	// Handlers are by the name of the request.
	Handlers map[string]Handler
	// Now returns the time for the header Date, by which partners compare clocks; nil for the clock of the machine.
	Now func() time.Time
	// Log receives internal errors, at most one a second. It may be nil.
	Log *slog.Logger
	// Answered is called for each request, with the name "unknown" if it has no handler, and the code "ok" for a
	// success. Refused is called for each refused connection. Both may be nil.
	Answered func(name string, code fault.Code)
	Refused  func(reason string)

	logged *bucket
}

func (c *ServerConfig) logError(message string, args ...any) {
	if _, ok := c.logged.reserve(rate{1, 10}, 1, 0); ok {
		c.Log.Error(message, args...)
	}
}

func (c *ServerConfig) panicked(v any) {
	c.logError("federation handler panicked", "panic", fmt.Sprint(v), "stack", string(debug.Stack()))
}

// patience is the longest wait of a request for its turn, and the delay of a refusal.
const patience = time.Second

// Server answers the requests of partners.
type Server struct {
	config ServerConfig
	http   *http.Server
	ctx    context.Context
	stop   context.CancelFunc
	// running is held for reading by each request.
	running sync.RWMutex
}

type linkKey struct{}

// NewServer returns a server that is not listening yet.
func NewServer(c ServerConfig) *Server {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Answered == nil {
		c.Answered = func(string, fault.Code) {}
	}
	if c.Refused == nil {
		c.Refused = func(string) {}
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	c.logged = &bucket{}
	s := &Server{config: c}
	s.ctx, s.stop = context.WithCancel(context.Background())
	s.http = &http.Server{
		Handler: http.HandlerFunc(s.serve), DisableGeneralOptionsHandler: true, MaxHeaderBytes: 8 << 10,
		ReadHeaderTimeout: handshakeTime, ReadTimeout: 2 * Timeout, WriteTimeout: 3 * Timeout, IdleTimeout: 90 * time.Second,
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams: 16, MaxReadFrameSize: 16 << 10, WriteByteTimeout: Timeout,
			MaxReceiveBufferPerStream: 128 << 10, MaxReceiveBufferPerConnection: 512 << 10,
		},
		ErrorLog:    slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), // clients cause these messages
		BaseContext: func(net.Listener) context.Context { return s.ctx },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return context.WithValue(ctx, linkKey{}, c.(*tls.Conn).NetConn())
		},
	}
	return s
}

// Serve answers requests on a TCP listener. It returns nil after Close.
func (s *Server) Serve(l net.Listener) error {
	g := &gate{
		Listener: l, config: &s.config, ctx: s.ctx, ready: make(chan net.Conn),
		sources: map[netip.Prefix]*source{}, accounts: map[string]*account{},
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		g.run()
	}()
	err := s.http.Serve(g) // closes l
	<-done
	if s.ctx.Err() != nil {
		return nil
	}
	return fmt.Errorf("protocol: %w", err)
}

// Close closes the listener and all connections, cancels running requests and waits for them. Partners repeat them elsewhere.
func (s *Server) Close() error {
	s.stop()
	err := s.http.Close()
	s.running.Lock()
	defer s.running.Unlock()
	if err != nil && !errors.Is(err, net.ErrClosed) {
		return fmt.Errorf("protocol: %w", err)
	}
	return nil
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	s.running.RLock()
	defer s.running.RUnlock()
	if s.ctx.Err() != nil {
		panic(http.ErrAbortHandler) // Keys and Admit must not be called after Close
	}
	name, ok := strings.CutPrefix(r.URL.Path, pathPrefix)
	if !ok || r.Method != http.MethodPost || s.config.Handlers[name] == nil {
		name = "unknown"
	}
	body, p := s.answer(w, r, name)
	status, code := http.StatusOK, fault.Code("ok")
	if p != nil {
		status, code = p.Status, p.Code
		body, _ = encode(p.body()) // texts and numbers
		if p.RetryAfter > 0 {
			w.Header().Set("Retry-After", strconv.Itoa(int((p.RetryAfter+time.Second-1)/time.Second)))
		}
	}
	s.config.Answered(name, code)
	w.Header().Set("Date", s.config.Now().UTC().Format(http.TimeFormat))
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body) // a client that is gone repeats the request
}

// answer applies the quota of the client's key before it reads the body and calls the handler.
func (s *Server) answer(w http.ResponseWriter, r *http.Request, name string) (body []byte, p *Problem) {
	defer func() {
		if v := recover(); v != nil {
			s.config.panicked(v)
			body, p = nil, ProblemOf(errors.New("panic"))
		}
	}()
	l := r.Context().Value(linkKey{}).(*link)
	connectors, pairing, err := s.admit(r.Context(), l.pin, name)
	if err != nil {
		return nil, ProblemOf(err)
	}
	a, q := l.gate.account(l.pin, connectors), quotaOf(connectors)
	lane, limit := &a.control, q.control
	switch {
	case connectors == 0:
	case name == wire.CallData || name == wire.CallCompare:
		lane, limit = &a.bulk, q.bulk
	case name == wire.CallChunk:
		lane = &a.files
		limit = q.files
	}

	if connectors == 0 || l.connectors == 0 {
		w.Header().Set("Connection", "close")
	}
	if !lane.enter(r.Context(), limit, patience) {
		return nil, newProblem(fault.RateLimited, "this key sends too many requests; repeat the request later")
	}
	defer lane.leave()
	l.used.Store(time.Now().UnixNano())
	l.account.overhead.charge(-2 << 10) // headers and frames
	switch {
	case name == "unknown":
		p = newProblem(fault.UnsupportedProtocol, "this cluster serves POST %s<name> with the names of protocol %d", pathPrefix, wire.Protocol)
	case connectors == 0 && (name != wire.CallPair || !pairing):
		p = newProblem(fault.UnknownLink, "no connector has this link and TLS key")
	default:
		var in []byte
		if in, p = readBody(w, r, q, l); p == nil {
			body, p = s.handle(r.Context(), name, l, lane, in)
		}
		lane.tokens.charge(float64(len(in)+len(body)) / bytesPerToken)
	}
	switch {
	case p == nil || p.Status >= http.StatusInternalServerError:
	case p.Code == fault.GrowthMismatch || p.Code == fault.Revoked:
		lane.tokens.charge(repetitionCost)
	default:
		lane.tokens.charge(refusalCost)
	}
	return body, p
}

// admit returns the result of Admit, confirmed if it would refuse a request for an unknown key.
func (s *Server) admit(ctx context.Context, pin, name string) (connectors int, pairing bool, err error) {
	connectors, pairing = s.config.Admit(pin)
	if connectors == 0 && name != wire.CallPair && name != "unknown" && s.config.Confirm != nil {
		ctx, cancel := context.WithTimeout(ctx, Timeout)
		defer cancel()
		connectors, err = s.config.Confirm(ctx, pin)
	}
	return connectors, pairing, err
}

// refund is the body of an admitted request, whose bytes are not overhead.
type refund struct {
	io.Reader
	to *bucket
}

// Read implements io.Reader.
func (r refund) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	r.to.charge(-1.25 * float64(n)) // with its records, frames and reads
	return n, err
}

func readBody(w http.ResponseWriter, r *http.Request, q quota, l *link) (body []byte, p *Problem) {
	var err error
	if r.ContentLength <= q.body {
		control := http.NewResponseController(w)
		_ = control.SetReadDeadline(time.Now().Add(q.bodyTime)) // a closed connection fails the read
		if body, err = io.ReadAll(io.LimitReader(refund{r.Body, &l.account.overhead}, q.body+1)); err == nil {
			_ = control.SetReadDeadline(time.Now().Add(2 * Timeout)) // its expiry would cancel the handler
		}
	}
	switch {
	case max(r.ContentLength, int64(len(body))) > q.body:
		w.Header().Set("Connection", "close")
		return body, newProblem(fault.PayloadTooLarge, "the request must have at most %d bytes", q.body)
	case err != nil: // a slow link is not a reason for the sender to stop
		return body, newProblem(fault.RateLimited, "the body did not arrive within %v; repeat the request", q.bodyTime)
	}
	return body, nil
}

// decodeEnvelope returns the link of a request.
func decodeEnvelope(body []byte) (string, *Problem) {
	var e envelope
	switch err := json.Unmarshal(body, &e); {
	case err != nil || e.Protocol == 0 && e.Link == "":
		return "", newProblem(fault.MalformedRequest, "the body must be a JSON object with protocol and link")
	case e.Protocol != wire.Protocol:
		return "", newProblem(fault.UnsupportedProtocol, "this cluster speaks protocol %d; upgrade the cluster with the older protocol", wire.Protocol)
	case !wire.IsLink(e.Link):
		return "", newProblem(fault.MalformedRequest, "the link must have 32 lower-case hex digits")
	}
	return e.Link, nil
}

func (s *Server) handle(ctx context.Context, name string, l *link, lane *lane, in []byte) ([]byte, *Problem) {
	id, p := decodeEnvelope(in)
	if p != nil {
		return nil, p
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	r := &Request{Link: id, Pin: l.pin, OwnPin: l.ownPin, Body: in, Exporter: func() ([]byte, error) { return exporter(l.tls) }}
	out, err := s.config.Handlers[name](ctx, r)
	if r.Repeated {
		lane.tokens.charge(repetitionCost)
	}

	if name == wire.CallChunk && (err != nil || r.Repeated) {
		lane.tokens.charge(wastedChunkFactor * float64(len(in)) / bytesPerToken)
	}

	if err == nil {
		var body []byte
		if body, err = encode(out); err == nil && len(body) <= MaxBody {
			return body, nil
		} else if err == nil {
			err = fmt.Errorf("protocol: the answer has %d bytes", len(body))
		}
	}
	switch p = ProblemOf(err); {
	case p.Code == fault.Internal:
		s.config.logError("failed to answer a federation request", "request", name, "error", err, "cause", errors.Unwrap(err))
	case p.Code == fault.ClockSkew && name != wire.CallPair: // the clocks within this cluster differ
		p = unavailable()
	}
	return nil, p
}
