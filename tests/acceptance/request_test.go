package acceptance_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/tests/loopback"
)

// watched is the transport of all requests. It also checks the responses.
var watched = func() *reader {
	transport := loopback.Transport(nil)
	transport.DisableCompression = true
	return &reader{next: transport}
}()

// web keeps connections open, does not follow redirects and requests no compression, so that
// tests see the original response.
var web = func() *http.Client {
	c := loopback.NewClient(watched)
	c.Timeout, c.CheckRedirect = 40*time.Second, func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return c
}()

// header contains additional request headers: names and values in turn.
type header []string

// answer is a response with its body.
type answer struct {
	method, path string
	status       int
	header       http.Header
	body         []byte
}

func (a answer) String() string {
	return fmt.Sprintf("%s %s: %d %.500s", a.method, a.path, a.status, a.body)
}

// send makes a request to a node. A string is sent as the body unchanged, other values as
// JSON.
func send(ctx context.Context, node int, token, method, path string, body any, more header) (answer, error) {
	return sendTo(ctx, cluster.Nodes()[node], token, method, path, body, more)
}

// sendTo is like send for the URL of any node.
func sendTo(ctx context.Context, url, token, method, path string, body any, more header) (answer, error) {
	var content io.Reader
	switch b := body.(type) {
	case nil:
	case string:
		content = strings.NewReader(b)
	case io.Reader:
		content = b
	default:
		raw, err := json.Marshal(b)
		if err != nil {
			return answer{}, err
		}
		content = bytes.NewReader(raw)
	}
	req, err := http.NewRequestWithContext(ctx, method, url+path, content)
	if err != nil {
		return answer{}, err
	}
	if content != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	for i := 0; i+1 < len(more); i += 2 {
		req.Header.Set(more[i], more[i+1])
		if more[i+1] == "" {
			req.Header.Del(more[i])
		}
	}
	resp, err := web.Do(req)
	if err != nil {
		return answer{}, err
	}
	raw, err := io.ReadAll(resp.Body)
	_ = resp.Body.Close() // it was read, or the error of that is the better one
	return answer{method, path, resp.StatusCode, resp.Header, raw}, err
}

// turn distributes requests over the nodes.
var turn atomic.Int64

// person is a principal with its key, or a user for whom a host application acts with its key.
type person struct{ id, token, as string }

func root() person { return person{id: "root", token: cluster.Root} }

// ask sends a request to the next node and checks the general requirements for responses.
func (p person) ask(t *testing.T, method, path string, body any, more ...string) answer {
	t.Helper()
	return p.at(t, int(turn.Add(1)%3), method, path, body, more...)
}

// at is ask for a specific node. A call that failed without effect because there was no leader
// is repeated, as clients do.
func (p person) at(t *testing.T, node int, method, path string, body any, more ...string) answer {
	t.Helper()
	if p.as != "" {
		more = append(more, "X-Act-As", p.as)
	}
	var a answer
	until(t, "an answer of a cluster with a leader", func(ctx context.Context) bool {
		var err error
		if a, err = send(ctx, node, p.token, method, path, body, more); err != nil {
			t.Fatalf("%s %s: %v", method, path, err)
		}
		return a.status != http.StatusServiceUnavailable || a.decode(t)["code"] != "no-leader"
	})
	a.wellFormed(t)
	return a
}

// everywhere calls each node and checks that all return the same status and code.
func (p person) everywhere(t *testing.T, method, path string, body any, status int, code string) {
	t.Helper()
	for node := range 3 {
		p.at(t, node, method, path, body).is(t, status, code)
	}
}

// must is ask for calls that must succeed. It returns the decoded response.
func (p person) must(t *testing.T, method, path string, body any, more ...string) map[string]any {
	t.Helper()
	return p.ask(t, method, path, body, more...).good(t)
}

func (a answer) good(tb testing.TB) map[string]any {
	tb.Helper()
	if a.status/100 != 2 {
		tb.Fatal(a)
	}
	if len(a.body) == 0 {
		return nil
	}
	return a.decode(tb)
}

func (a answer) decode(tb testing.TB) map[string]any {
	tb.Helper()
	d := json.NewDecoder(bytes.NewReader(a.body))
	d.UseNumber()
	var m map[string]any
	if err := d.Decode(&m); err != nil {
		tb.Fatalf("%v: %v", a, err)
	}
	return m
}

// is checks the status, and the code of a problem.
func (a answer) is(t *testing.T, status int, code string) {
	t.Helper()
	if a.status != status || (status >= 400 && a.code(t) != code) {
		t.Errorf("%v; want %d %s", a, status, code)
	}
}

func (a answer) code(t *testing.T) string {
	t.Helper()
	if a.status < 400 {
		return ""
	}
	code, _ := a.decode(t)["code"].(string)
	return code
}

func (a answer) revision(tb testing.TB) uint64 {
	tb.Helper()
	r, err := strconv.ParseUint(a.header.Get("Weir-Revision"), 10, 64)
	if err != nil {
		tb.Fatalf("%v: Weir-Revision: %v", a, err)
	}
	return r
}

// items returns the items of a page.
func (a answer) items(t *testing.T) []map[string]any {
	t.Helper()
	list, ok := a.good(t)["items"].([]any)
	if !ok {
		t.Fatalf("%v has no items", a)
	}
	var all []map[string]any
	for _, i := range list {
		all = append(all, i.(map[string]any))
	}
	return all
}

// wellFormed checks the requirements for all responses: one request ID, no 5xx status except
// for retryable errors, and a complete problem document for every error.
func (a answer) wellFormed(tb testing.TB) {
	tb.Helper()
	ids := a.header.Values("X-Request-Id")
	if len(ids) != 1 || len(ids[0]) < 8 {
		tb.Errorf("%v: X-Request-Id is %q", a, ids)
	}
	if a.status < 400 {
		if a.status != http.StatusSeeOther && strings.HasPrefix(a.path, "/v1/") && !strings.HasPrefix(a.path, "/v1/openapi") && a.path != "/v1/version" && a.revision(tb) == 0 {
			tb.Errorf("%v is of no revision", a)
		}
		return
	}
	if a.status >= 500 && a.status != http.StatusServiceUnavailable && a.status != http.StatusGatewayTimeout {
		tb.Errorf("%v", a)
	}
	want := "application/problem+json"
	if strings.Contains(a.path, "/ofrep/") && (a.status == http.StatusBadRequest || a.status == http.StatusNotFound) {
		want = "application/json" // as this protocol requires
	}
	if got := a.header.Get("Content-Type"); got != want {
		tb.Errorf("%v: the type is %q", a, got)
	}
	if a.method == http.MethodHead {
		return
	}
	p := a.decode(tb)
	for _, name := range []string{"type", "title", "detail", "instance", "code", "request_id"} {
		if s, ok := p[name].(string); !ok || s == "" {
			tb.Errorf("%v: %s is %v", a, name, p[name])
		}
	}
	_, again := p["retryable"].(bool)
	if !again || p["status"] != json.Number(strconv.Itoa(a.status)) || p["request_id"] != ids[0] ||
		p["instance"] != "urn:request:"+ids[0] || p["type"] != "/problems/"+p["code"].(string) {
		tb.Errorf("%v: the members do not agree with each other and the headers", a)
	}
}

// place returns the position of a problem's first error: /pointer, ?parameter or header.
func (a answer) place(t *testing.T) string {
	t.Helper()
	list, _ := a.decode(t)["errors"].([]any)
	if len(list) == 0 {
		return ""
	}
	first := list[0].(map[string]any)
	for prefix, name := range map[string]string{"": "pointer", "?": "parameter", ":": "header"} {
		if s, ok := first[name].(string); ok {
			return prefix + s
		}
	}
	return ""
}

func random() string {
	b := make([]byte, 16)
	_, _ = rand.Read(b) // never fails: see crypto/rand
	return hex.EncodeToString(b)
}

// marker returns a random text that a search of files can find. Tables store hexadecimal digits as bytes, so it has none.
func marker() string {
	return strings.Map(func(digit rune) rune { return 'g' + rune(strings.IndexRune("0123456789abcdef", digit)) }, random())
}

// newcomer creates a principal with a key. The name is part of its id.
func newcomer(t *testing.T, name string) person {
	t.Helper()
	id := name + "-" + random()[:8]
	root().must(t, "POST", "/v1/principals", object{"id": id, "kind": "user", "display_name": name})
	made := root().must(t, "POST", "/v1/principals/"+id+"/keys", object{"name": "test"})
	return person{id: id, token: made["token"].(string)}
}

// object is a JSON object.
type object = map[string]any

// note creates an object of type note and returns its id.
func (p person) note(t *testing.T, data any) string {
	t.Helper()
	return p.must(t, "POST", "/v1/objects", object{"type": "note", "data": data})["id"].(string)
}

// scope creates a scope, without a parent if parent is empty.
func (p person) scope(t *testing.T, parent string) string {
	t.Helper()
	in := object{"name": "team"}
	if parent != "" {
		in["parent_id"] = parent
	}
	return p.must(t, "POST", "/v1/scopes", in)["id"].(string)
}

func (p person) add(t *testing.T, scope string, who person, role string) {
	t.Helper()
	p.must(t, "POST", "/v1/scopes/"+scope+"/members", object{"principal_id": who.id, "role": role})
}

// acceptOffers accepts all that was offered to the person.
func (p person) acceptOffers(t *testing.T) {
	t.Helper()
	for _, o := range p.ask(t, "GET", "/v1/offers", nil).items(t) {
		p.must(t, "POST", "/v1/offers/"+o["id"].(string)+"/accept", nil)
	}
}

func (p person) project(t *testing.T, scope, id, level string) {
	t.Helper()
	p.must(t, "POST", "/v1/scopes/"+scope+"/projections", object{"object_id": id, "level": level})
}

func until(tb testing.TB, what string, holds func(ctx context.Context) bool) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), 30*time.Second)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for !holds(ctx) {
		select {
		case <-tick.C:
		case <-ctx.Done():
			tb.Fatalf("never came: %s", what)
		}
	}
}
