//go:build e2e

package webapps_test

import (
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"
	"sync"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/transport/wire"
)

// proxy forwards requests to a node and records them. Its script has actions for the next ones.
type proxy struct {
	url  string
	node http.Handler

	mu       sync.Mutex // guards the fields below
	script   []action
	requests []*http.Request
}

// action responds to one request of a proxy.
type action func(w http.ResponseWriter, r *http.Request, node http.Handler)

// newProxy returns a proxy for the first node. It lasts as long as the project, so a late retry never reaches another case.
func newProxy(of *project) *proxy {
	target := &url.URL{Scheme: "http", Host: strings.TrimPrefix(of.Nodes()[0], "http://")}
	transport := loopback.Transport(nil)
	p := &proxy{node: &httputil.ReverseProxy{
		Transport: transport,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.Out.Header["X-Forwarded-For"] = r.In.Header["X-Forwarded-For"]
		},
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	}}
	server := httptest.NewServer(p)
	of.tb.Cleanup(server.Close)
	of.tb.Cleanup(transport.CloseIdleConnections)
	p.url = server.URL
	return p
}

func (p *proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	next := forward
	p.mu.Lock()
	p.requests = append(p.requests, r.Clone(r.Context()))
	if len(p.script) > 0 {
		next, p.script = p.script[0], p.script[1:]
	}
	p.mu.Unlock()
	next(w, r, p.node)
}

// next sets the script, and forgets the requests so far.
func (p *proxy) next(script ...action) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.script, p.requests = script, nil
}

// received returns a header of each request since the last call of next.
func (p *proxy) received(header string) (values []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, r := range p.requests {
		values = append(values, r.Header.Get(header))
	}
	return values
}

func forward(w http.ResponseWriter, r *http.Request, node http.Handler) { node.ServeHTTP(w, r) }

func hangUp(http.ResponseWriter, *http.Request, http.Handler) { panic(http.ErrAbortHandler) }

// loseResponse lets the node execute the request, and closes the connection.
func loseResponse(_ http.ResponseWriter, r *http.Request, node http.Handler) {
	node.ServeHTTP(httptest.NewRecorder(), r)
	panic(http.ErrAbortHandler)
}

// inIncarnation forwards the request, and names another incarnation in the response.
func inIncarnation(incarnation string) action {
	return func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		recorded := httptest.NewRecorder()
		node.ServeHTTP(recorded, r)
		maps.Copy(w.Header(), recorded.Header())
		w.Header().Set(wire.HeaderIncarnation, incarnation)
		w.WriteHeader(recorded.Code)
		_, _ = recorded.Body.WriteTo(w) // the test checks the result of the call
	}
}

// refuse responds with a fault, as a node would.
func refuse(f *fault.Fault) action {
	return func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
		_, _ = io.Copy(io.Discard, r.Body) // the test checks the result of the call
		_ = wire.WriteProblem(w, f, "")
	}
}

func failure(code fault.Code) *fault.Fault {
	return fault.New(code, "the proxy of the test refuses this")
}

func rateLimit(seconds int64) action {
	return refuse(failure(fault.RateLimited).With("retry_after", seconds))
}

// lockOfReleasedNode responds as nodes of earlier releases do to a locked login.
func lockOfReleasedNode(w http.ResponseWriter, r *http.Request, _ http.Handler) {
	const seconds = 1
	_, _ = io.Copy(io.Discard, r.Body) // the test checks the result of the call
	w.Header().Set("Content-Type", wire.ProblemType)
	w.Header().Set("Retry-After", strconv.Itoa(seconds))
	w.WriteHeader(http.StatusTooManyRequests)
	_ = json.NewEncoder(w).Encode(object{"code": fault.AccountLocked, "status": 429, "retryable": true, "retry_after": seconds})
}
