// Package client calls a store over HTTP. A Client implements op.Runner for typed calls:
//
//	c, err := client.New([]string{"https://node1:8420"}, token)
//	note, err := objects.Get.Call(ctx, c, objects.GetInput{ID: id})
//
// It uses any node of the cluster, switches to another if one fails, and retries calls when that is
// safe.
//
// Methods such as At, IfMatch and WithIdempotencyKey return a client with options for a call. They
// can be combined and share the connections:
//
//	old, err := objects.Get.Call(ctx, c.At(yesterday), objects.GetInput{ID: id})
//
// docs/reference/go.md lists the package and the name of each operation.
package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// Client calls the operations of a store. It is safe for concurrent use.
type Client struct {
	settings
	*shared
	// defaults apply to everything that a call does not set itself.
	defaults op.Call
	// invalid is the error of all calls, if the client was derived with an invalid value.
	invalid string
	// forwardedFor is the value of X-Forwarded-For, or empty.
	forwardedFor string
	// returnsLimits ends a call at a response with the status 429.
	returnsLimits bool
	// handleFindings is the argument of WithFindingsHandler, or nil.
	handleFindings func(context.Context, []op.GuardFinding)
	// ownIncarnation is the incarnation in which versions were read. Clients that are derived for the same caller share it.
	ownIncarnation *atomic.Pointer[string]
}

// shared is the state that a client shares with those derived from it.
type shared struct {
	http    *http.Client
	servers []string
	// current is the index of the server that responded last.
	current atomic.Uint64
	// revision is the newest revision in a response.
	revision atomic.Uint64
	// latestIncarnation is the incarnation of the first response, or of the last refusal because of a restore.
	latestIncarnation atomic.Pointer[string]
	// routes caches a *wire.Route for each *op.Operation.
	routes sync.Map
}

// New returns a client for the nodes of one cluster, given as URLs such as https://node1:8420. The
// token is the API key or session token of the caller. Without one, the client can log in and read the scopes that are open to anyone.
func New(servers []string, token string, options ...Option) (*Client, error) {
	s := defaults()
	for _, o := range options {
		if err := o(&s); err != nil {
			return nil, err
		}
	}

	c := &Client{settings: s, defaults: op.Call{Token: token}, ownIncarnation: new(atomic.Pointer[string]), shared: &shared{http: &http.Client{
		Transport: s.transport(),
		// A redirect would send the token to another server.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}}
	for _, server := range servers {
		u, err := url.Parse(server)
		if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" || u.User != nil || u.RawQuery != "" {
			return nil, errors.New("client: a server must be a URL such as https://node1:8420")
		}
		c.servers = append(c.servers, strings.TrimSuffix(u.String(), "/"))
	}

	if len(c.servers) == 0 {
		return nil, errors.New("client: no server was given; pass at least one URL")
	}

	if s.firstIncarnation != 0 {
		c.latestIncarnation.Store(new(strconv.FormatUint(s.firstIncarnation, 10)))
	}

	return c, nil
}

// Revision returns the newest revision in any response; 0 before the first.
func (c *Client) Revision() uint64 { return c.revision.Load() }

// Servers returns the URLs of the nodes, the one in use first.
func (c *Client) Servers() []string {
	at := int(c.current.Load() % uint64(len(c.servers)))
	return slices.Concat(c.servers[at:], c.servers[:at])
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// updateRevision updates the newest revision.
func (c *Client) updateRevision(revision uint64) {
	for {
		have := c.revision.Load()
		if revision <= have || c.revision.CompareAndSwap(have, revision) {
			return
		}
	}
}

// Run implements op.Runner. Except for batches, the call must contain its operation, as typed calls
// do. A command without an idempotency key gets a random one, so that it can be retried. Errors are
// faults or the error of the context.
func (c *Client) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	full, f := c.complete(call)
	if f != nil {
		return nil, f
	}

	q, err := c.request(full)
	if err != nil {
		return nil, err
	}

	reply, err := c.attempt(ctx, q)
	if err == nil {
		c.reportFindings(ctx, full, reply)
	}

	return reply, err
}

// route returns the canonical route of an operation.
func (c *Client) route(o *op.Operation) (*wire.Route, error) {
	if r, ok := c.routes.Load(o); ok {
		return r.(*wire.Route), nil
	}
	all := wire.Routes(o)
	if len(all) == 0 {
		return nil, fmt.Errorf("client: %s has no route", o.Name)
	}
	c.routes.Store(o, all[0])
	return all[0], nil
}
