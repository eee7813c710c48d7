// Package protocol is the transport between connected clusters: JSON requests over TLS 1.3 with pinned
// keys on both sides. docs/reference/federation.md specifies it, and core/connector/wire has the messages.
package protocol

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/weir-store/weir/core/connector/wire"
)

// Constants of the protocol.
const (
	// MaxBody is the maximum size of a request and of an answer in bytes.
	MaxBody = 1 << 20
	// Timeout limits a call.
	Timeout = 10 * time.Second
)

const pathPrefix = "/federation/v1/"

// envelope contains the members that each request has.
type envelope struct {
	Protocol uint64 `json:"protocol"`
	Link     string `json:"link"`
}

// encode returns v as JSON without HTML escaping, which would multiply the size of content by up to six.
func encode(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return nil, fmt.Errorf("protocol: %w", err)
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

// encodeRequest returns the JSON object in with the members of the envelope.
func encodeRequest(link string, in any) ([]byte, error) {
	body, err := encode(in)
	if err != nil {
		return nil, err
	}
	if body[0] != '{' {
		return nil, errors.New("protocol: a request must be a JSON object")
	}
	head, err := encode(envelope{Protocol: wire.Protocol, Link: link})
	if err != nil || len(body) == len("{}") {
		return head, err
	}
	head[len(head)-1] = ','
	return append(head, body[1:]...), nil
}

// printable returns the first n characters of a partner's text, without those that control a terminal.
func printable(text string, n int) string {
	var b strings.Builder
	for _, r := range text {
		n--
		if n < 0 {
			break
		}
		if unicode.IsPrint(r) {
			b.WriteRune(r)
		} else if unicode.IsSpace(r) {
			b.WriteByte(' ')
		}
	}
	return b.String()
}
