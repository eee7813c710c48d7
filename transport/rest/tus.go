package rest

import (
	"net/http"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/transport/wire"
)

// followTus sets the header of all responses of tus, and gives its requests the method in X-HTTP-Method-Override. It precedes the mux, so
// access, the check of the origin, rate limits and logs all see that method. Other routes ignore the header, since a proxy may restrict
// their methods. A page of another site can send it only after a preflight request.
func followTus(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !wire.IsTusPath(r.URL.Path) {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set(wire.HeaderTus, wire.TusVersion)
		if method := strings.ToUpper(strings.Join(r.Header.Values(wire.HeaderMethodOverride), ",")); method != "" {
			r = r.WithContext(r.Context())
			r.Method = method
			if method == http.MethodHead {
				w = headResponse{w}
			}
		}
		next.ServeHTTP(w, r)
	})
}

// headResponse drops the body, as net/http does only if the request line has the method HEAD. Rate limits do not count such a request.
type headResponse struct{ http.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (w headResponse) WriteHeader(status int) {
	w.Header().Del("Content-Length")
	w.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (headResponse) Write(p []byte) (int, error) { return len(p), nil }

// Unwrap returns the response for http.ResponseController.
func (w headResponse) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// checkTusVersion refuses other versions of the protocol. A request without one is an ordinary call.
func checkTusVersion(w http.ResponseWriter, r *http.Request) *fault.Fault {
	if version := r.Header.Get(wire.HeaderTus); version != "" && version != wire.TusVersion {
		w.Header().Set("Tus-Version", wire.TusVersion)
		return fault.New(fault.VersionConflict, "this server supports tus %s only; send it in %s", wire.TusVersion, wire.HeaderTus).
			At(fault.Item{Header: wire.HeaderTus, Code: string(fault.VersionConflict), Detail: "must be " + wire.TusVersion}).Precondition()
	}
	return nil
}

// describeTus answers OPTIONS on the routes of tus.
func describeTus(h http.Header) {
	h.Set("Tus-Version", wire.TusVersion)
	h.Set("Tus-Extension", "creation,expiration,termination")
}
