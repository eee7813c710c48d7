package client

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/fault"
)

// bearer returns a token without the white space that files and shells add. It rejects text that
// cannot be sent in a header.
func bearer(token string) (string, *fault.Fault) {
	token = strings.TrimSpace(token)
	if strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", fault.New(fault.Unauthenticated, "the token is malformed: it contains white space or invalid characters; copy the whole token again")
	}
	return token, nil
}

// checkHeaders rejects header values that HTTP cannot transmit. The error contains only the name of the
// header, because the value may be a secret.
func checkHeaders(h http.Header) *fault.Fault {
	for name, values := range h {
		if strings.ContainsFunc(values[0], unicode.IsControl) {
			return fault.New(fault.MalformedRequest, "%s contains a line end or another control character", name).
				At(fault.Item{Header: name, Code: string(fault.MalformedRequest), Detail: "contains a line end or another control character"})
		}
	}
	return nil
}

// String describes the client without its token.
func (c Client) String() string { return "client of " + strings.Join(c.servers, ", ") }

// Format keeps the token out of all fmt verbs, and so out of logs.
func (c Client) Format(s fmt.State, _ rune) { _, _ = io.WriteString(s, c.String()) } // fmt ignores the error
