//go:build e2e

package acceptance_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	mark3client "github.com/mark3labs/mcp-go/client"
	mark3transport "github.com/mark3labs/mcp-go/client/transport"
	mark3 "github.com/mark3labs/mcp-go/mcp"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/tests/bench/sample"
	"github.com/weir-store/weir/tests/loopback"
)

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// roundRobin returns the URL of a proxy that sends each request to the next node, and to another one if the connection fails.
func roundRobin(t *testing.T) string {
	t.Helper()
	var next atomic.Int64
	nodes, direct := cluster.Nodes(), loopback.Transport(nil)
	proxy := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: func(*httputil.ProxyRequest) {},
		Transport: roundTripper(func(r *http.Request) (response *http.Response, err error) {
			body, err := io.ReadAll(r.Body)
			if err != nil {
				return nil, err
			}
			first := int(next.Add(1))
			for i := range nodes {
				attempt := r.Clone(r.Context())
				if attempt.URL, err = url.Parse(nodes[(first+i)%len(nodes)] + r.URL.Path); err != nil {
					break
				}
				attempt.Body = io.NopCloser(strings.NewReader(string(body)))
				if response, err = direct.RoundTrip(attempt); err == nil {
					break
				}
			}
			return response, err
		}),
	})
	t.Cleanup(proxy.Close)
	return proxy.URL + "/mcp"
}

// toolCaller returns the text of a result. An error is a protocol error.
type toolCaller func(ctx context.Context, tool, arguments string) (text string, isError bool, err error)

func officialSession(tb testing.TB, endpoint, token string) *sdk.ClientSession {
	tb.Helper()
	direct := loopback.Transport(nil)
	authorized := loopback.NewClient(roundTripper(func(r *http.Request) (*http.Response, error) {
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+token)
		return direct.RoundTrip(r)
	}))
	session, err := sdk.NewClient(&sdk.Implementation{Name: "test"}, nil).Connect(tb.Context(), &sdk.StreamableClientTransport{Endpoint: endpoint, HTTPClient: authorized}, nil)
	if err != nil || session.InitializeResult().ProtocolVersion != "2026-07-28" {
		tb.Fatalf("connect: %v", err)
	}
	tb.Cleanup(func() { _ = session.Close() }) // the server has no session to end
	return session
}

func officialClient(tb testing.TB, endpoint, token string) toolCaller {
	tb.Helper()
	session := officialSession(tb, endpoint, token)
	return func(ctx context.Context, tool, arguments string) (string, bool, error) {
		result, err := session.CallTool(ctx, &sdk.CallToolParams{Name: tool, Arguments: json.RawMessage(arguments)})
		if err != nil {
			return "", false, err
		}
		return result.Content[0].(*sdk.TextContent).Text, result.IsError, nil
	}
}

func mark3Client(t *testing.T, endpoint, token string) toolCaller {
	t.Helper()
	c, err := mark3client.NewStreamableHttpClient(endpoint,
		mark3transport.WithHTTPBasicClient(loopback.NewClient(loopback.Transport(nil))), mark3transport.WithHTTPHeaders(map[string]string{"Authorization": "Bearer " + token}))
	if err == nil {
		err = c.Start(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() }) // the server has no session to end
	hello, err := c.Initialize(t.Context(), mark3.InitializeRequest{Params: mark3.InitializeParams{ProtocolVersion: "2025-06-18", ClientInfo: mark3.Implementation{Name: "test"}}})
	if err != nil || hello.ProtocolVersion != "2025-06-18" {
		t.Fatalf("initialize: %v, %+v", err, hello)
	}
	if listed, err := c.ListTools(t.Context(), mark3.ListToolsRequest{}); err != nil || len(listed.Tools) != 15 {
		t.Fatalf("tools/list: %v, %+v", err, listed)
	}
	return func(ctx context.Context, tool, arguments string) (string, bool, error) {
		result, err := c.CallTool(ctx, mark3.CallToolRequest{Params: mark3.CallToolParams{Name: tool, Arguments: json.RawMessage(arguments)}})
		if err != nil {
			return "", false, err
		}
		return result.Content[0].(mark3.TextContent).Text, result.IsError, nil
	}
}

// stored is an object in the result of a tool.
type stored struct {
	ID        string
	RequestID string `json:"request_id"`
	Data      json.RawMessage
}

// persist repeats a call while its fault is retryable, as a model would.
func (call toolCaller) persist(ctx context.Context, tool, arguments string) (out stored, err error) {
	for range 1000 {
		text, isError, err := call(ctx, tool, arguments)
		switch {
		case err != nil:
			return out, fmt.Errorf("protocol error: %w", err)
		case !isError:
			err = json.Unmarshal([]byte(text), &out)
			return out, err
		case !strings.Contains(text, `"retryable":true`):
			return out, fmt.Errorf("%s: %s", tool, text)
		}
		sleep.For(ctx, 50*time.Millisecond)
	}
	return out, fmt.Errorf("%s did not succeed", tool)
}

// round creates an object, repeats that call, and reads the object twice.
func (call toolCaller) round(ctx context.Context, n int64) error {
	data := fmt.Sprintf(`{"big":9007199254740993,"n":%d}`, n)
	create := fmt.Sprintf(`{"type":"note","data":%s,"idempotency_key":%q}`, data, random())
	made, err := call.persist(ctx, "create_object", create)
	if err != nil {
		return err
	}
	get := `{"id":"` + made.ID + `"}`
	for _, c := range [][2]string{{"create_object", create}, {"get_object", get}, {"read_operation", `{"operation":"object.get","input":` + get + `}`}} {
		got, err := call.persist(ctx, c[0], c[1])
		if err != nil {
			return err
		}
		if got.ID != made.ID || string(got.Data) != data || c[1] == create && got.RequestID != made.RequestID {
			return fmt.Errorf("%s returns %s, want %s", c[0], got, made)
		}
	}
	return nil
}

// Two client libraries on different revisions make 1,000 calls, during which the leader is killed.
func TestMCPClientsSurviveLeaderKill(t *testing.T) {
	if ranInChild(t) {
		return
	}
	const rounds = 250
	alice, endpoint := newcomer(t, "alice"), roundRobin(t)
	victim := awaitLeader(t)
	var started atomic.Int64
	var workers sync.WaitGroup
	for _, call := range slices.Repeat([]toolCaller{officialClient(t, endpoint, alice.token), mark3Client(t, endpoint, alice.token)}, 4) {
		workers.Go(func() {
			for n := started.Add(1); n <= rounds && !t.Failed(); n = started.Add(1) {
				if n == rounds/3 {
					if err := cluster.Kill(victim); err != nil {
						t.Error(err)
					}
				}
				if err := call.round(t.Context(), n); err != nil {
					t.Error(err)
				}
			}
		})
	}
	workers.Wait()
	if err := cluster.Start(victim); err != nil {
		t.Fatal(err)
	}
	if err := cluster.Ready(t.Context(), victim); err != nil {
		t.Fatal(err)
	}
	if got := alice.must(t, "GET", "/v1/objects/count?type=note", nil); num(got["count"]) != rounds {
		t.Errorf("%v objects exist, want %d", got["count"], rounds)
	}
}

// BenchmarkMCP alternates between a tool, which the official client calls, and its route on one node. It reports the medians.
func BenchmarkMCP(b *testing.B) {
	direct := loopback.NewClient(loopback.Transport(nil))
	route := func(b *testing.B, token, method, path, body string) []byte {
		b.Helper()
		r, err := http.NewRequestWithContext(b.Context(), method, cluster.Nodes()[0]+path, strings.NewReader(body))
		if err != nil {
			b.Fatal(err)
		}
		r.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
		response, err := direct.Do(r)
		if err != nil {
			b.Fatal(err)
		}
		out, err := io.ReadAll(response.Body)
		if err := errors.Join(err, response.Body.Close()); err != nil || response.StatusCode/100 != 2 {
			b.Fatalf("%s: %s %s: %v", path, response.Status, out, err)
		}
		return out
	}
	create := func(token, path, body string) (out struct{ ID, Token string }) {
		if err := json.Unmarshal(route(b, token, "POST", path, body), &out); err != nil {
			b.Fatal(err)
		}
		return out
	}
	const note = `{"type":"note","data":{"title":"draft"}}`
	user := create(cluster.Root, "/v1/principals", `{"kind":"user"}`).ID
	token := create(cluster.Root, "/v1/principals/"+user+"/keys", `{"name":"k"}`).Token
	id, call := create(token, "/v1/objects", note).ID, officialClient(b, cluster.Nodes()[0]+"/mcp", token)
	for _, c := range []struct{ tool, arguments, method, path, body string }{
		{"get_object", `{"id":"` + id + `"}`, "GET", "/v1/objects/" + id, ""},
		{"create_object", note, "POST", "/v1/objects", note},
		{"list_objects", `{"limit":20}`, "GET", "/v1/objects?limit=20", ""},
	} {
		b.Run(c.tool, func(b *testing.B) {
			var byTool, byRoute sample.Sample
			for b.Loop() {
				start := time.Now()
				route(b, token, c.method, c.path, c.body)
				between := time.Now()
				if text, isError, err := call(b.Context(), c.tool, c.arguments); err != nil || isError {
					b.Fatal(text, err)
				}
				byTool = append(byTool, sample.Milliseconds(time.Since(between)))
				byRoute = append(byRoute, sample.Milliseconds(between.Sub(start)))
			}
			b.ReportMetric(byTool.Median(), "tool-ms")
			b.ReportMetric(byRoute.Median(), "route-ms")
			b.ReportMetric(byTool.Median()-byRoute.Median(), "added-ms")
		})
	}
}
