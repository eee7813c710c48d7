// Package wire contains the HTTP contract that server and clients share: where the members of
// an input are sent, the headers, and the format of faults.
package wire

import (
	"bytes"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// The media types of bodies.
const (
	JSONType = "application/json"
	// PatchType is a JSON merge patch (RFC 7396).
	PatchType   = "application/merge-patch+json"
	ProblemType = "application/problem+json"
	FormType    = "application/x-www-form-urlencoded"
)

// ProblemPath is the prefix of pages that explain a problem code.
const ProblemPath = "/problems/"

// problem contains the fixed members of a problem document (RFC 9457). The members of the
// fault are added to them.
type problem struct {
	Type      string       `json:"type"`
	Title     string       `json:"title"`
	Status    int          `json:"status"`
	Detail    string       `json:"detail"`
	Instance  string       `json:"instance,omitempty"`
	Code      fault.Code   `json:"code"`
	RequestID string       `json:"request_id,omitempty"`
	Retryable bool         `json:"retryable"`
	Errors    []fault.Item `json:"errors,omitempty"`
}

// fixed are the names that members of a fault cannot have.
var fixed = []string{"type", "title", "status", "detail", "instance", "code", "request_id", "retryable", "errors"}

// Problem returns the problem document of a fault.
func Problem(f *fault.Fault, requestID string) ([]byte, error) {
	info, _ := fault.Lookup(f.Code)
	p := problem{
		Type: ProblemPath + string(f.Code), Title: info.Title, Status: f.Status(), Detail: f.Detail,
		Code: f.Code, RequestID: requestID, Retryable: f.Retryable(), Errors: f.Items,
	}
	if requestID != "" {
		p.Instance = "urn:request:" + requestID
	}
	b, err := op.Marshal(p)
	if err != nil {
		return nil, err
	}
	for _, m := range f.Members {
		if slices.Contains(fixed, m.Name) {
			continue
		}
		value, err := op.Marshal(map[string]any{m.Name: m.Value})
		if err != nil {
			return nil, err
		}
		b = append(append(b[:len(b)-1], ','), value[1:]...)
	}
	return b, nil
}

// ReadProblem returns the fault of an unsuccessful response. It returns one for any body, for
// example for the error page of a proxy.
func ReadProblem(status int, header http.Header, body []byte) *fault.Fault {
	var p problem
	if err := json.Unmarshal(body, &p); err != nil || p.Code == "" {
		return foreignFault(status, header)
	}
	f := fault.New(p.Code, "%s", p.Detail)
	f.Items = p.Errors
	if status == http.StatusPreconditionFailed {
		f = f.Precondition()
	}
	for _, m := range members(body) {
		f = f.With(m.Name, m.Value)
	}
	return withRetryAfter(f, header)
}

// withRetryAfter adds the value of Retry-After, unless the fault already has one.
func withRetryAfter(f *fault.Fault, header http.Header) *fault.Fault {
	if _, ok := RetryAfter(f); ok {
		return f
	}
	if n, err := strconv.ParseInt(header.Get("Retry-After"), 10, 64); err == nil && n >= 0 {
		return f.With(retryAfter, n)
	}
	return f
}

// foreignFault returns the fault for a response that does not come from a Weir node.
func foreignFault(status int, header http.Header) *fault.Fault {
	code := fault.MalformedRequest
	switch {
	case status >= 500:
		code = fault.DependencyUnavailable
	case status == http.StatusUnauthorized:
		code = fault.Unauthenticated
	case status == http.StatusForbidden:
		code = fault.PermissionDenied
	case status == http.StatusNotFound:
		code = fault.NotFound
	case status == http.StatusTooManyRequests:
		code = fault.RateLimited
	}
	f := fault.New(code, "the response has status %d but no problem document; it probably comes from a proxy between client and server", status)
	return withRetryAfter(f, header)
}

// members returns the additional members of a problem document, sorted by name, if a fault can
// contain them.
func members(body []byte) []fault.Member {
	d := json.NewDecoder(bytes.NewReader(body))
	d.UseNumber()
	var all map[string]any
	if err := d.Decode(&all); err != nil {
		return nil
	}
	var list []fault.Member
	for name, value := range all {
		if slices.Contains(fixed, name) {
			continue
		}
		if v := member(value); v != nil {
			list = append(list, fault.Member{Name: name, Value: v})
		}
	}
	slices.SortFunc(list, func(a, b fault.Member) int { return bytes.Compare([]byte(a.Name), []byte(b.Name)) })
	return list
}

func member(value any) any {
	switch v := value.(type) {
	case string, bool:
		return v
	case json.Number:
		if n, err := strconv.ParseInt(v.String(), 10, 64); err == nil {
			return n
		}
		if n, err := strconv.ParseUint(v.String(), 10, 64); err == nil {
			return n
		}
	case []any:
		texts := make([]string, 0, len(v))
		for _, e := range v {
			if s, ok := e.(string); ok {
				texts = append(texts, s)
			}
		}
		if len(texts) == len(v) {
			return texts
		}
	}
	return nil
}

const (
	retryAfter = "retry_after"
	// defaultRetry is the Retry-After value in seconds for faults without one.
	defaultRetry = 1
)

// RetryAfter returns how many seconds a caller should wait before a retry, and whether the
// fault specifies it.
func RetryAfter(f *fault.Fault) (seconds int64, ok bool) {
	for _, m := range f.Members {
		if m.Name != retryAfter {
			continue
		}
		switch n := m.Value.(type) {
		case int64:
			return n, n >= 0
		case uint64:
			return int64(min(n, 1<<31)), true
		}
	}
	return 0, false
}

// WriteProblem responds with the problem document of a fault and the headers for its status.
func WriteProblem(w http.ResponseWriter, f *fault.Fault, requestID string) error {
	body, err := Problem(f, requestID)
	if err != nil {
		body, err = Problem(fault.InternalOf(err), requestID)
	}
	if err != nil {
		return err
	}
	h := w.Header()
	h.Set("Content-Type", ProblemType)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	status := f.Status()
	switch status {
	case http.StatusUnauthorized:
		challenge(h, f)
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		seconds, ok := RetryAfter(f)
		if !ok {
			seconds = defaultRetry
		}
		h.Set("Retry-After", strconv.FormatInt(seconds, 10))
	case http.StatusUnsupportedMediaType:
		h.Set("Accept-Post", JSONType)
	}
	w.WriteHeader(status)
	_, err = w.Write(body)
	return err
}

// ResourceMetadata is the member of a fault with status 401 that contains the URL at which a client finds out
// how to log in (RFC 9728, section 5.1).
const ResourceMetadata = "resource_metadata"

// challenge sets WWW-Authenticate (RFC 6750, section 3): without an error if the request had
// no token.
func challenge(h http.Header, f *fault.Fault) {
	value := `Bearer realm="weir"`
	switch f.Code {
	case fault.Unauthenticated:
	case fault.StepUpRequired: // RFC 9470
		value += `, error="insufficient_user_authentication", max_age=1800`
	default:
		value += `, error="invalid_token"`
	}
	metadata := ""
	for _, m := range f.Members {
		if url, ok := m.Value.(string); ok && m.Name == ResourceMetadata {
			metadata = ", " + ResourceMetadata + "=" + strconv.Quote(url)
		}
	}
	h.Set("WWW-Authenticate", value+metadata)
}
