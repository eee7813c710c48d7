package rest

import (
	"net/http"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// isVisitor reports whether a request is a public read that does not try to authenticate. A blank key is a wrong credential, and a
// browser that has only the refresh cookie left must learn that its session needs a refresh.
func isVisitor(r *http.Request, call *op.Call) bool {
	if call.Operation == nil || !call.Operation.Public || call.Token != "" || call.Link != "" {
		return false
	}
	if _, id := namedInURL(r); id == "" && r.Method != http.MethodPost { // the body of a POST can name one
		return false
	}
	return len(r.Header["Authorization"]) == 0 && len(r.Header[wire.HeaderAPIKey]) == 0 && cookieValue(r, wire.CookieRefresh) == ""
}

// namedInURL returns the member of the input by which the URL of a public read names an object or a scope, and its value.
func namedInURL(r *http.Request) (name, id string) {
	if id := r.PathValue("id"); id != "" {
		return "id", id
	}

	query := r.URL.Query()
	for _, name := range [...]string{"model_key", "through"} {
		if value := query.Get(name); value != "" {
			return name, value
		}
	}

	return "scope_id", query.Get("scope_id")
}

// refuse returns the error for a malformed request. A public read without a credential gets it only if it names something that
// is open to anyone, which the runner decides.
func (e *endpoint) refuse(w http.ResponseWriter, r *http.Request, call *op.Call, f *fault.Fault) error {
	if !isVisitor(r, call) {
		return f
	}
	name, id := namedInURL(r)
	call.Parsed, call.Unreadable = canon.Value{Kind: canon.Object}.With(name, canon.Value{Kind: canon.String, Text: id}), f
	if _, err := e.server.run(w, r, call); err != nil {
		return timeoutFault(r.Context(), err, false)
	}
	return f
}
