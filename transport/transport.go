// Package transport contains the HTTP server of a node. It depends on the operation catalog
// and an op.Runner, not on the cluster behind them.
package transport

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/transport/console"
	"github.com/weir-store/weir/transport/mcp"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/openapi"
	"github.com/weir-store/weir/transport/rest"
)

// Timeouts and limits of a connection.
const (
	headerTimeout = 5 * time.Second
	// idleTimeout is longer than load balancers keep idle connections, which is 600 s at most.
	// If the server closed a connection first, a request on its way would be lost.
	idleTimeout = 620 * time.Second
	// hardMaxHeader is the limit at which net/http itself rejects a request, without a problem
	// document. The handler rejects requests at middleware.MaxHeader, long before.
	hardMaxHeader = 16 * middleware.MaxHeader
)

// Config configures a server.
type Config struct {
	// Sets are the operations to serve; Runner runs them.
	Sets   []*op.Set
	Runner op.Runner
	// Memory bounds the memory of requests. Optional.
	Memory *memory.Budget
	// Version is the program's, for the OpenAPI document.
	Version string
	Logger  *slog.Logger
	// Metrics registers the server's metrics and is served at /metrics; nil uses a new
	// registry.
	Metrics interface {
		prometheus.Registerer
		prometheus.Gatherer
	}
	// Live, Ready and Started return the reason why a probe fails. A nil function always
	// passes. Faults with status 503 are shown to the caller; other errors are only logged.
	Live, Ready, Started func() error
	// Degraded returns the problems of a node that is ready nevertheless. The readiness probe
	// shows them. Optional.
	Degraded func() []string
	// Checks is the operation whose output a verbose probe returns. Optional.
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
	Ops *rest.Ops
	// Timeout limits a request; 0 means rest.HandlerTimeout. BodyTimeout limits the reading of
	// its body; 0 means middleware.BodyTime.
	Timeout, BodyTimeout time.Duration
	// IdleTimeout is how long a connection stays open without a request; 0 means 620 s.
	IdleTimeout time.Duration
	// Origins are the sites whose pages may call this server from a browser.
	Origins middleware.Origins
	// Proxies are the networks of trusted proxies, which report client addresses and path
	// prefixes.
	Proxies middleware.Proxies
	// StrictTransport configures the Strict-Transport-Security header.
	StrictTransport middleware.StrictTransport
	// Console serves the web console.
	Console bool
	// Inspector enables the MCP server at /mcp. Optional.
	Inspector mcp.Inspector
	// APIURL is the public address of the cluster. Without it, OAuth is off.
	APIURL string
}

// NewServer returns a server without a listener. The caller sets TLS, serves and shuts it
// down.
func NewServer(c Config) (*http.Server, error) {
	document := func() ([]byte, error) { return openapi.Document(c.Sets, c.Version) }
	if c.Metrics == nil {
		c.Metrics = prometheus.NewRegistry()
	}

	catalog := op.NewCatalog(c.Sets...)
	var pages *console.Console
	if c.Console {
		var err error
		if pages, err = console.New(catalog); err != nil {
			return nil, err
		}
	}

	var tools rest.MCP
	if c.Inspector != nil {
		var err error
		tools, err = mcp.New(mcp.Config{
			Catalog: catalog, Runner: c.Runner, Inspector: c.Inspector, Logger: c.Logger, Metrics: c.Metrics, Version: c.Version, Ready: c.Ready, Degraded: c.Degraded,
		})
		if err != nil {
			return nil, err
		}
	}

	handler, err := rest.New(rest.Config{
		Catalog: catalog, Runner: c.Runner, Logger: c.Logger, Metrics: c.Metrics, Document: document, Version: c.Version,
		Live: c.Live, Ready: c.Ready, Started: c.Started, Degraded: c.Degraded, Checks: c.Checks, Timeout: c.Timeout, BodyTimeout: c.BodyTimeout, Tracer: c.Tracer, Term: c.Term, Ops: c.Ops, Incarnation: c.Incarnation,
		Origins: c.Origins, Proxies: c.Proxies, StrictTransport: c.StrictTransport, Console: pages, MCP: tools, APIURL: c.APIURL,
		Memory: c.Memory, RestoreID: c.RestoreID,
	})
	if err != nil {
		return nil, err
	}

	return &http.Server{
		Handler:           handler,
		ReadHeaderTimeout: headerTimeout,
		IdleTimeout:       cmp.Or(c.IdleTimeout, idleTimeout),
		MaxHeaderBytes:    hardMaxHeader,
		ErrorLog:          slog.NewLogLogger(c.Logger.Handler(), slog.LevelDebug),
		// The deadline of a stream has no effect while its connection accepts no bytes.
		HTTP2: &http.HTTP2Config{WriteByteTimeout: middleware.BulkPatience},
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			limitUnsent(conn)
			return ctx
		},
	}, nil
}
