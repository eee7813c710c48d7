package rest

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// answerSigned answers a request that another system has signed. That system chooses its headers and its query string, so
// the parameters of this API, such as Authorization and Idempotency-Key, have no meaning.
func (e *endpoint) answerSigned(w http.ResponseWriter, r *http.Request, call *op.Call) error {
	read := middleware.ReadMessage
	if op.IsText(e.operation) {
		read = middleware.ReadText
	}
	body, unreadable := read(w, r, e.server.BodyTimeout)
	input, f := e.route.Decode(wire.Parts{Path: r.PathValue})
	if unreadable != nil && f == nil && e.operation.Inbound != nil {
		call.Parsed, call.Unreadable = input.Value, unreadable
		_, _ = e.server.Runner.Run(r.Context(), call) // it only records the fault for the owner
	}
	if f := cmp.Or(unreadable, f); f != nil {
		return f
	}
	call.RequestID, call.Parsed = middleware.ExchangeOf(r.Context()).RequestID, wire.WithSigned(input.Value, r.Header, body)
	reply, err := e.server.run(w, r, call)
	if err != nil {
		if f, ok := fault.Of(err); ok {
			if size, mismatch := logSize(f); mismatch {
				e.server.write(w, r, f.Status(), wire.LogSizeType, size)
				return nil
			}
			input.Relocate(f)
		}
		return timeoutFault(r.Context(), err, true)
	}
	if reply.Raw != nil {
		return e.reply(w, r, reply)
	}
	if canon.Peek(reply.Output, "silent") != nil {
		w.WriteHeader(http.StatusOK)
		return nil
	}
	status := e.status
	if canon.Peek(reply.Output, "duplicate") != nil || canon.Peek(reply.Output, "challenge") != nil {
		status = http.StatusOK
	}
	e.server.write(w, r, status, wire.JSONType, reply.Output)
	return nil
}

// logSize returns the body that C2SP tlog-witness requires instead of a problem document, if a fault reports the size from
// which the sender must prove the growth of its log.
func logSize(f *fault.Fault) (body []byte, ok bool) {
	i := slices.IndexFunc(f.Members, func(m fault.Member) bool { return m.Name == "seen" })
	if f.Code != fault.GrowthMismatch || i < 0 {
		return nil, false
	}
	return fmt.Appendln(nil, f.Members[i].Value), true
}
