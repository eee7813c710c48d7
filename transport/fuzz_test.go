package transport_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
)

// site is a store with three notes behind a complete server.
type site struct {
	handler http.Handler
	token   string
	id      string
}

func newSite(f *testing.F) *site {
	f.Helper()
	solo := testkit.Bare(f, memdb.New()) // what looks at each write would use f inside of the target
	server, err := transport.NewServer(transport.Config{Sets: core.Sets(), Runner: solo.Gateway, Version: "test", Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		f.Fatal(err)
	}
	s := &site{handler: server.Handler, token: solo.Root}
	for range 3 {
		created := s.call("POST", "/v1/objects", "", `{"type":"note","data":{}}`)
		var o struct{ ID string }
		if err := json.Unmarshal(created.Body.Bytes(), &o); err != nil || o.ID == "" {
			f.Fatal(created.Code, created.Body, err)
		}
		s.id = o.ID
	}
	return s
}

// call sends a request as root, with an If-Match header if match is not empty.
func (s *site) call(method, target, match, body string) *httptest.ResponseRecorder {
	path, query, _ := strings.Cut(target, "?")
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.URL.RawQuery = query
	r.Header.Set("Authorization", "Bearer "+s.token)
	r.Header.Set("Content-Type", "application/json")
	if match != "" {
		r.Header.Set("If-Match", match)
	}
	answer := httptest.NewRecorder()
	s.handler.ServeHTTP(answer, r)
	return answer
}

// FuzzQuery sends random query parameters. The response is either a client error with a code,
// or a page with at most the requested number of items.
func FuzzQuery(f *testing.F) {
	s := newSite(f)
	for _, query := range []string{
		"", "limit=2", "limit=0", "limit=1e2", "type=note&owned_only=true", "type=", "created_after=2026-01-01T00:00:00Z", "updated_before=yesterday", "at=1",
		"at=2026-01-01T00:00:00.123456789Z", "limit=1&limit=2", "cursor=x", "count=exact", "consistency=stale", "%zz", "order=-created_at;a", "nothing=1",
	} {
		f.Add(query)
	}
	f.Fuzz(func(t *testing.T, query string) {
		answer := s.call("GET", "/v1/objects?"+query, "", "")
		var page struct {
			Code  string
			Items []op.JSON
		}
		if err := json.Unmarshal(answer.Body.Bytes(), &page); err != nil || answer.Code != 200 && (page.Code == "" || answer.Code < 400 || answer.Code > 499) {
			t.Fatalf("%q: %d %s", query, answer.Code, answer.Body)
		}
		var limit int
		if values, err := url.ParseQuery(query); err == nil && answer.Code == 200 && values.Has("limit") {
			if _, err := fmt.Sscanf(values.Get("limit"), "%d", &limit); err != nil || len(page.Items) > limit {
				t.Errorf("%q gives %d items", query, len(page.Items))
			}
		}
	})
}

// FuzzCursor changes a byte of a cursor. It is either rejected or returns the same page.
func FuzzCursor(f *testing.F) {
	s := newSite(f)
	var page struct {
		Next string `json:"next_cursor"`
	}
	if err := json.Unmarshal(s.call("GET", "/v1/objects?limit=1", "", "").Body.Bytes(), &page); err != nil || page.Next == "" {
		f.Fatal(page, err)
	}
	want := s.call("GET", "/v1/objects?limit=1&cursor="+page.Next, "", "").Body.String()
	f.Add(0, byte(0), "note")
	f.Add(20, byte(1), "")
	f.Add(len(page.Next)-1, byte(3), "")
	f.Fuzz(func(t *testing.T, at int, flip byte, kind string) {
		cursor := []byte(page.Next)
		cursor[int(uint(at)%uint(len(cursor)))] ^= flip
		answer := s.call("GET", "/v1/objects?limit=1&cursor="+url.QueryEscape(string(cursor)), "", "")
		if answer.Code != 400 && answer.Body.String() != want || flip == 0 && answer.Code != 200 {
			t.Errorf("%q instead of %q: %d %s", cursor, page.Next, answer.Code, answer.Body)
		}
		if kind != "" { // a cursor belongs to the list that it was given for
			if answer := s.call("GET", "/v1/objects?limit=1&cursor="+page.Next+"&type="+url.QueryEscape(kind), "", ""); answer.Code < 400 || answer.Code > 499 {
				t.Errorf("with the type %q: %d %s", kind, answer.Code, answer.Body)
			}
		}
	})
}

// FuzzIfMatch updates an object. The update happens only if If-Match names its version.
func FuzzIfMatch(f *testing.F) {
	s := newSite(f)
	for _, value := range []string{`"v%d"`, `W/"v%d"`, `"v1", "v%d"`, `"v%d-gzip"`, `*`, `"v0"`, `v%d`, `"v`, `"x"`, `"v18446744073709551616"`, `"v%d`, ` "v%d" `} {
		f.Add(value)
	}
	version := 1
	f.Fuzz(func(t *testing.T, value string) {
		value = strings.ReplaceAll(value, "%d", fmt.Sprint(version))
		answer := s.call("PUT", "/v1/objects/"+s.id, value, `{"data":{}}`)
		switch {
		case answer.Code == 200:
			if trimmed := strings.TrimSpace(value); trimmed != "" && !strings.Contains(value, "*") && !strings.Contains(value, fmt.Sprint("v", version)) {
				t.Errorf("If-Match: %s changes version %d", value, version)
			}
			version++
		case value == fmt.Sprintf(`"v%d"`, version), answer.Code != 400 && answer.Code != 412:
			t.Errorf("If-Match: %s with version %d: %d %s", value, version, answer.Code, answer.Body)
		}
	})
}

// FuzzFileHeaders sends the same text in each header and parameter of transfers. None causes an error of the server, or passes as a link.
func FuzzFileHeaders(f *testing.F) {
	s := newSite(f)
	file := "/v1/objects/" + s.id + "/files/a"
	if answer := s.call("PUT", file, "", "hello"); answer.Code != 201 {
		f.Fatal(answer.Body)
	}
	for _, text := range []string{"", "bytes=1-2,4-", "bytes=9-", `{"a":1}`, "key YQ==,object_id", "key ?", "sha-256=::", "-1", "text/plain", strings.Repeat("A", 99)} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, row := range [][3]string{
			{"GET", file, "Range"},
			{"GET", file, "If-Match"},
			{"PUT", file + "b", "Weir-Metadata"},
			{"PUT", file + "b", "Content-Type"},
			{"PUT", file + "b", "Content-Digest"},
			{"POST", "/v1/uploads", "Upload-Metadata"},
			{"POST", "/v1/uploads", "Upload-Length"},
		} {
			r, answer := httptest.NewRequest(row[0], row[1], nil), httptest.NewRecorder()
			r.Header = http.Header{"Authorization": {"Bearer " + s.token}, "Upload-Length": {"1"}}
			r.Header.Set(row[2], text)
			s.handler.ServeHTTP(answer, r)
			if answer.Code >= 500 {
				t.Errorf("%s: %q: %d %s", row[2], text, answer.Code, answer.Body)
			}
		}
		if answer := s.call("GET", file+"?link="+url.QueryEscape(text), "", ""); answer.Code != 401 {
			t.Errorf("the link %q: %d %s", text, answer.Code, answer.Body)
		}
	})
}
