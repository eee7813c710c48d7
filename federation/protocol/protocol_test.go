package protocol

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unicode"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/worker/outbound"
)

const testLink = "7d1f0000000000000000000000000000"

var allowLoopback = outbound.Config{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}}

// Keys of the server (old and next), of two partners, and of a cluster without connectors.
var oldKey, nextKey, partnerKey, otherKey, strangerKey = testKey(1), testKey(2), testKey(3), testKey(4), testKey(5)

func testKey(n byte) ed25519.PrivateKey { return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{n}, 32)) }

func listen(tb testing.TB) net.Listener {
	tb.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = l.Close() }) // a server may have closed it
	return l
}

type echoed struct{ Link, Pin, OwnPin, Body string }

func echo(_ context.Context, r *Request) (any, error) {
	return echoed{r.Link, r.Pin, r.OwnPin, string(r.Body[:min(len(r.Body), 200)])}, nil
}

// start returns the address of a server that knows two partners. Requests without a handler in c are echoed.
func start(tb testing.TB, pairing bool, c ServerConfig) string {
	tb.Helper()
	known := map[string]int{wire.Pin(partnerKey): 1, wire.Pin(otherKey): 1}
	c.Keys = func() []ed25519.PrivateKey { return []ed25519.PrivateKey{oldKey, nextKey} }
	c.Admit = func(pin string) (int, bool) { return known[pin], pairing }
	if c.Handlers == nil {
		c.Handlers = map[string]Handler{}
	}
	for _, name := range []string{wire.CallPair, wire.CallControl, wire.CallData} {
		if c.Handlers[name] == nil {
			c.Handlers[name] = echo
		}
	}
	s, l, done := NewServer(c), listen(tb), make(chan error)
	go func() { done <- s.Serve(l) }()
	tb.Cleanup(func() {
		if err := errors.Join(s.Close(), <-done); err != nil {
			tb.Error(err)
		}
	})
	return l.Addr().String()
}

func peer(own ed25519.PrivateKey, endpoints ...string) Peer {
	return Peer{Link: testLink, Endpoints: endpoints, Pins: []string{wire.Pin(oldKey)}, Own: own, AllowInternal: true}
}

func call(t *testing.T, p Peer, name string, in any) (echoed, error) {
	t.Helper()
	c := NewClient(allowLoopback, p)
	defer c.Close()
	var out echoed
	err := c.Call(t.Context(), name, in, &out)
	return out, err
}

// outcome returns the code of a problem or of a network failure.
func outcome(err error) string {
	if err == nil {
		return "ok"
	}
	if p, ok := errors.AsType[*Problem](err); ok {
		return string(p.Code)
	}
	code, _ := Explain(err)
	return code
}

func TestCall(t *testing.T) {
	p := peer(partnerKey, start(t, false, ServerConfig{}))
	for _, pins := range [][]ed25519.PrivateKey{{oldKey}, {oldKey, nextKey}, {oldKey, strangerKey}} {
		p.Pins = nil
		for _, key := range pins {
			p.Pins = append(p.Pins, wire.Pin(key))
		}
		want := echoed{testLink, wire.Pin(partnerKey), wire.Pin(oldKey), `{"protocol":1,"link":"` + testLink + `","title":"<script>"}`}
		if pins[len(pins)-1].Equal(nextKey) {
			want.OwnPin = wire.Pin(nextKey)
		}
		if got, err := call(t, p, wire.CallData, map[string]string{"title": "<script>"}); err != nil || got != want {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
	}
}

// A node that has not applied a pairing yet must not tell the partner that its link is unknown.
func TestUnknownKeyIsConfirmed(t *testing.T) {
	for _, c := range []struct {
		connectors int
		err        error
		want       string
	}{
		{1, nil, "ok"},
		{0, nil, "unknown-link"},
		{0, errors.New("defect"), "internal"},
	} {
		address := start(t, true, ServerConfig{Confirm: func(context.Context, string) (int, error) { return c.connectors, c.err }})
		if _, err := call(t, peer(strangerKey, address), wire.CallControl, struct{}{}); outcome(err) != c.want {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
}

func TestRefusals(t *testing.T) {
	closed, open := start(t, false, ServerConfig{Handlers: map[string]Handler{
		wire.CallHeartbeat: func(context.Context, *Request) (any, error) { panic("defect") },
		wire.CallCompare:   func(context.Context, *Request) (any, error) { return strings.Repeat("x", MaxBody), nil },
	}}), start(t, true, ServerConfig{})
	proxy := httptest.NewTLSServer(http.NotFoundHandler())
	defer proxy.Close()
	public, short := peer(partnerKey, closed), peer(partnerKey, closed)
	public.AllowInternal, short.Link = false, "7d1f"
	for _, c := range []struct {
		peer       Peer
		name, want string
	}{
		{peer(strangerKey, closed), wire.CallPair, KeyRefused},
		{peer(strangerKey, open), wire.CallPair, "ok"},
		{peer(strangerKey, open), wire.CallControl, "unknown-link"},
		{peer(partnerKey, closed), "future", "unsupported-protocol"},
		{peer(partnerKey, closed), wire.CallHeartbeat, "internal"},
		{peer(partnerKey, closed), wire.CallCompare, "internal"},
		{peer(partnerKey, proxy.Listener.Addr().String()), wire.CallControl, WrongKey},
		{public, wire.CallControl, outbound.AddressNotAllowed},
		{short, wire.CallControl, "malformed-request"},
	} {
		if _, err := call(t, c.peer, c.name, struct{}{}); !strings.HasPrefix(outcome(err), c.want) {
			t.Errorf("%s: got %v, want %s", c.name, err, c.want)
		}
	}
	if err := NewClient(outbound.Config{}, peer(partnerKey, closed)).Call(t.Context(), wire.CallControl, struct{}{}, nil); outcome(err) != outbound.AddressNotAllowed {
		t.Errorf("without an allowed network: got %v", err)
	}
}

func TestFailover(t *testing.T) {
	t.Parallel()
	var calls atomic.Int64
	dead, silent := listen(t), listen(t)
	leaderless := start(t, false, ServerConfig{Handlers: map[string]Handler{wire.CallData: func(context.Context, *Request) (any, error) {
		calls.Add(1)
		return nil, fault.New(fault.NoQuorum, "node 3 is down")
	}}})
	c := NewClient(allowLoopback, peer(partnerKey, dead.Addr().String(), silent.Addr().String(), leaderless, start(t, false, ServerConfig{})))
	defer c.Close()
	if err := dead.Close(); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if err := c.Call(t.Context(), wire.CallData, struct{}{}, nil); err != nil {
			t.Fatal(err)
		}
	}
	if calls.Load() != 1 {
		t.Errorf("the node without a leader got %d calls, want 1", calls.Load())
	}
	if _, err := call(t, peer(partnerKey, leaderless, dead.Addr().String()), wire.CallData, struct{}{}); outcome(err) != "no-leader" {
		t.Errorf("got %v, want the partner's problem", err)
	}
}

func TestControlDoesNotWaitForData(t *testing.T) {
	entered, release, done := make(chan struct{}), make(chan struct{}), make(chan error)
	c := NewClient(allowLoopback, peer(partnerKey, start(t, false, ServerConfig{Handlers: map[string]Handler{wire.CallData: func(context.Context, *Request) (any, error) {
		entered <- struct{}{}
		<-release
		return struct{}{}, nil
	}}})))
	defer c.Close()
	for range laneWidth {
		go func() { done <- c.Call(t.Context(), wire.CallData, struct{}{}, nil) }()
		<-entered
	}
	err := c.Call(t.Context(), wire.CallControl, struct{}{}, nil)
	close(release)
	for range laneWidth {
		err = errors.Join(err, <-done)
	}
	if err != nil {
		t.Error(err)
	}
}

// rawClient sends any request with a key, over HTTP/2 or HTTP/1.1.
func rawClient(tb testing.TB, own ed25519.PrivateKey, http2 bool) *http.Client {
	tb.Helper()
	transport := loopback.Transport(clientTLS(peer(own)))
	transport.ForceAttemptHTTP2 = http2
	tb.Cleanup(transport.CloseIdleConnections)
	return loopback.NewClient(transport)
}

func TestLargeBodies(t *testing.T) {
	for _, http2 := range []bool{false, true} {
		c, url := rawClient(t, partnerKey, http2), "https://"+start(t, false, ServerConfig{})+pathPrefix+wire.CallData
		head := `{"protocol":1,"link":"` + testLink + `"}`
		// The first six together exceed the allowance for bytes outside of requests.
		for i, size := range []int{MaxBody, MaxBody, MaxBody, MaxBody, MaxBody, MaxBody, MaxBody + 1} {
			answer, err := c.Post(url, "application/json", io.MultiReader(strings.NewReader(head), strings.NewReader(strings.Repeat(" ", size-len(head)))))
			if err != nil {
				t.Fatal(err)
			}
			_, err = readAnswer(answer)
			want := map[bool]string{true: "payload-too-large", false: "ok"}[size > MaxBody]
			if answer.Body.Close() != nil || outcome(err) != want || (answer.ProtoMajor == 2) != http2 {
				t.Errorf("request %d over %s: got %v, want %s", i, answer.Proto, err, want)
			}
		}
	}
}

func TestOnePartnerDoesNotLimitAnother(t *testing.T) {
	t.Parallel()
	address := start(t, false, ServerConfig{})
	greedy := NewClient(allowLoopback, peer(partnerKey, address))
	defer greedy.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	results := make(chan string)
	const callers = 30
	for range callers {
		go func() {
			code := ""
			for code != "rate-limited" && ctx.Err() == nil {
				code = outcome(greedy.Call(ctx, "future", struct{}{}, nil))
			}
			cancel()
			results <- code
		}()
	}
	limited := false
	for range callers {
		limited = <-results == "rate-limited" || limited
	}
	if _, err := call(t, peer(otherKey, address), wire.CallControl, struct{}{}); err != nil || !limited {
		t.Errorf("the other partner got %v; the greedy one was limited: %t", err, limited)
	}
}

func TestConnExporter(t *testing.T) {
	address := start(t, true, ServerConfig{Handlers: map[string]Handler{wire.CallPair: func(_ context.Context, r *Request) (any, error) { return r.Exporter() }}})
	p := peer(strangerKey)
	conn, err := Dial(t.Context(), allowLoopback, p.Destination(), p, address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	var got []byte
	date, err := conn.Call(t.Context(), wire.CallPair, struct{}{}, &got)
	want, exportErr := conn.Exporter()
	if err != nil || exportErr != nil || len(got) != 32 || !bytes.Equal(got, want) || date.IsZero() {
		t.Errorf("got %x at %v, %v; want %x, %v", got, date, err, want, exportErr)
	}
}

func TestProblemOf(t *testing.T) {
	const later = `503 {"code":"no-leader","detail":"this node cannot serve the request now; repeat it at another endpoint"}`
	internal := `500 {"code":"` + string(fault.Internal) + `","detail":"an internal error occurred; the log of the node has the details"}`
	for _, c := range []struct {
		err  error
		want string
	}{
		{fault.New(fault.GrowthMismatch, "d").With("seen", uint64(0)), `409 {"code":"growth-mismatch","detail":"d","seen":0}`},
		{fault.New(fault.Gap, "d").With("epoch", int64(2)).With("expected", uint64(7)).With("id", "con_1"), `409 {"code":"gap","detail":"d","epoch":2,"expected":7}`},
		{fault.New(fault.NotActive, "d").With("state", "pending"), `409 {"code":"not-active","detail":"d","state":"pending"}`},
		{fault.New(fault.InvitationExpired, "d"), `409 {"code":"invitation-expired","detail":"d"}`},
		{fmt.Errorf("wrapped: %w", &Problem{Code: fault.StatementInvalid, Step: 3}), `422 {"code":"statement-invalid","detail":"","step":3}`},
		{fault.New(fault.OutcomeUnknown, "secret"), later},
		{context.DeadlineExceeded, later},
		{fault.New(fault.NotFound, "secret"), internal},
		{errors.New("secret"), internal},
	} {
		p := ProblemOf(c.err)
		body, err := encode(p.body())
		if got := fmt.Sprint(p.Status, " ", string(body)); err != nil || got != c.want {
			t.Errorf("%v: got %s, %v; want %s", c.err, got, err, c.want)
		}
		p.RetryAfter = 0
		if diff := cmp.Diff(*p, *decodeProblem(p.Status, "", body)); diff != "" {
			t.Errorf("%v: decoded differently:\n%s", c.err, diff)
		}
	}
}

func FuzzProblem(f *testing.F) {
	f.Add("3", []byte(`{"code":"gap","detail":"\u001b[2J\u202e\n","epoch":1,"statement":{"entry":"{}"}}`))
	f.Add("4000000000", []byte(`<html>`))
	f.Fuzz(func(t *testing.T, retryAfter string, body []byte) {
		p := decodeProblem(http.StatusConflict, retryAfter, body)
		text := p.Error() + p.State
		if strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) || len(text) > 5*maxDetail || p.RetryAfter < 0 || p.RetryAfter > maxRetryAfter {
			t.Errorf("unbounded problem %+v", p)
		}
	})
}

func FuzzEnvelope(f *testing.F) {
	f.Add([]byte(`{"protocol":1,"link":"` + testLink + `","more":[]}`))
	f.Add([]byte(`{"protocol":2,"link":7}`))
	f.Fuzz(func(t *testing.T, body []byte) {
		id, p := decodeEnvelope(body)
		if p != nil && p.Status != http.StatusBadRequest || p == nil && (len(id) != 32 || !json.Valid(body)) {
			t.Errorf("got %q, %v", id, p)
		}
	})
}
