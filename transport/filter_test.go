package transport_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/weir-store/weir/client/weirtest"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/transport/wire"
)

// answer is an HTTP response.
type answer struct {
	status int
	header http.Header
	body   string
	Code   string
	Errors []struct{ Pointer, Parameter, Code, Detail string }
}

// send makes a request as the administrator of a store. Headers are "Name: value".
func send(t *testing.T, s *weirtest.Store, method, target, body string, headers ...string) answer {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, s.URL+target, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+s.Root.Token)
	if body != "" {
		r.Header.Set("Content-Type", wire.JSONType)
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		if name == "Content-Type" {
			r.Header.Del(name)
		}
		r.Header.Add(name, value)
	}
	got, err := loopback.Client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := io.ReadAll(got.Body)
	if err := errors.Join(err, got.Body.Close()); err != nil {
		t.Fatal(err)
	}
	a := answer{status: got.StatusCode, header: got.Header, body: string(raw)}
	if got.StatusCode >= 400 && json.Unmarshal(raw, &a) != nil {
		t.Fatalf("%s %s: %d %s", method, target, a.status, raw)
	}
	return a
}

// names reports whether a problem document contains a member of the input.
func (a *answer) names(member string) bool {
	for _, e := range a.Errors {
		if e.Parameter == member || e.Pointer == "/"+member {
			return a.status == http.StatusBadRequest || a.status == http.StatusUnprocessableEntity
		}
	}
	return false
}

// An empty filter would select everything, so all operations reject it.
func TestEmptyFiltersAreRefused(t *testing.T) {
	s := weirtest.Start(t)
	filters := 0
	for _, o := range core.NewCatalog().Operations() {
		routes := wire.Routes(o)
		if len(routes) == 0 {
			continue
		}
		example, err := op.Marshal(o.Example)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range o.Input.Fields {
			// The documentation of all filters begins with "only".
			if f.Form == op.FormString && !f.Filter && !f.Required && !f.Blank && strings.HasPrefix(f.Doc, "only ") && len(f.Enum)+len(f.Prefixes) == 0 && f.Format != "time" {
				t.Errorf("%s of %s chooses by a text and is not declared as a filter", f.Name, o.Name)
			}
			if !f.Filter || o.Kind == op.KindLocal || o.Name == "cluster.backup" { // local operations need a real node
				continue
			}
			filters++
			var input map[string]any
			if err := json.Unmarshal(example, &input); err != nil {
				t.Fatal(err)
			}
			input[f.Name] = ""
			raw, err := op.Marshal(input)
			if err != nil {
				t.Fatal(err)
			}
			target, body, bad := routes[0].Encode(raw)
			if bad != nil {
				t.Fatal(bad)
			}
			if a := send(t, s, routes[0].Method, target, string(body)); !a.names(f.Name) {
				t.Errorf("%s with an empty %s: %d %.200s", o.Name, f.Name, a.status, a.body)
			}
		}
	}
	if filters < 100 {
		t.Errorf("%d filters were found", filters)
	}
}

// Parameters for which an empty text has a clear meaning accept it.
func TestEmptyTextsThatAreNoFilters(t *testing.T) {
	s := weirtest.Start(t)
	note := s.Root.Object("note", `{}`)
	for _, row := range []struct{ method, target string }{
		{"GET", "/v1/objects?cursor="},
		{"GET", "/v1/audit/entries?cursor="},
		{"GET", "/v1/principals?q="},
		{"DELETE", "/v1/objects/" + string(note) + "?reason="},
	} {
		if a := send(t, s, row.method, row.target, ""); a.status >= 300 {
			t.Errorf("%s %s: %d %s", row.method, row.target, a.status, a.body)
		}
	}
	for _, target := range []string{"/v1/audit/entries?actor_id=alice&actor_id=bob", "/v1/objects?at=1&at=2", "/v1/objects?count=exact&count=exact"} {
		if a := send(t, s, "GET", target, ""); a.status != http.StatusBadRequest || !bytes.Contains([]byte(a.body), []byte(`"parameter"`)) {
			t.Errorf("a repeated parameter: %s: %d %s", target, a.status, a.body)
		}
	}
}

// Spaces after the commas of a list are ignored.
func TestListOfActions(t *testing.T) {
	s := weirtest.Start(t)
	s.Root.Object("note", `{}`)
	if a := send(t, s, "GET", "/v1/audit/entries?entity=object&action=delete,%20create", ""); !strings.Contains(a.body, `"action":"create"`) {
		t.Errorf("%d %s", a.status, a.body)
	}
}
