// Package rest serves the operation catalog over HTTP. It derives routes, status codes and
// problem documents from the declarations.
package rest

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/docs"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/transport/console"
	"github.com/weir-store/weir/transport/manual"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// HandlerTimeout is the default limit for a request, including its body.
const HandlerTimeout = 30 * time.Second

// Config configures the handler. All fields except Timeout, Live, Ready and Started are
// required, unless noted.
type Config struct {
	Catalog *op.Catalog
	Runner  op.Runner
	Logger  *slog.Logger
	// Metrics registers the metrics and is served at /metrics.
	Metrics interface {
		prometheus.Registerer
		prometheus.Gatherer
	}
	// Memory bounds the memory of requests. Optional.
	Memory *memory.Budget
	// Document builds the OpenAPI document of the catalog. The server calls it once, on first use.
	Document func() ([]byte, error)
	// Version is the version of the program.
	Version string
	// Live, Ready and Started return the reason why a probe fails. A nil function always
	// passes. Faults are shown to the caller; other errors are only logged.
	Live, Ready, Started func() error
	// Degraded returns the problems of a node that is ready nevertheless. Optional.
	Degraded func() []string
	// Checks is the operation whose output a verbose probe returns to callers that may run it.
	// Optional.
	Checks *op.Operation
	// Tracer traces requests. Optional.
	Tracer trace.Tracer
	// Term returns the Raft term for log lines. Optional.
	Term func() uint64
	// Incarnation returns the incarnation of the cluster: 1, plus one for each restore from a
	// backup. It returns 0 while the node is not a member. Optional.
	Incarnation func() uint64
	// RestoreID returns op.Tag.Restore from the second incarnation on. Without it, tags have the incarnation there.
	RestoreID func(context.Context) (uint32, error)
	// Ops is the separate listener for operators. Optional.
	Ops *Ops
	// Timeout limits a request; 0 means HandlerTimeout. BodyTimeout limits the reading of its
	// body; 0 means middleware.BodyTime.
	Timeout, BodyTimeout time.Duration
	// Origins are the sites whose pages may call this server; Proxies are the trusted proxies,
	// which report client addresses and path prefixes.
	Origins middleware.Origins
	Proxies middleware.Proxies
	// StrictTransport configures the Strict-Transport-Security header.
	StrictTransport middleware.StrictTransport
	// Console is the web console. Optional.
	Console *console.Console
	// MCP answers the messages of the Model Context Protocol. Optional.
	MCP MCP
	// APIURL is the public address of the cluster. Without it, OAuth is off.
	APIURL string
}

// Ops is a separate listener for operators, with probes and metrics. It requires no
// authentication, so only operators may be able to reach it.
type Ops struct {
	// Mux receives the routes. Metrics are then served only there.
	Mux *http.ServeMux
	// Checks runs the health checks for verbose probes.
	Checks func(ctx context.Context) (any, error)
}

// server is a Config with the values derived from it.
type server struct {
	Config
	mux           *http.ServeMux
	observer      middleware.Observer
	resourcePaths []resourcePath
	manual        *manual.Manual
	doubted       sync.Once
	documents     documentCache
	parsers       middleware.Parsers
}

// client returns the address of the client. Behind a proxy that is not trusted, all clients
// have the proxy's address and share its rate limits. The server logs this once, since anyone
// can send the header.
func (s *server) client(r *http.Request) string {
	from := s.Proxies.Client(r)
	if from == r.RemoteAddr && r.Header["X-Forwarded-For"] != nil {
		s.doubted.Do(func() {
			s.Logger.Warn("ignored X-Forwarded-For from an untrusted proxy; if the proxy is yours, add it to --trusted-proxies, or all callers without a key share one rate limit",
				slog.String("address", from))
		})
	}
	return from
}

// New returns the handler for all routes. It panics if a declaration cannot be mapped to HTTP,
// and fails if the metrics are already registered.
func New(c Config) (http.Handler, error) {
	if c.Catalog == nil || c.Runner == nil || c.Logger == nil || c.Metrics == nil || c.Document == nil {
		return nil, errors.New("rest: the configuration is incomplete")
	}
	c.Timeout = cmp.Or(c.Timeout, HandlerTimeout)
	c.BodyTimeout = cmp.Or(c.BodyTimeout, middleware.BodyTime)
	c.APIURL = strings.TrimRight(c.APIURL, "/")
	c.Document = sync.OnceValues(c.Document)
	metrics, err := middleware.NewMetrics(c.Metrics)
	if err != nil {
		return nil, err
	}
	s := &server{Config: c, mux: http.NewServeMux(), observer: middleware.Observer{Metrics: metrics, Logger: c.Logger, Tracer: c.Tracer, Term: c.Term}, resourcePaths: resourcePaths(c.Catalog)}
	s.parsers = middleware.NewParsers()
	if s.manual, err = manual.Open(docs.Files); err != nil {
		return nil, err
	}
	for _, o := range c.Catalog.Operations() {
		for _, route := range wire.Routes(o) {
			s.handle(route.Pattern(), middleware.ClassOf(route.Path), newEndpoint(s, route))
		}
	}
	s.otherRoutes()
	s.handle("/", middleware.ClassPublic, handler(s.unmatched))
	return middleware.Begin(c.Timeout, middleware.Relocate(c.Proxies, middleware.Cross(c.Origins, middleware.SecurityHeaders(c.StrictTransport, keepKeys(followTus(s.mux)))))), nil
}

// handler writes a response or returns the fault to respond with.
type handler func(w http.ResponseWriter, r *http.Request) error

// routeHandler is a handler or an endpoint.
type routeHandler interface {
	answer(w http.ResponseWriter, r *http.Request) error
}

func (h handler) answer(w http.ResponseWriter, r *http.Request) error { return h(w, r) }

// unmatchedRoute is the metrics label of requests without a matching route.
const unmatchedRoute = "unmatched"

func (s *server) handle(pattern, class string, h routeHandler) {
	s.mux.Handle(pattern, s.observed(pattern, class, h))
}

// observed wraps a handler with metrics and logs, and writes a problem document if it returns
// an error.
func (s *server) observed(pattern, class string, h routeHandler) http.Handler {
	_, template, ok := strings.Cut(pattern, " ")
	if !ok {
		template = unmatchedRoute
	}
	template = strings.TrimSuffix(template, "{$}")
	return s.observer.Route(template, class, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if class != middleware.ClassOps { // probes and scrapes must work under any load
			middleware.ExchangeOf(r.Context()).Lease.Open(s.Memory)
		}
		if err := h.answer(w, r); err != nil {
			s.writeFault(w, r, err)
		}
	}))
}

// statusClientClosed is the status in logs and metrics for requests whose client disconnected,
// so that they do not count as failures of the node.
const statusClientClosed = 499

// writeFault responds with a problem document. Errors that are not faults are logged and shown
// with a constant text.
func (s *server) writeFault(w http.ResponseWriter, r *http.Request, err error) {
	// If a body is late or an upload is interrupted, net/http also cancels the context, as for a disconnected client.
	x := middleware.ExchangeOf(r.Context())
	if errors.Is(r.Context().Err(), context.Canceled) && !fault.Is(err, fault.RequestTimeout) && !x.Upload {
		w.WriteHeader(statusClientClosed)
		return
	}
	if err := wire.WriteProblem(w, faultOf(s.Logger, r, err), x.RequestID); err != nil {
		s.logUnwritten(r, err)
	}
}

// faultOf returns the fault to show for an error, and logs internal ones.
func faultOf(log *slog.Logger, r *http.Request, err error) *fault.Fault {
	f := fault.InternalOf(err)
	id := middleware.ExchangeOf(r.Context()).RequestID
	if f.Status() == http.StatusInternalServerError {
		log.LogAttrs(r.Context(), slog.LevelError, "internal fault",
			slog.String("request_id", id), slog.String("route", r.Pattern), slog.String("code", string(f.Code)), slog.Any("cause", f.Unwrap()))
	}
	return f
}

// logUnwritten logs that a response could not be written.
func (s *server) logUnwritten(r *http.Request, err error) {
	s.Logger.LogAttrs(r.Context(), slog.LevelDebug, "failed to write response",
		slog.String("request_id", middleware.ExchangeOf(r.Context()).RequestID), slog.Any("cause", err))
}

// unmatched responds to requests without a matching route, with the allowed methods if the
// path exists.
func (s *server) unmatched(w http.ResponseWriter, r *http.Request) error {
	var allowed []string
	for _, method := range wire.Methods() {
		probe := &http.Request{Method: method, URL: r.URL, Host: r.Host}
		if _, pattern := s.mux.Handler(probe); pattern != "/" && pattern != "" {
			allowed = append(allowed, method)
		}
	}
	if len(allowed) == 0 {
		return fault.New(fault.NotFound, "path not found; /openapi.json lists all paths")
	}
	if i := slices.Index(allowed, http.MethodGet); i >= 0 {
		allowed = slices.Insert(allowed, i+1, http.MethodHead)
	}
	w.Header().Set("Allow", strings.Join(allowed, ", "))
	if r.Method == http.MethodOptions {
		if wire.IsTusPath(r.URL.Path) {
			describeTus(w.Header())
		}
		w.WriteHeader(http.StatusNoContent)
		return nil
	}
	return fault.New(fault.MethodNotAllowed, "the allowed methods are %s", strings.Join(allowed, ", "))
}
