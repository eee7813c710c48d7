package webhook

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Limits of the additional headers.
const (
	maxHeaders     = 10
	maxHeaderName  = 64
	maxHeaderValue = 1024
)

// Header is an additional header of the requests.
type Header struct {
	Name  string     `cbor:"1,keyasint" json:"name" doc:"the name, in lower case"`
	SetAt state.Time `cbor:"2,keyasint" json:"set_at" doc:"when its value was set"`
	Value op.Sealed  `cbor:"3,keyasint" json:"-"`
}

// HeadersInput is the part of an input that sets the headers.
type HeadersInput struct {
	Headers map[string]string `json:"headers,omitzero" op:"secret" doc:"up to 10 additional headers, such as authorization; they replace all earlier ones, and their values are never shown"`
	// SealedHeaders is nil if Headers is absent.
	SealedHeaders *map[string]op.Sealed `json:"sealed_headers,omitempty" op:"prepared" doc:"the headers, with encrypted values"`
}

var (
	reservedHeaders  = []string{"host", "connection", "keep-alive", "te", "trailer", "transfer-encoding", "upgrade", "expect"}
	reservedPrefixes = []string{"content-", "webhook-", "weir-", "proxy-"}
)

// seal checks the headers and replaces them by SealedHeaders.
func (in *HeadersInput) seal(env op.Env) error {
	if in.Headers == nil {
		return nil
	}
	if len(in.Headers) > maxHeaders {
		return fault.InvalidAs("/headers", "too-many", "must contain at most 10 headers")
	}
	sealed := map[string]op.Sealed{}
	for _, given := range slices.Sorted(maps.Keys(in.Headers)) {
		name, value := strings.ToLower(given), strings.TrimSpace(in.Headers[given])
		problem := headerProblem(name, value)
		if sealed[name] != "" {
			problem = "must contain " + name + " only once"
		}
		if problem != "" {
			return fault.InvalidAs("/headers", "header-not-allowed", problem)
		}
		var err error
		if sealed[name], err = env.Seal(value); err != nil {
			return err
		}
	}
	in.Headers, in.SealedHeaders = nil, &sealed
	return nil
}

func headerProblem(name, value string) string {
	switch {
	case name == "" || len(name) > maxHeaderName || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.") != "":
		return "must have names of 1 to 64 letters, digits, hyphens, underscores and dots"
	case slices.Contains(reservedHeaders, name), slices.ContainsFunc(reservedPrefixes, func(p string) bool { return strings.HasPrefix(name, p) }):
		return "must not contain " + name + ", which is reserved"
	case len(value) > maxHeaderValue || strings.ContainsFunc(value, unicode.IsControl):
		return "must have values of at most 1024 bytes, without line breaks and other control characters"
	}
	return ""
}

// without returns the headers that are not in others.
func without(headers, others []Header) (rest []Header) {
	for _, h := range headers {
		if !slices.Contains(others, h) {
			rest = append(rest, h)
		}
	}
	return rest
}

// or returns the headers to store: the new headers if the input has any, or else the current ones.
func (in *HeadersInput) or(current []Header, now state.Time) (headers []Header) {
	if in.SealedHeaders == nil {
		return current
	}
	for _, name := range slices.Sorted(maps.Keys(*in.SealedHeaders)) {
		headers = append(headers, Header{Name: name, SetAt: now, Value: (*in.SealedHeaders)[name]})
	}
	return headers
}
