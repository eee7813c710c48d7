package mcp_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
	"github.com/weir-store/weir/transport/mcp"
	"github.com/weir-store/weir/transport/wire"
)

const listTools = `{"jsonrpc":"2.0","id":1,"method":"tools/list"}`

func TestRevisions(t *testing.T) {
	t.Parallel()
	n := start(t)
	found := n.result(n.send(n.Root, "server/discover", "", ""))
	testkit.EqualText(t, marshal(t, found["capabilities"]), `{"resources":{},"tools":{}}`)
	for _, revision := range sdk.SupportedProtocolVersions()[1:] {
		w := n.post(n.Root, `{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"`+revision+`","capabilities":{},"clientInfo":{"name":"t","version":"1"}}}`)
		if got := n.result(w)["protocolVersion"]; got != revision || w.Header().Get("Mcp-Session-Id") != "" {
			t.Errorf("initialize with %s: %v, %v", revision, got, w.Header())
		}
		if w := n.post(n.Root, `{"jsonrpc":"2.0","method":"notifications/initialized"}`, "Mcp-Protocol-Version", revision); w.Code != http.StatusAccepted {
			t.Errorf("notification of %s: %d %s", revision, w.Code, w.Body)
		}
		if tools := mcpList(n.result(n.post(n.Root, listTools, "Mcp-Protocol-Version", revision))["tools"]); len(tools) != len(strings.Fields(allTools)) {
			t.Errorf("%s has %d tools", revision, len(tools))
		}
	}
	for _, method := range []string{"server/discover", "tools/list", "resources/list"} {
		testkit.EqualText(t, n.result(n.send(n.Root, method, "", ""))["cacheScope"], "private")
	}
}

func TestCredentials(t *testing.T) {
	t.Parallel()
	n := start(t, func(c *transport.Config) {
		c.APIURL, c.Origins.Allowed = "https://weir.example/", []string{"https://app.example"}
	})
	key := func(more object) object {
		more["id"], more["name"] = "root", "test"
		return testkit.Call(t, n.Admin(), op.Call{Op: "key.create"}, more)
	}
	revoked, expired := key(object{}), key(object{"expires_at": n.Clock.Now().Add(time.Hour)})
	testkit.Call(t, n.Admin(), op.Call{Op: "key.revoke"}, object{"id": revoked["key"].(object)["id"]})
	n.Clock.Advance(2 * time.Hour)
	const metadata = `resource_metadata="https://weir.example/.well-known/oauth-protected-resource/mcp"`
	const missing, invalid = `Bearer realm="weir", ` + metadata, `Bearer realm="weir", error="invalid_token", ` + metadata
	for name, c := range map[string]struct {
		token     string
		headers   []string
		status    int
		challenge string
	}{
		"no token":       {"", nil, 401, missing},
		"cookie":         {"", []string{"Cookie", wire.CookieAccess + "=" + n.Root}, 401, missing},
		"unknown":        {"weir_wrong", nil, 401, invalid},
		"revoked":        {revoked["token"].(string), nil, 401, invalid},
		"expired":        {expired["token"].(string), nil, 401, invalid},
		"other origin":   {n.Root, []string{"Origin", "https://other.example"}, 403, ""},
		"own origin":     {n.Root, []string{"Origin", "http://example.com"}, 403, ""},
		"allowed origin": {n.Root, []string{"Origin", "https://app.example"}, 200, ""},
	} {
		for _, body := range []string{listTools, `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"list_objects"}}`} {
			if w := n.post(c.token, body, c.headers...); w.Code != c.status || w.Header().Get("WWW-Authenticate") != c.challenge {
				t.Errorf("%s: %d %v %.200s", name, w.Code, w.Header(), w.Body)
			}
		}
	}
	testkit.EqualText(t, start(t).post("", listTools).Header().Get("WWW-Authenticate"), `Bearer realm="weir"`)
}

// lagging is the gateway of a node that has not yet applied a revocation.
type lagging struct {
	mcp.Inspector
	valid string
}

func (l *lagging) Identify(ctx context.Context, call *op.Call) (op.Caller, error) {
	if call.Stale {
		call.Token = l.valid
	}
	return l.Inspector.Identify(ctx, call)
}

func TestRevocationOnLaggingNode(t *testing.T) {
	t.Parallel()
	late := &lagging{}
	n := start(t, func(c *transport.Config) { late.Inspector, c.Inspector = c.Inspector, late })
	late.valid = n.Root
	for _, tool := range []string{"health_check", "find_operations", "list_objects", "get_object"} {
		if w := n.send("weir_revoked", "tools/call", tool, `"name":"`+tool+`",`); w.Code != http.StatusUnauthorized {
			t.Errorf("%s: %d %s", tool, w.Code, w.Body)
		}
	}
}

// Messages that run no operation count for rate limits too.
func TestRateLimits(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice := n.Token("alice")
	testkit.Call(t, n.Admin(), op.Call{Op: "limit.set"}, object{"name": "slow", "limit": 2, "window_seconds": 3600, "principal_id": "alice"})
	n.call(alice, "health_check", `{}`)
	n.call(alice, "list_objects", `{}`)
	if out := n.refused(alice, "list_objects", `{}`, "rate-limited", ""); out["retry_after"] == nil {
		t.Errorf("%v", out)
	}
	if w := n.post(alice, listTools); w.Code != http.StatusTooManyRequests || w.Header().Get("Ratelimit") == "" {
		t.Errorf("%d %v", w.Code, w.Header())
	}
}

func TestRateLimitOfAgentAndOfItsUser(t *testing.T) {
	t.Parallel()
	n := start(t)
	for user, subject := range map[urn.ID]string{"alice": "id", "bob": "user_id"} {
		made := testkit.Call(t, n.User(user), op.Call{Op: "agent.create"}, object{"name": "assistant"})
		testkit.Call(t, n.Admin(), op.Call{Op: "limit.set"}, object{"name": user, "principal_id": made[subject], "limit": 1, "window_seconds": 3600})
		n.call(made["token"].(string), "list_objects", object{})
		n.refused(made["token"].(string), "list_objects", object{}, "rate-limited", "")
	}
}

func TestHostActsForUser(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.Token("alice")
	made := n.call(n.Host("app"), "create_object", `{"type":"note","data":{}}`, "X-Act-As", "alice")
	testkit.EqualText(t, made["owner_id"], "alice")
}

func TestInvalidMessages(t *testing.T) {
	t.Parallel()
	n := start(t)
	call := func(params string) string {
		return `{"jsonrpc":"2.0","id":7,"method":"tools/call","params":` + params + `}`
	}
	for name, c := range map[string]struct {
		body   string
		status int
		want   string
	}{
		"only an ID":      {`{"id": 7}`, 400, `"id":7,"error":{"code":-32600,"message":"the message is not a JSON-RPC request`},
		"response":        {`{"jsonrpc":"2.0","id":7,"result":{}}`, 400, `-32600`},
		"object as ID":    {`{"jsonrpc":"2.0","id":{},"method":"ping"}`, 400, `"2.0","error":{"code":-32600`},
		"number as ID":    {call(`{"name":"get_object","arguments":{"id": 7}}`), 200, `"detail":"id: must be a string"`},
		"unknown tool":    {call(`{"name":"drop_table"}`), 200, `-32602,"message":"unknown tool \"drop_table\"`},
		"unknown method":  {`{"jsonrpc":"2.0","id":7,"method":"tools/drop"}`, 200, `"id":7,"error":{"code":-32601`},
		"no parameters":   {`{"jsonrpc":"2.0","id":7,"method":"tools/call"}`, 400, `params`},
		"null":            {call(`null`), 200, `params`},
		"2 MiB":           {call(`{"name":"create_object","arguments":{"data":{"a":"` + strings.Repeat("x", 2<<20) + `"}}}`), 413, "at most 1048576 bytes"},
		"invalid JSON":    {`{"jsonrpc":`, 400, `"2.0","error":{"code":-32700,"message":"the message is not valid JSON`},
		"empty":           {``, 400, `-32700`},
		"deep":            {strings.Repeat("[", 1<<19), 400, `-32700`},
		"large batch":     {"[" + strings.Repeat(listTools+",", 20) + listTools + "]", 400, "1 to 20 messages"},
		"resource":        {`{"jsonrpc":"2.0","id":7,"method":"resources/read","params":{"uri":"weir://secrets"}}`, 200, "not found"},
		"byte-order mark": {"\uFEFF" + listTools + "\r\n", 200, `"tools"`},
	} {
		if w := n.post(n.Root, c.body); w.Code != c.status || !strings.Contains(w.Body.String(), c.want) {
			t.Errorf("%s: %d %.400s", name, w.Code, w.Body)
		}
	}
}

// From revision 2025-11-25 on, the ID of an error is a string, a number or absent. Earlier clients follow JSON-RPC, which requires null.
func TestErrorsWithoutAnID(t *testing.T) {
	t.Parallel()
	n := start(t)
	for revision, wantsNull := range map[string]bool{"": false, "2026-07-28": false, "2025-11-25": false, "1.0": false, "2025-06-18": true, "2025-03-26": true} {
		for _, body := range []string{`{"jsonrpc":`, ``, `[]`, `[7]`, `null`, `{"jsonrpc":"2.0","id":null,"method":"ping"}`, `{"jsonrpc":"2.0","method":"tools/list"}`} {
			w := n.post(n.Root, body, "Mcp-Protocol-Version", revision)
			response := parse(t, w.Body.Bytes())
			if id, has := response["id"]; id != nil || has != wantsNull || response["error"] == nil {
				t.Errorf("%s in revision %q: %s", body, revision, w.Body)
			}
		}
	}
}

// Each write in a batch of revision 2025-03-26 can be undone alone.
func TestBatch(t *testing.T) {
	t.Parallel()
	n := start(t)
	const create = `{"jsonrpc":"2.0","id":%d,"method":"tools/call","params":{"name":"create_object","arguments":{"type":"note","data":{}}}}`
	w := n.post(n.Root, "["+fmt.Sprintf(create, 1)+","+fmt.Sprintf(create, 2)+"]")
	first, _ := n.content(mcpList(parse(t, []byte(`{"all":`+w.Body.String()+`}`))["all"])[0]["result"].(object))
	n.call(n.Root, "undo", object{"request_id": first["request_id"]})
	testkit.EqualText(t, len(mcpList(n.call(n.Root, "list_objects", `{}`)["items"])), 1)
}

type runner func(ctx context.Context, call *op.Call) (*op.Reply, error)

func (r runner) Run(ctx context.Context, call *op.Call) (*op.Reply, error) { return r(ctx, call) }

func TestFailuresOfNode(t *testing.T) {
	t.Parallel()
	n := start(t, func(c *transport.Config) {
		c.Ready = func() error { return fault.New(fault.NoLeader, "no leader") }
		c.Runner = runner(func(_ context.Context, call *op.Call) (*op.Reply, error) {
			if call.Op == "object.get" {
				panic("secret detail")
			}
			return nil, context.DeadlineExceeded
		})
	})
	if body := n.send(n.Root, "tools/call", "get_object", `"name":"get_object",`).Body.String(); !strings.Contains(body, "-32603") || strings.Contains(body, "secret") {
		t.Errorf("after a panic: %s", body)
	}
	testkit.EqualText(t, n.refused(n.Root, "create_object", `{}`, "outcome-unknown", "")["retryable"], true)
	n.refused(n.Root, "list_objects", `{}`, "handler-timeout", "")
	testkit.EqualText(t, marshal(t, n.call(n.Root, "health_check", `{}`)), `{"reasons":["no-leader"],"status":"unavailable","version":"test"}`)
	n.refused(n.Root, "health_check", `{"a":1}`, "validation-failed", "a")
	n.send(n.Root, "tools/call", "invented", `"name":"invented",`)
	metrics := httptest.NewRecorder()
	n.handler.ServeHTTP(metrics, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
	for _, want := range []string{
		`{outcome="failed",tool="create_object"} 1`, `{outcome="ok",tool="health_check"} 1`, `{outcome="rejected",tool="health_check"} 1`, `{outcome="rejected",tool="unknown"} 1`,
	} {
		if !strings.Contains(metrics.Body.String(), "mcp_tool_calls_total"+want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
}

func FuzzMessage(f *testing.F) {
	for _, seed := range []string{
		listTools, `[{"jsonrpc":"2.0","id":"a","method":"ping"}]`, `{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":1}}`,
		`{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-06-18"}}`,
		`{"jsonrpc":"2.0","id":1,"method":"resources/read","params":{"uri":"weir://health"}}`,
		`{"jsonrpc":"2.0","id":1,"method":"subscriptions/listen","params":{"notifications":{"toolsListChanged":true}}}`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, body string) {
		n := start(t)
		if w := n.post(n.Root, body); w.Code >= 500 || strings.Contains(w.Body.String(), "internal error occurred") {
			t.Errorf("%d %s", w.Code, w.Body)
		}
	})
}
