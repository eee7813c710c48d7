package transport_test

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/tests/loopback"
)

var update = flag.Bool("update", false, "write the golden files")

// exchange sends a request and returns the response as it is on the wire.
func (s *store) exchange(token, method, target, body string, headers ...string) string {
	s.t.Helper()
	c, err := loopback.Dial(s.t.Context(), "tcp", strings.TrimPrefix(s.url, "http://"))
	if err != nil {
		s.t.Fatal(err)
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s %s HTTP/1.1\r\nHost: weir.test\r\nConnection: close\r\nX-Request-Id: request-1\r\n", method, target)
	if token != "" {
		fmt.Fprintf(&b, "Authorization: Bearer %s\r\n", token)
	}
	if body != "" {
		fmt.Fprintf(&b, "Content-Type: application/json\r\nContent-Length: %d\r\n", len(body))
	}
	for _, h := range headers {
		b.WriteString(h + "\r\n")
	}
	b.WriteString("\r\n" + body)
	if _, err := c.Write(b.Bytes()); err != nil {
		s.t.Fatal(err)
	}
	answer, err := io.ReadAll(c)
	if err != nil {
		s.t.Fatal(err)
	}
	if err := c.Close(); err != nil {
		s.t.Fatal(err)
	}
	return string(answer)
}

// clock matches the headers that contain the time of the response.
var clock = regexp.MustCompile(`(?m)^(Date|X-Ratelimit-Reset): .*\r$`)

// Status lines, headers and bodies of all kinds of responses stay the same, byte for byte. After
// an intended change, run the test with -update.
func TestWholeResponses(t *testing.T) {
	const file = "testdata/responses.txt"
	s := serve(t)
	alice, bob := s.Token("alice"), s.Token("bob")
	o := s.create(alice, `{"title":"draft"}`)
	s.create(alice, `{"title":"second"}`)
	note := "/v1/objects/" + string(o.ID)
	const create = `{"type":"note","data":{"n":1}}`
	var got strings.Builder
	for _, r := range []struct {
		name, token, method, target, body string
		headers                           []string
	}{
		{"create", alice, "POST", "/v1/objects", create, []string{"Idempotency-Key: 0123456789abcdef"}},
		{"create again", alice, "POST", "/v1/objects", create, []string{"Idempotency-Key: 0123456789abcdef"}},
		{"get", alice, "GET", note, "", nil},
		{"cached get", alice, "GET", note, "", nil},
		{"get unchanged", alice, "GET", note, "", []string{`If-None-Match: "v1"`}},
		{"head", alice, "HEAD", note, "", nil},
		{"past", alice, "GET", note + "?at=17", "", nil},
		{"page", alice, "GET", "/v1/objects?limit=1&count=exact", "", nil},
		{"check", alice, "POST", "/v1/access/check", `{"action":"read","object_id":"` + string(o.ID) + `"}`, nil},
		{"update", alice, "PUT", note, `{"data":{"n":2}}`, []string{`If-Match: "v1"`}},
		{"conflict", alice, "PUT", note, `{"data":{"n":3}}`, []string{`If-Match: "v1"`}},
		{"batch", alice, "POST", "/v1/batch", `{"operations":[{"op":"object.create","input":` + create + `}]}`, nil},
		{"invisible", bob, "GET", note, "", nil},
		{"without a token", "", "GET", note, "", nil},
		{"wrong token", "weir_x", "GET", note, "", nil},
		{"bad parameter", alice, "GET", note + "?version=x", "", nil},
		{"bad body", alice, "POST", "/v1/objects", `{"type":`, nil},
		{"bad header", alice, "GET", note, "", []string{"Weir-Trace-Scope: x"}},
		{"other media type", alice, "GET", note, "", []string{"Accept: text/html"}},
		{"unknown path", alice, "GET", "/v1/nothing", "", nil},
		{"wrong method", alice, "PATCH", "/v1/version", "", nil},
		{"options", "", "OPTIONS", note, "", nil},
		{"probe", "", "GET", "/healthz", "", nil},
		{"delete", alice, "DELETE", note, "", nil},
	} {
		answer := clock.ReplaceAllString(s.exchange(r.token, r.method, r.target, r.body, r.headers...), "$1: -\r")
		fmt.Fprintf(&got, "=== %s\n%s\n", r.name, strings.ReplaceAll(answer, "\r\n", "\n"))
	}
	if *update {
		if err := os.WriteFile(file, []byte(got.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got.String()); diff != "" {
		t.Error(diff)
	}
}
