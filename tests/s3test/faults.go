package s3test

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
)

// Fault handles a request in place of the service, which it can call.
type Fault func(w http.ResponseWriter, r *http.Request, service http.Handler)

// When applies a fault to the requests that match, and passes the others to the service.
func When(matches func(*http.Request) bool, fault Fault) Fault {
	return func(w http.ResponseWriter, r *http.Request, service http.Handler) {
		if matches(r) {
			fault(w, r, service)
		} else {
			service.ServeHTTP(w, r)
		}
	}
}

// First applies a fault to the next n requests.
func First(n int, fault Fault) Fault {
	var seen atomic.Int64
	return When(func(*http.Request) bool { return seen.Add(1) <= int64(n) }, fault)
}

// Method applies a fault to the requests with an HTTP method.
func Method(method string, fault Fault) Fault {
	return When(func(r *http.Request) bool { return r.Method == method }, fault)
}

// Respond returns a Fault that answers with an S3 error. Its message contains the credentials of the request, as some do.
func Respond(status int, code string) Fault {
	return func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
		_, _ = io.Copy(io.Discard, r.Body) // the client may have left
		http.Error(w, fmt.Sprintf("<Error><Code>%s</Code><Message>%s</Message></Error>", code, r.Header.Get("Authorization")), status)
	}
}

// Overload is a Fault that answers 503 SlowDown.
func Overload(w http.ResponseWriter, r *http.Request, service http.Handler) {
	Respond(http.StatusServiceUnavailable, "SlowDown")(w, r, service)
}

// Deny is a Fault that answers 403 AccessDenied.
func Deny(w http.ResponseWriter, r *http.Request, service http.Handler) {
	Respond(http.StatusForbidden, "AccessDenied")(w, r, service)
}

// DenyDelete is a Fault that denies deletions only.
func DenyDelete(w http.ResponseWriter, r *http.Request, service http.Handler) {
	Method(http.MethodDelete, Deny)(w, r, service)
}

// Stall is a Fault that never answers.
func Stall(_ http.ResponseWriter, r *http.Request, _ http.Handler) {
	_, _ = io.Copy(io.Discard, r.Body) // the server notices a closed connection only after the body
	<-r.Context().Done()
}

// Disconnect is a Fault that closes the connection before the service gets the request.
func Disconnect(http.ResponseWriter, *http.Request, http.Handler) { panic(http.ErrAbortHandler) }

// LoseResponse is a Fault that closes the connection after the service has executed the request.
func LoseResponse(_ http.ResponseWriter, r *http.Request, service http.Handler) {
	service.ServeHTTP(httptest.NewRecorder(), r)
	panic(http.ErrAbortHandler)
}

// CutBody returns a Fault that closes the connection after n bytes of a longer response body.
func CutBody(n int) Fault { return breakBody(n, Disconnect) }

// StallBody returns a Fault that sends only n bytes of a longer response body, and keeps the connection open.
func StallBody(n int) Fault { return breakBody(n, Stall) }

func breakBody(n int, then Fault) Fault {
	return func(w http.ResponseWriter, r *http.Request, service http.Handler) {
		response := httptest.NewRecorder()
		service.ServeHTTP(response, r)
		maps.Copy(w.Header(), response.Header())
		w.WriteHeader(response.Code)
		_, _ = w.Write(response.Body.Next(n)) // the client may have left
		if response.Body.Len() > 0 {
			_ = http.NewResponseController(w).Flush() // likewise
			then(w, r, service)
		}
	}
}

func isConditionalWrite(r *http.Request) bool {
	return r.Method == http.MethodPut && r.Header.Get("If-None-Match") != ""
}

// RejectConditions returns a Fault that answers conditional writes with an error. Backblaze B2 sends 501 NotImplemented.
func RejectConditions(status int, code string) Fault {
	return When(isConditionalWrite, Respond(status, code))
}

// IgnoreConditions is a Fault that lets a conditional write replace an object, as Google Cloud Storage does.
func (s *Server) IgnoreConditions(w http.ResponseWriter, r *http.Request, service http.Handler) {
	if key, ok := strings.CutPrefix(r.URL.Path, "/"+Bucket+"/"); ok && isConditionalWrite(r) {
		if err := s.Remove(key); err != nil { // the header is signed, so the proxy cannot drop it
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
	}
	service.ServeHTTP(w, r)
}
