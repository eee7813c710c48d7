package bridge_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/weir-store/weir/cmd/weir/bridge"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
)

const createNote = `{"jsonrpc":"2.0","id":%d,"method":"tools/call","params":{"name":"create_object","arguments":{"type":"note","data":{"n":9007199254740993}}}}` + "\n"

// handler returns the HTTP handler of a node of the store, with a runner of its own.
func handler(tb testing.TB, solo *testkit.Solo, runner op.Runner) http.Handler {
	tb.Helper()
	server, err := transport.NewServer(transport.Config{Sets: core.Sets(), Runner: runner, Inspector: gateway.NewInspector(solo.Gateway), Logger: slog.New(slog.DiscardHandler), Timeout: time.Hour})
	if err != nil {
		tb.Fatal(err)
	}
	return server.Handler
}

func serve(tb testing.TB, h http.Handler) string {
	tb.Helper()
	server := httptest.NewServer(h)
	tb.Cleanup(server.Close)
	return server.URL
}

// store starts a store, whose root key the command uses.
func store(tb testing.TB) (solo *testkit.Solo, url string) {
	tb.Helper()
	solo = testkit.New(tb)
	tb.Setenv("XDG_CONFIG_HOME", tb.TempDir())
	tb.Setenv("WEIR_TOKEN", solo.Root)
	return solo, serve(tb, handler(tb, solo, solo.Gateway))
}

func run(ctx context.Context, in io.Reader, out io.Writer, servers ...string) error {
	c := bridge.Command(remote.New(core.Sets(), new(remote.Pool).Dial))
	c.SilenceUsage, c.SilenceErrors = true, true
	c.SetArgs([]string{"--timeout", "10m", "--server", strings.Join(servers, ",")})
	c.SetIn(in)
	c.SetOut(out)
	return c.ExecuteContext(ctx)
}

// pipe returns the lines that the command prints for an input.
func pipe(tb testing.TB, input string, servers ...string) (lines []string, err error) {
	tb.Helper()
	var out bytes.Buffer
	err = run(tb.Context(), strings.NewReader(input), &out, servers...)
	for line := range strings.Lines(out.String()) {
		lines = append(lines, line)
		if !json.Valid([]byte(line)) {
			tb.Fatalf("a line is not JSON: %s", line)
		}
	}
	return lines, err
}

func notes(t *testing.T, solo *testkit.Solo) any {
	t.Helper()
	return testkit.Call(t, solo.Admin(), op.Call{Op: "object.count"}, map[string]any{"type": "note"})["count"]
}

func TestPipedMessages(t *testing.T) {
	_, url := store(t)
	var input strings.Builder
	for id := range 30 {
		fmt.Fprintf(&input, createNote, id)
	}
	input.WriteString(`{"jsonrpc":"2.0","id":"last","method":"tools/call","params":{"name":"read_operation","arguments":{"operation":"object.count"}}}`)
	lines, err := pipe(t, "\uFEFF"+strings.ReplaceAll(input.String(), "\n", "\r\n\r\n"), url)
	if err != nil || len(lines) != 31 {
		t.Fatalf("%v: %v", err, lines)
	}
	if !strings.Contains(lines[0], `"n":9007199254740993`) || !strings.Contains(lines[0], `"resultType":"complete"`) || !strings.Contains(lines[30], `"count":30`) {
		t.Errorf("first %s, last %s", lines[0], lines[30])
	}
}

func TestSingleMessages(t *testing.T) {
	_, url := store(t)
	for _, c := range []struct {
		line, want string
		fails      bool
	}{
		{`{"jsonrpc":"2.0","id":1,"method":"ping"}`, `"result":{}`, false},
		{`{"jsonrpc":"2.0","id":1,"method":"resources/read","params":{"uri":"weir://health"}}`, `\"status\":\"ok\"`, false},
		{`{"jsonrpc":"2.0","id":1,"method":"subscriptions/listen","params":{"notifications":{}}}`, `"id":1,"result"`, false},
		{`{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"größe\n"}}`, `unknown tool`, false},
		{`{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"undo","arguments":7}}`, `must be a JSON object`, false},
		{`{"jsonrpc":"2.0","id":1,"method":"tools/call","params":[]}`, `"id":1,"error"`, false},
		{`{"id": 7}`, `"id":7,"error":{"code":-32600`, false},
		{`{"id":`, `-32700`, false},
		{`[{"jsonrpc":"2.0","id":1,"method":"ping"}]`, `one message in each line`, false},
		{`{"method":"tools/call","params":{"name":"` + strings.Repeat("x", 2<<20) + `"},"jsonrpc":"2.0","id":5}`, `payload-too-large`, true},
	} {
		lines, err := pipe(t, c.line+"\n"+`{"jsonrpc":"2.0","id":"next","method":"tools/list"}`, url)
		if all := strings.Join(lines, ""); (err != nil) != c.fails || !strings.Contains(all, c.want) || !strings.Contains(all, `"id":"next","result"`) {
			t.Errorf("%.100s: %v, %.300v", c.line, err, lines)
		}
	}
	t.Setenv("WEIR_TOKEN", testkit.New(t).Token("stranger"))
	if lines, err := pipe(t, fmt.Sprintf(createNote, 1), url); err == nil || len(lines) != 1 || !strings.Contains(lines[0], "api-key-invalid") || !strings.Contains(lines[0], `"resultType":"complete"`) {
		t.Errorf("with an unknown key: %v, %v", err, lines)
	}
}

func TestErrorsWithoutAnID(t *testing.T) {
	_, url := store(t)
	const initialize = `{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":%q,"capabilities":{},"clientInfo":{"name":"t","version":"1"}}}` + "\n"
	const invalid = "{\n[]\n" + `[{"jsonrpc":"2.0","id":1,"method":"ping"}]` + "\n" + `{"jsonrpc":"2.0","id":null,"method":"ping"}`
	for first, nulls := range map[string]int{"": 0, fmt.Sprintf(initialize, "2025-11-25"): 0, fmt.Sprintf(initialize, "2025-06-18"): 4} {
		lines, err := pipe(t, first+invalid, url)
		if all := strings.Join(lines, ""); err != nil || strings.Count(all, `"error":`) != 4 || strings.Count(all, `"id":null`) != nulls {
			t.Errorf("after %q: %v, %s", first, err, all)
		}
	}
}

type runner func(ctx context.Context, call *op.Call) (*op.Reply, error)

func (r runner) Run(ctx context.Context, call *op.Call) (*op.Reply, error) { return r(ctx, call) }

// Two nodes apply the write and fail before they report it.
func TestFailover(t *testing.T) {
	solo, healthy := store(t)
	inner := handler(t, solo, solo.Gateway)
	crashing := serve(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		inner.ServeHTTP(httptest.NewRecorder(), r)
		panic(http.ErrAbortHandler)
	}))
	deposed := serve(t, handler(t, solo, runner(func(ctx context.Context, call *op.Call) (*op.Reply, error) {
		_, err := solo.Run(ctx, call)
		return nil, fault.New(fault.OutcomeUnknown, "the leader has changed").Wrap(err)
	})))
	for i, arguments := range []string{`{"type":"note","data":{}}`, `{"type":"note","data":{},"idempotency_key":""}`, `"{\"type\":\"note\",\"data\":{}}"`} {
		lines, err := pipe(t, `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"create_object","arguments":`+arguments+`}}`, crashing, deposed, healthy)
		if err != nil || len(lines) != 1 || !strings.Contains(lines[0], `"replayed":true`) {
			t.Errorf("%s: %v: %v", arguments, err, lines)
		}
		testkit.EqualText(t, notes(t, solo), i+1)
	}
}

func TestCancellation(t *testing.T) {
	solo, _ := store(t)
	hanging := serve(t, handler(t, solo, runner(func(ctx context.Context, _ *op.Call) (*op.Reply, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	})))
	lines, err := pipe(t, `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"list_objects"}}
		{"jsonrpc":"2.0","id":2,"method":"ping"}
		{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":1}}`, hanging)
	if err != nil || len(lines) != 1 || !strings.Contains(lines[0], `"id":2`) {
		t.Errorf("%v: %v", err, lines)
	}
}

func TestClientOfSDK(t *testing.T) {
	solo, url := store(t)
	for i, revision := range sdk.SupportedProtocolVersions() {
		stdin, requests := io.Pipe()
		responses, stdout := io.Pipe()
		ended := make(chan error)
		go func() { ended <- run(t.Context(), stdin, stdout, url) }()
		session, err := sdk.NewClient(&sdk.Implementation{Name: "test"}, nil).
			Connect(t.Context(), &sdk.IOTransport{Reader: responses, Writer: requests}, &sdk.ClientSessionOptions{ProtocolVersion: revision})
		if err != nil {
			t.Fatal(err)
		}
		result, err := session.CallTool(t.Context(), &sdk.CallToolParams{Name: "create_object", Arguments: json.RawMessage(`{"type":"note","data":{}}`)})
		if err != nil || result.IsError || session.InitializeResult().ProtocolVersion != revision {
			t.Errorf("%s: %v, %+v", revision, err, result)
		}
		testkit.EqualText(t, []any{session.Close(), <-ended, notes(t, solo)}, []any{nil, nil, i + 1})
	}
}

func FuzzInput(f *testing.F) {
	f.Add(fmt.Sprintf(createNote, 1))
	f.Add(`{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-06-18"}}` + "\n" + `{"jsonrpc":"2.0","id":2,"method":"a b","params":{"_meta":7}}`)
	f.Fuzz(func(t *testing.T, input string) {
		_, url := store(t)
		if _, err := pipe(t, input, url); err != nil {
			t.Error(err)
		}
	})
}
