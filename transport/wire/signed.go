package wire

import (
	"net/http"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// The members of op.SignedRequest.
const (
	SignedBody    = "body"
	signedHeaders = "headers"
)

// WithSigned adds the headers and the unchanged body of a request to the input of a signed operation. The values of a
// repeated header are joined by spaces, like the signatures in one header.
func WithSigned(input canon.Value, h http.Header, body []byte) canon.Value {
	headers := canon.Value{Kind: canon.Object}
	for name, values := range h {
		headers.Members = append(headers.Members, canon.Member{
			Name: strings.ToLower(name), Value: canon.Value{Kind: canon.String, Text: strings.Join(values, " ")},
		})
	}
	slices.SortFunc(headers.Members, func(a, b canon.Member) int { return strings.Compare(a.Name, b.Name) })
	return input.With(signedHeaders, headers).With(SignedBody, canon.Value{Kind: canon.String, Text: string(body)})
}

// SetSigned sets the headers that the input of a signed operation contains.
func SetSigned(h http.Header, input op.JSON) error {
	var r op.SignedRequest
	err := op.Unmarshal(input, &r)
	for name, value := range r.Headers {
		h.Set(name, value)
	}
	return err
}

// LogSizeType is the media type in which C2SP tlog-witness reports the size that a witness has
// cosigned last.
const LogSizeType = "text/x.tlog.size"
