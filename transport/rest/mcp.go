package rest

import (
	"net/http"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// MCP is a server of the Model Context Protocol.
type MCP interface {
	// Answer returns the response to a request with the credentials in call. It calls read for the body
	// once the caller is authenticated, and sets the members of call that a Runner sets.
	Answer(r *http.Request, call *op.Call, read func() ([]byte, *fault.Fault)) (status int, header http.Header, body []byte, err error)
}

// addMCP adds the route of the MCP server. Its responses with status 401 refer to the login of hosted clients.
func (s *server) addMCP() {
	if s.MCP == nil {
		return
	}
	s.handle("POST "+wire.MCPPath, middleware.ClassPublic, handler(func(w http.ResponseWriter, r *http.Request) error {
		err := s.answerMCP(w, r)
		if f, ok := fault.Of(err); ok && f.Status() == http.StatusUnauthorized && s.APIURL != "" {
			return f.With(wire.ResourceMetadata, s.APIURL+wire.ResourceMetadataPath+wire.MCPPath)
		}
		return timeoutFault(r.Context(), err, false)
	}))
}

func (s *server) answerMCP(w http.ResponseWriter, r *http.Request) error {
	if f := s.Origins.Require(r); f != nil {
		return f
	}
	r.Header.Del("Cookie") // only tokens count
	call := &op.Call{Address: s.client(r), Agent: r.UserAgent(), BaseURL: baseURL(s.APIURL, r)}
	if f := s.identify(r, call); f != nil {
		return f
	}
	if !wire.Accepts(r.Header["Accept"], wire.JSONType) {
		return fault.New(fault.NotAcceptable, "the response is %s; accept this media type", wire.JSONType)
	}
	if f := s.incarnation(w, r); f != nil {
		return f
	}
	status, header, body, err := s.MCP.Answer(r, call, func() ([]byte, *fault.Fault) { return middleware.ReadBody(w, r, s.BodyTimeout) })
	middleware.ExchangeOf(r.Context()).Principal = call.Principal
	setLimitHeaders(w.Header(), call.Budgets)
	switch {
	case err != nil:
		return err
	case len(body) == 0:
		w.WriteHeader(status)
	default:
		s.write(w, r, status, header.Get("Content-Type"), body)
	}
	return nil
}
