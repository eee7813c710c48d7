package rest

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"sync"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/console"
	"github.com/weir-store/weir/transport/manual"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/ofrep"
	"github.com/weir-store/weir/transport/wire"
)

// otherRoutes adds the routes that do not belong to a single operation.
func (s *server) otherRoutes() {
	s.handle(wire.BatchMethod+" "+wire.BatchPath, middleware.ClassPublic, handler(s.batch))
	s.probes(s.authorizedChecks, s.handle)
	operators := s.handle
	if s.Ops != nil {
		operators = func(pattern, class string, h routeHandler) {
			s.Ops.Mux.Handle(pattern, middleware.Begin(s.Timeout, s.observed(pattern, class, h)))
		}
		s.probes(s.operatorChecks, operators)
	}
	s.browserRoutes()
	s.addMCP()
	s.addOAuth()
	if o, ok := s.Catalog.Lookup(wire.OFREPOperation); ok {
		h := &ofrep.Handler{Route: wire.Routes(o)[0], BodyTimeout: s.BodyTimeout, Address: s.client, Identify: s.identify, Run: s.run, Write: s.write}
		answer := func(w http.ResponseWriter, r *http.Request) error {
			return timeoutFault(r.Context(), h.Answer(w, r), false)
		}
		s.handle("POST "+wire.OFREPFlagsPath, middleware.ClassPublic, handler(answer))
		s.handle("POST "+wire.OFREPFlagPath, middleware.ClassPublic, handler(answer))
	}
	s.addUnsubscribePage()
	gathered := promhttp.HandlerFor(s.Metrics, promhttp.HandlerOpts{})
	operators("GET /metrics", middleware.ClassOps, handler(func(w http.ResponseWriter, r *http.Request) error {
		gathered.ServeHTTP(w, r)
		return nil
	}))
	whole := handler(s.wholeDocument)
	s.handle("GET /openapi.json", middleware.ClassPublic, whole)
	s.handle("GET /v1/openapi.json", middleware.ClassPublic, whole)
	parts := sync.OnceValues(func() (map[string][]byte, error) { return documentParts(s.Document) })
	s.handle("GET /v1/openapi/{part}", middleware.ClassPublic, s.documents.part(parts))
	s.handle("GET /{$}", middleware.ClassPublic, s.landingHandler(parts))
	s.handle("GET "+wire.VersionPath, middleware.ClassPublic, handler(s.version))
	s.handle("GET "+wire.ProblemPath+"{code}", middleware.ClassPublic, handler(s.problemPage))
	s.handle("GET "+manual.Path, middleware.ClassPublic, handler(s.pages))
	s.handle("GET "+manual.Path+"/{page...}", middleware.ClassPublic, s.page(parts))
	if s.Console != nil {
		s.handle("GET "+console.Path, middleware.ClassPublic, handler(s.Console.Serve))
		s.handle("GET "+console.Path+"/{path...}", middleware.ClassPublic, handler(s.Console.Serve))
	}
}

// batch runs several operations atomically.
func (s *server) batch(w http.ResponseWriter, r *http.Request) error {
	if !wire.Accepts(r.Header["Accept"], wire.JSONType) {
		return fault.New(fault.NotAcceptable, "the response is %s; accept this media type", wire.JSONType)
	}
	call := &op.Call{Address: s.client(r)}
	if f := s.identify(r, call); f != nil {
		return f
	}
	for _, name := range []string{"If-Match", "If-None-Match"} {
		if len(r.Header[name]) > 0 {
			return fault.New(fault.MalformedRequest, "%s does not apply to a batch; set versions in the inputs", name).
				At(fault.Item{Header: name, Code: "not-versioned", Detail: "a batch has no version to compare"})
		}
	}
	query, f := parameters(r)
	if f != nil {
		return f
	}
	for name := range query {
		return badParameter(name, "is not a parameter of batch requests")
	}
	body, f := middleware.ReadBody(w, r, s.BodyTimeout)
	if f != nil {
		return f
	}
	f = s.parsers.Run(r.Context(), body, func() (f *fault.Fault) {
		call.Items, f = wire.DecodeBatch(body)
		return f
	})
	if f != nil {
		return f
	}
	secret, f := checkBatch(s.Catalog, call.Items)
	if f != nil {
		return f
	}
	if call.IdempotencyKey, f = wire.IdempotencyKey(r.Header[wire.HeaderIdempotencyKey], secret); f != nil {
		return f
	}
	reply, err := s.run(w, r, call)
	if err != nil {
		if f, ok := fault.Of(err); ok {
			wire.RelocateBatch(f)
		}
		return timeoutFault(r.Context(), err, true)
	}
	s.write(w, r, http.StatusOK, wire.JSONType, reply.Output)
	return nil
}

// checkBatch checks that each item is a command. It reports whether one of them may return a
// one-time secret.
func checkBatch(catalog *op.Catalog, items []op.Item) (secret bool, f *fault.Fault) {
	for i, item := range items {
		o, ok := catalog.Lookup(item.Op)
		if !ok || o.Kind != op.KindCommand || o.Internal {
			return false, wire.UnknownInBatch(i)
		}
		secret = secret || o.Secret
	}
	return secret, nil
}

// version returns the program version and the digest of the OpenAPI document, to compare the
// nodes of a cluster.
func (s *server) version(w http.ResponseWriter, r *http.Request) error {
	document, err := s.Document()
	if err != nil {
		return err
	}
	sum := sha256.Sum256(document)
	body, err := op.Marshal(struct {
		Version string `json:"version"`
		API     string `json:"api"`
		OpenAPI string `json:"openapi_sha256"`
	}{s.Version, "v1", hex.EncodeToString(sum[:])})
	if err != nil {
		return err
	}
	s.write(w, r, http.StatusOK, wire.JSONType, body)
	return nil
}
