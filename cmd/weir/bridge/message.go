package bridge

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/mcp"
	"github.com/weir-store/weir/transport/wire"
)

const (
	// revision is the revision of calls without initialize and without a revision of their own.
	revision         = "2026-07-28"
	metaVersion      = "io.modelcontextprotocol/protocolVersion"
	metaCapabilities = "io.modelcontextprotocol/clientCapabilities"

	methodInitialize = "initialize"
	methodCallTool   = "tools/call"
)

// object is a JSON object whose members stay encoded, so that numbers keep their digits.
type object map[string]json.RawMessage

// objectOf returns the members of an object, which may be absent; nil for any other value. The server reports these.
func objectOf(text json.RawMessage) (o object) {
	if text != nil && json.Unmarshal(text, &o) != nil {
		return nil
	}
	if o == nil {
		return object{}
	}
	return o
}

// text returns a member that is a string; empty for any other.
func (o object) text(name string) (s string) {
	if json.Unmarshal(o[name], &s) != nil {
		return ""
	}
	return s
}

// message is a message of the client.
type message struct {
	mcp.Message
	params object
	// writes marks the call of a tool that writes. key is the idempotency key that the bridge has added.
	writes bool
	key    string
}

func newMessage(m mcp.Message) *message {
	params := objectOf(m.Params)
	return &message{Message: m, params: params, writes: m.Method == methodCallTool && mcp.Writes(params.text("name"))}
}

// encode returns the headers and the body of the request. negotiated is the result of an earlier initialize.
func (m *message) encode(negotiated string) (header http.Header, body []byte, err error) {
	header = http.Header{}
	set := func(name string, value object) {
		if err == nil {
			m.params[name], err = op.Marshal(value)
		}
	}
	if m.params == nil {
		body, err = op.Marshal(m.Message)
		return header, body, err
	}
	if arguments := objectOf(mcp.Arguments(m.params["arguments"])); m.writes && arguments != nil && isAbsent(arguments[mcp.KeyArgument]) {
		m.key = wire.NewRequestID()
		arguments[mcp.KeyArgument] = json.RawMessage(strconv.Quote(m.key))
		set("arguments", arguments)
	}
	meta := objectOf(m.params["_meta"])
	version := cmp.Or(meta.text(metaVersion), negotiated)
	if version == "" && meta != nil && m.Method != methodInitialize && m.Method != "ping" { // the revision has neither
		version, meta[metaVersion] = revision, json.RawMessage(strconv.Quote(revision))
		if meta[metaCapabilities] == nil {
			meta[metaCapabilities] = json.RawMessage("{}")
		}
		set("_meta", meta)
	}
	if version != "" && m.Method != methodInitialize {
		header.Set(wire.HeaderMCPVersion, headerValue(version))
		header.Set(wire.HeaderMCPMethod, headerValue(m.Method))
		if m.params["name"] != nil || m.params["uri"] != nil {
			header.Set(wire.HeaderMCPName, headerValue(cmp.Or(m.params.text("name"), m.params.text("uri"))))
		}
	}
	if err == nil {
		m.Params, err = op.Marshal(m.params)
	}
	if err == nil {
		body, err = op.Marshal(m.Message)
	}
	return header, body, err
}

// isAbsent reports whether the server reads the value of an optional argument as absent.
func isAbsent(value json.RawMessage) bool {
	return value == nil || string(value) == "null" || string(value) == `""`
}

// headerValue encodes a text in Base64, as the protocol prescribes, unless it consists of visible ASCII characters.
func headerValue(text string) string {
	if !strings.HasPrefix(text, "=?") && !strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return text
	}
	return "=?base64?" + base64.StdEncoding.EncodeToString([]byte(text)) + "?="
}

// negotiated returns the revision in the response to initialize.
func negotiated(response []byte) string {
	return objectOf(objectOf(response)["result"]).text("protocolVersion")
}
