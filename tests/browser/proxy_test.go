//go:build e2e

package browser_test

import (
	"bytes"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/weir-store/weir/tests/loopback"
)

// hook handles a request in place of the proxy. next forwards the request to the node.
type hook func(w http.ResponseWriter, r *http.Request, next http.Handler)

// proxy is a reverse proxy in front of a node. It keeps the Host header and flushes streams.
type proxy struct {
	// url is the origin of the proxy, with the host name localhost.
	url    string
	client string

	mu     sync.Mutex // guards the rest
	node   string
	prefix string
	hook   hook
}

// newProxy starts a proxy for the URL of a node.
func newProxy(tb testing.TB, node string) *proxy {
	tb.Helper()
	p := &proxy{node: node, client: clientAddress()}
	server := httptest.NewServer(p)
	p.url = strings.Replace(server.URL, "127.0.0.1", "localhost", 1)
	tb.Cleanup(func() {
		_ = server.Config.Close() // ends streams, for which Close would wait
		server.Close()
	})
	return p
}

// route sends the following requests to another node.
func (p *proxy) route(node string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.node = node
}

// mount serves the node only below a path, such as /weir.
func (p *proxy) mount(prefix string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.prefix = prefix
}

// intercept passes the following requests to a hook; nil removes it. A hook that blocks must also wait for the
// context of its request.
func (p *proxy) intercept(h hook) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.hook = h
}

func (p *proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	node, prefix, h := p.node, p.prefix, p.hook
	p.mu.Unlock()
	http.StripPrefix(prefix, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if prefix != "" {
			r.Header.Set("X-Forwarded-Prefix", prefix)
		}
		if h == nil {
			p.to(node).ServeHTTP(w, r)
			return
		}
		h(w, r, p.to(node))
	})).ServeHTTP(w, r)
}

// to returns a handler that forwards requests to a node. It responds with 502 if the node is down.
func (p *proxy) to(node string) http.Handler {
	return &httputil.ReverseProxy{
		Transport:     loopback.Client.Transport,
		FlushInterval: -1,
		ErrorLog:      slog.NewLogLogger(slog.DiscardHandler, slog.LevelError),
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: strings.TrimPrefix(node, "http://")})
			r.Out.Host = r.In.Host
			r.Out.Header.Set("X-Forwarded-For", p.client)
		},
	}
}

// capture returns the uncompressed response of the node without sending it. It does not work for streams.
func capture(r *http.Request, next http.Handler) *httptest.ResponseRecorder {
	r.Header.Del("Accept-Encoding")
	r.Header.Del("If-None-Match")
	response := httptest.NewRecorder()
	defer func() {
		if err := recover(); err != nil && err != http.ErrAbortHandler { //nolint:errorlint // the browser has cancelled the request
			panic(err)
		}
	}()
	next.ServeHTTP(response, r)
	return response
}

// replay sends the status and headers of a captured response with a body.
func replay(w http.ResponseWriter, response *httptest.ResponseRecorder, body []byte) {
	maps.Copy(w.Header(), response.Header())
	w.Header().Del("Content-Length")
	w.WriteHeader(response.Code)
	_, _ = io.Copy(w, bytes.NewReader(body)) // the browser may have left
}
