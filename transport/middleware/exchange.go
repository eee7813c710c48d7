// Package middleware wraps every handler of the HTTP server: request IDs and deadlines, limits
// for headers and bodies, security headers, metrics, traces and logs.
package middleware

import (
	"context"
	"net/http"
	"time"

	"go.opentelemetry.io/otel/propagation"

	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/transport/wire"
)

// Exchange contains data about a request that net/http does not have.
type Exchange struct {
	// RequestID is in the response, in log lines and in audit entries of the request.
	RequestID string
	// Principal is the authenticated caller; empty before authentication or if it failed.
	Principal urn.ID
	// Prefix is the path prefix that a proxy removed; empty if there is none.
	Prefix string
	// Client is canceled when the client disconnects. Unlike the context of the request, it
	// has no deadline.
	Client context.Context
	// StreamOpened is when a response of unlimited length began. Its latency ends there.
	StreamOpened time.Time
	// Waited is how long a long poll waited, or the body of an upload took. It does not count as latency.
	Waited time.Duration
	// Upload reports that the body is streamed. The server may interrupt it, which looks like a disconnected client.
	Upload bool
	// Lease counts the memory of the request, once it is opened. Begin closes it.
	Lease memory.Lease

	response pacedResponse
	// values holds the values of the first response headers that are set.
	values [6]string
	set    int
}

// SetHeader is h.Set for a response header with a name in canonical form. The first values are
// stored in the exchange, so that they need no memory of their own.
func (x *Exchange) SetHeader(h http.Header, name, value string) {
	if x.set == len(x.values) {
		h[name] = []string{value}
		return
	}
	x.values[x.set] = value
	x.set++
	h[name] = x.values[x.set-1 : x.set : x.set]
}

// BeginBulk gives the client BulkPatience for each part of the response.
func (x *Exchange) BeginBulk() { x.response.setPatience(BulkPatience, false) }

// SetPatience sets the exact time that the client has for each part of the response, also for one that is being
// written. Zero breaks the connection. Any goroutine may call it.
func (x *Exchange) SetPatience(d time.Duration) { x.response.setPatience(d, true) }

type exchangeKey struct{}

// exchangeContext is the context of a request with its exchange.
type exchangeContext struct {
	context.Context
	exchange Exchange
	body     trackedBody
}

// Value implements context.Context.
func (b *exchangeContext) Value(key any) any {
	if key == (exchangeKey{}) {
		return &b.exchange
	}
	return b.Context.Value(key)
}

// ExchangeOf returns the exchange of a request's context.
func ExchangeOf(ctx context.Context) *Exchange {
	x, _ := ctx.Value(exchangeKey{}).(*Exchange)
	if x == nil {
		return &Exchange{}
	}
	return x
}

// Begin sets the request ID, continues the W3C trace, and cancels the request after the
// timeout. It gives each write a deadline, and reads the rest of the body after the handler. It must be the
// outermost middleware.
func Begin(timeout time.Duration, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), timeout)
		defer cancel()
		if len(r.Header[wire.HeaderTraceparent]) > 0 {
			ctx = propagation.TraceContext{}.Extract(ctx, propagation.HeaderCarrier(r.Header))
		}
		b := &exchangeContext{Context: ctx, exchange: Exchange{RequestID: wire.RequestID(r.Header.Get(wire.HeaderRequestID)), Client: r.Context()}}
		b.exchange.SetHeader(w.Header(), wire.HeaderRequestID, b.exchange.RequestID)
		r = r.WithContext(b)
		b.body.track(r)

		x := &b.exchange
		x.Lease.Multiplexed = r.ProtoMajor > 1
		x.response = pacedResponse{ResponseWriter: w, lease: &x.Lease, patience: WritePatience}
		defer x.Lease.Close() // after a panic

		next.ServeHTTP(&x.response, r)
		x.Lease.Close()
		b.body.discard(&x.response)
		x.response.finish()
	})
}
