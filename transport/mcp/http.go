package mcp

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// maxBatch limits the messages of a batch, which revision 2025-03-26 allows. They run concurrently.
const maxBatch = 20

// Answer implements rest.MCP. Invalid credentials are an error of the HTTP request, so that clients renew their token.
func (s *Server) Answer(r *http.Request, call *op.Call, read func() ([]byte, *fault.Fault)) (int, http.Header, []byte, error) {
	current := &request{server: s, ctx: r.Context(), base: *call, last: call}
	if err := current.identify(false); err != nil {
		return 0, nil, nil, err
	}
	body, f := read()
	if f != nil {
		return 0, nil, nil, f
	}
	response := &recorder{header: http.Header{}, status: http.StatusOK, revision: r.Header.Get(wire.HeaderMCPVersion)}
	body = bytes.TrimPrefix(body, []byte("\uFEFF"))
	if messages, invalid := Parse(body); invalid != nil {
		response.fail(http.StatusBadRequest, messages[0].ID, invalid)
	} else {
		current.batch = len(messages) > 1
		// Without the deadline, the SDK waits for the result that reports a timeout.
		inner := r.Clone(context.WithValue(middleware.ExchangeOf(r.Context()).Client, requestKey{}, current))
		inner.Body = io.NopCloser(bytes.NewReader(body))
		inner.Header.Set("Accept", wire.MCPAccept)
		s.serve(response, inner, current)
		response.convertText(messages[0].ID)
	}
	if err := current.finish(); err != nil {
		return 0, nil, nil, err
	}
	return response.status, response.header, response.body.Bytes(), nil
}

// serve passes a request to the SDK. The handler of a single message gets the lease until the request ends.
func (s *Server) serve(w http.ResponseWriter, r *http.Request, current *request) {
	if !current.batch {
		current.lease = memory.Of(&current.base)

		defer func() {
			current.handling.Lock()
			defer current.handling.Unlock()

			current.lease = nil
		}()
	}

	s.handler.ServeHTTP(w, r)
}

func onlyServer(s *sdk.Server) func(*http.Request) *sdk.Server {
	return func(*http.Request) *sdk.Server { return s }
}

// Message is a JSON-RPC request, or a notification if it has no ID.
type Message struct {
	Version string          `json:"jsonrpc"`
	ID      json.RawMessage `json:"id,omitempty"`
	Method  string          `json:"method"`
	Params  json.RawMessage `json:"params,omitempty"`
}

// Parse returns the messages in a text. It also returns one with an error, for its ID.
func Parse(text []byte) ([]Message, *jsonrpc.Error) {
	messages := make([]Message, 1)
	invalid := func(code int64, format string, args ...any) ([]Message, *jsonrpc.Error) {
		if len(messages) != 1 || !isID(messages[0].ID) {
			messages = make([]Message, 1)
		}
		return messages, &jsonrpc.Error{Code: code, Message: fmt.Sprintf(format, args...)}
	}
	var into any = &messages[0]
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte("[")) {
		into = &messages
	}
	err := json.Unmarshal(text, into)
	if err != nil && !json.Valid(text) {
		return invalid(jsonrpc.CodeParseError, "the message is not valid JSON: %v", err)
	}
	if len(messages) == 0 || len(messages) > maxBatch {
		return invalid(jsonrpc.CodeInvalidRequest, "a batch must have 1 to %d messages", maxBatch)
	}
	for _, m := range messages {
		if err != nil || m.Version != "2.0" || m.Method == "" || m.ID != nil && !isID(m.ID) {
			return invalid(jsonrpc.CodeInvalidRequest, `the message is not a JSON-RPC request; it needs "jsonrpc":"2.0", a method, and a string or number as id`)
		}
	}
	return messages, nil
}

func isID(id json.RawMessage) bool {
	return len(id) > 0 && strings.ContainsRune(`"-0123456789`, rune(id[0]))
}

// Response is a JSON-RPC response. Its ID is nil if the request has no valid ID.
type Response struct {
	Version string          `json:"jsonrpc"`
	ID      json.RawMessage `json:"id,omitempty"`
	Result  any             `json:"result,omitempty"`
	Error   *jsonrpc.Error  `json:"error,omitempty"`
}

// sinceOmittedID is the first revision in which an error omits an unknown ID.
const sinceOmittedID = "2025-11-25"

// In returns the response for a client of a revision, which may be empty. Clients of revisions before sinceOmittedID
// follow JSON-RPC, which requires null for an unknown ID.
func (r Response) In(revision string) Response {
	if r.ID == nil && revision < sinceOmittedID && slices.Contains(sdk.SupportedProtocolVersions(), revision) {
		r.ID = json.RawMessage("null")
	}
	return r
}

// recorder keeps the response of the SDK until the credentials are confirmed.
type recorder struct {
	header http.Header
	status int
	body   bytes.Buffer
	// revision is the revision that the request names; empty for none.
	revision string
}

// Header implements http.ResponseWriter.
func (r *recorder) Header() http.Header { return r.header }

// WriteHeader implements http.ResponseWriter.
func (r *recorder) WriteHeader(status int) { r.status = status }

// Write implements http.ResponseWriter.
func (r *recorder) Write(b []byte) (int, error) { return r.body.Write(b) }

func (r *recorder) fail(status int, id json.RawMessage, e *jsonrpc.Error) {
	r.status = status
	r.header.Set("Content-Type", wire.JSONType)
	r.body.Reset()
	r.body.Write(encode(Response{Version: "2.0", ID: id, Error: e}.In(r.revision)))
}

// convertText converts the errors that the SDK writes as plain text to JSON-RPC errors. The SDK reports an unknown
// method in this way before revision 2026-07-28, whose clients expect the status 200.
func (r *recorder) convertText(id json.RawMessage) {
	if !strings.HasPrefix(r.header.Get("Content-Type"), "text/plain") {
		return
	}
	status, e := r.status, &jsonrpc.Error{Code: jsonrpc.CodeInvalidRequest, Message: fmt.Sprintf("%.300s", bytes.TrimSpace(r.body.Bytes()))}
	if id != nil && strings.HasPrefix(e.Message, "JSON RPC not handled") {
		status, e.Code = http.StatusOK, jsonrpc.CodeMethodNotFound
	}
	r.fail(status, id, e)
}
