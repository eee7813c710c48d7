package rest

import (
	"net/http"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// needsCredential reports whether a request without a token must be refused at once. A blank key is a wrong credential, not a missing one.
func needsCredential(r *http.Request, o *op.Operation) bool {
	return o == nil || !o.Open && (!o.Public || len(r.Header[wire.HeaderAPIKey]) > 0)
}

// refuse returns the error for a malformed request. A public read without a credential gets it only if it names something that
// is open to anyone, which the runner decides.
func (e *endpoint) refuse(w http.ResponseWriter, r *http.Request, call *op.Call, f *fault.Fault) error {
	sendsCredential := call.Token != "" || call.Link != "" || len(r.Header["Authorization"])+len(r.Header[wire.HeaderAPIKey]) > 0
	if !e.operation.Public || sendsCredential {
		return f
	}
	name, id := "id", r.PathValue("id")
	if id == "" {
		name, id = "scope_id", r.URL.Query().Get("scope_id")
	}
	if id == "" {
		return op.CredentialRequired()
	}
	call.Parsed, call.Unreadable = canon.Value{Kind: canon.Object}.With(name, canon.Value{Kind: canon.String, Text: id}), f
	if _, err := e.server.run(w, r, call); err != nil {
		return timeoutFault(r.Context(), err, false)
	}
	return f
}
