package mcp_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
)

type object = map[string]any

// node is a store with its HTTP handler.
type node struct {
	*testkit.Solo
	tb      testing.TB
	handler http.Handler
}

func start(tb testing.TB, changes ...func(*transport.Config)) *node {
	tb.Helper()
	solo := testkit.New(tb)
	c := transport.Config{Sets: core.Sets(), Runner: solo.Gateway, Inspector: gateway.NewInspector(solo.Gateway), Version: "test", Logger: slog.New(slog.DiscardHandler), Timeout: time.Hour}
	for _, change := range changes {
		change(&c)
	}
	server, err := transport.NewServer(c)
	if err != nil {
		tb.Fatal(err)
	}
	return &node{solo, tb, server.Handler}
}

// key returns a new key of a principal with permission scopes.
func (n *node) key(principal string, scopes ...string) string {
	n.tb.Helper()
	return testkit.Call(n.tb, n.Admin(), op.Call{Op: "key.create"}, object{"id": principal, "name": "test", "scopes": scopes})["token"].(string)
}

// post sends a body to /mcp; headers are pairs of name and value.
func (n *node) post(token, body string, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequestWithContext(n.tb.Context(), http.MethodPost, "/mcp", strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	n.handler.ServeHTTP(w, r)
	return w
}

// send sends a request of revision 2026-07-28. params are the members of its parameters, each with a trailing comma.
func (n *node) send(token, method, name, params string, headers ...string) *httptest.ResponseRecorder {
	const meta = `"_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28","io.modelcontextprotocol/clientCapabilities":{}}`
	headers = append(headers, "Mcp-Protocol-Version", "2026-07-28", "Mcp-Method", method, "Mcp-Name", name)
	return n.post(token, fmt.Sprintf(`{"jsonrpc":"2.0","id":1,"method":%q,"params":{%s%s}}`, method, params, meta), headers...)
}

// result returns the result of a successful response.
func (n *node) result(w *httptest.ResponseRecorder) object {
	n.tb.Helper()
	result, ok := parse(n.tb, w.Body.Bytes())["result"].(object)
	if w.Code != http.StatusOK || !ok || w.Header().Get("Content-Type") != "application/json" {
		n.tb.Fatalf("status %d: %.500s", w.Code, w.Body)
	}
	return result
}

// try calls a tool, and checks the form of its result. The arguments are JSON or a value to encode.
func (n *node) try(token, tool string, arguments any, headers ...string) (out object, isError bool) {
	n.tb.Helper()
	text, encoded := arguments.(string)
	if !encoded {
		text = marshal(n.tb, arguments)
	}
	return n.content(n.result(n.send(token, "tools/call", tool, fmt.Sprintf(`"name":%q,"arguments":%s,`, tool, text), headers...)))
}

func (n *node) content(result object) (out object, isError bool) {
	n.tb.Helper()
	text := mcpList(result["content"])[0]["text"].(string)
	out, isError = parse(n.tb, []byte(text)), result["isError"] == true
	if len(text) > 16_000 || marshal(n.tb, out) != marshal(n.tb, result["structuredContent"]) {
		n.tb.Fatalf("the text has %d bytes or differs from the structured content: %.500s", len(text), text)
	}
	if isError && (out["code"] == nil || out["detail"] == "" || out["fix"] == "") {
		n.tb.Fatalf("the fault lacks its code, detail or fix: %s", text)
	}
	return out, isError
}

// call is try for a call that must succeed.
func (n *node) call(token, tool string, arguments any, headers ...string) object {
	n.tb.Helper()
	out, isError := n.try(token, tool, arguments, headers...)
	if isError {
		n.tb.Fatalf("%s: %v", tool, out)
	}
	return out
}

// refused is try for a call that must fail with a code and a field.
func (n *node) refused(token, tool string, arguments any, code, field string) object {
	n.tb.Helper()
	out, isError := n.try(token, tool, arguments)
	if got, _ := out["field"].(string); !isError || out["code"] != code || got != field {
		n.tb.Errorf("%s %.200v: got %.300v, want %s at %q", tool, arguments, out, code, field)
	}
	return out
}

func (n *node) note(token string, data any) object {
	n.tb.Helper()
	return n.call(token, "create_object", object{"type": "note", "data": data})
}

// names returns the names in tools/list or resources/list.
func (n *node) names(token, kind string) string {
	n.tb.Helper()
	var names []string
	for _, item := range mcpList(n.result(n.send(token, kind+"/list", "", ""))[kind]) {
		names = append(names, item["name"].(string))
	}
	return strings.Join(names, " ")
}

func parse(tb testing.TB, text []byte) (v object) {
	tb.Helper()
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&v); err != nil {
		tb.Fatalf("%v: %.500s", err, text)
	}
	return v
}

func marshal(tb testing.TB, v any) string {
	tb.Helper()
	b, err := op.Marshal(v)
	if err != nil {
		tb.Fatal(err)
	}
	return string(b)
}

func mcpList(v any) (items []object) {
	all, _ := v.([]any)
	for _, item := range all {
		items = append(items, item.(object))
	}
	return items
}
