package middleware

import (
	"fmt"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	semconv "go.opentelemetry.io/otel/semconv/v1.39.0"
	"go.opentelemetry.io/otel/trace"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/transport/wire"
)

// Observer adds metrics, traces and logs to handlers.
type Observer struct {
	Metrics *Metrics
	Logger  *slog.Logger
	// Tracer traces requests. Optional.
	Tracer trace.Tracer
	// Term returns the Raft term for log lines. Optional.
	Term func() uint64
}

// Route measures and logs the responses of a route, and converts panics to problem documents.
// Log lines contain the template of the route, never the request target, headers or bodies.
// Successful requests are logged at debug level, client errors at info, server errors at warn.
func (o *Observer) Route(template, class string, next http.Handler) http.Handler {
	m := o.Metrics.of(template, class)
	watched := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start := time.Now()
		a := &recordedResponse{ResponseWriter: w}
		method := methodLabel(r.Method)
		m.running.Inc()
		defer func() {
			m.running.Dec()
			if p := recover(); p != nil {
				o.recoverPanic(a, r, m, method, p)
			}
			took := time.Since(start) - ExchangeOf(r.Context()).Waited
			if opened := ExchangeOf(r.Context()).StreamOpened; !opened.IsZero() {
				took = opened.Sub(start)
			}
			m.answered(method, a.code(), a.bytes, took)
			if a.Header().Get("Deprecation") != "" {
				m.deprecated.WithLabelValues(template).Inc()
			}
			endSpan(r, a)
			if class != ClassOps { // probes and scrapes arrive every few seconds
				o.log(r, template, a, took)
			}
		}()
		next.ServeHTTP(a, r)
	})
	if o.Tracer == nil || class == ClassOps {
		return watched
	}
	return o.trace(template, watched)
}

// trace starts the span of each request. Its attributes contain no request data except the
// request ID.
func (o *Observer) trace(template string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		method := methodLabel(r.Method)
		ctx, s := o.Tracer.Start(r.Context(), method+" "+template, trace.WithSpanKind(trace.SpanKindServer), trace.WithAttributes(
			semconv.HTTPRequestMethodKey.String(method), semconv.HTTPRoute(template), attribute.String("weir.request_id", ExchangeOf(r.Context()).RequestID),
		))
		defer s.End()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// endSpan adds the result of a request to its span.
func endSpan(r *http.Request, a *recordedResponse) {
	s := trace.SpanFromContext(r.Context())
	if !s.IsRecording() {
		return
	}
	s.SetAttributes(semconv.HTTPResponseStatusCode(a.code()))
	if a.code() >= http.StatusInternalServerError {
		s.SetStatus(codes.Error, "")
	}
}

// recoverPanic responds with a problem document after a panic. http.ErrAbortHandler is passed
// on.
func (o *Observer) recoverPanic(a *recordedResponse, r *http.Request, m *routed, method string, p any) {
	if p == http.ErrAbortHandler { //nolint:errorlint // net/http compares with this value
		panic(p)
	}
	m.exceptions.WithLabelValues(m.route, method).Inc()
	x := ExchangeOf(r.Context())
	o.Logger.LogAttrs(r.Context(), slog.LevelError, "handler panicked",
		slog.String("request_id", x.RequestID), slog.String("route", m.route), slog.Any("panic", p), slog.String("stack", string(debug.Stack())))
	if a.status == 0 {
		_ = wire.WriteProblem(a, fault.InternalOf(fmt.Errorf("panic: %v", p)), x.RequestID) // the client has disconnected
	}
}

func (o *Observer) log(r *http.Request, template string, a *recordedResponse, took time.Duration) {
	level := slog.LevelDebug
	switch {
	case a.code() >= 500:
		level = slog.LevelWarn
	case a.code() >= 400:
		level = slog.LevelInfo
	}
	if !o.Logger.Enabled(r.Context(), level) {
		return
	}
	x := ExchangeOf(r.Context())
	attrs := []slog.Attr{
		slog.String("request_id", x.RequestID), slog.String("method", methodLabel(r.Method)), slog.String("route", template),
		slog.Int("status", a.code()), slog.Int64("bytes", a.bytes), slog.Float64("latency_ms", float64(took.Microseconds())/1000),
	}
	some := func(name, text string) {
		if text != "" {
			attrs = append(attrs, slog.String(name, text))
		}
	}
	if !strings.Contains(string(x.Principal), "@") { // host applications may use e-mail addresses as ids
		some("principal", string(x.Principal))
	}
	some("tenant", string(tenant(r, template)))
	if revision, err := strconv.ParseUint(a.Header().Get(wire.HeaderRevision), 10, 64); err == nil {
		attrs = append(attrs, slog.Uint64("revision", revision))
	}
	if o.Term != nil {
		attrs = append(attrs, slog.Uint64("term", o.Term()))
	}
	if traced := trace.SpanContextFromContext(r.Context()); traced.HasTraceID() {
		some("trace_id", traced.TraceID().String())
	}
	o.Logger.LogAttrs(r.Context(), level, "request", attrs...)
}

// tenant returns the organization in the path, or the scope that the trace headers name; empty
// if that is not an id.
func tenant(r *http.Request, template string) urn.ID {
	id := urn.ID(r.Header.Get(wire.HeaderTraceScope))
	if strings.HasPrefix(template, "/v1/orgs/{id}") {
		id = urn.ID(r.PathValue("id"))
	}
	if !urn.IsValid(id, "org", "scp") {
		return ""
	}
	return id
}

// recordedResponse records the status and size of a response.
type recordedResponse struct {
	http.ResponseWriter
	status int
	bytes  int64
}

// code returns the status that the client sees.
func (a *recordedResponse) code() int {
	if a.status == 0 {
		return http.StatusOK
	}
	return a.status
}

// WriteHeader implements http.ResponseWriter.
func (a *recordedResponse) WriteHeader(status int) {
	if a.status == 0 {
		a.status = status
	}
	a.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (a *recordedResponse) Write(b []byte) (int, error) {
	if a.status == 0 {
		a.status = http.StatusOK
	}
	n, err := a.ResponseWriter.Write(b)
	a.bytes += int64(n)
	return n, err
}

// Unwrap lets http.ResponseController reach the connection.
func (a *recordedResponse) Unwrap() http.ResponseWriter { return a.ResponseWriter }
