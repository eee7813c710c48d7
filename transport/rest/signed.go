package rest

import (
	"net/http"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// answerSigned answers a request that another system has signed. That system chooses its headers and its query string, so
// those of this API, such as Authorization and Idempotency-Key, have no meaning.
func (e *endpoint) answerSigned(w http.ResponseWriter, r *http.Request, call *op.Call) error {
	body, f := middleware.ReadBody(w, r, e.server.BodyTimeout)
	if f != nil {
		return f
	}
	input, f := e.route.Decode(wire.Parts{Path: r.PathValue})
	if f != nil {
		return f
	}
	call.RequestID, call.Parsed = middleware.ExchangeOf(r.Context()).RequestID, wire.WithSigned(input.Value, r.Header, body)
	reply, err := e.server.run(w, r, call)
	if err != nil {
		if f, ok := fault.Of(err); ok {
			input.Relocate(f)
		}
		return timeoutFault(r.Context(), err, true)
	}
	status := e.status
	if canon.Peek(reply.Output, "duplicate") != nil {
		status = http.StatusOK
	}
	e.server.write(w, r, status, wire.JSONType, reply.Output)
	return nil
}
