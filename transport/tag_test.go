package transport_test

import (
	"log/slog"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
	"github.com/weir-store/weir/transport"
)

// tagStore is a server on which alice shares a card with bob for writing. Its requests are bob's.
type tagStore struct {
	*store
	script      *story.Store
	bob         string
	incarnation atomic.Uint64
	// branch is the header Weir-Environment of the requests, unless it is empty.
	branch string
}

func serveTags(t *testing.T, solo *testkit.Solo) *tagStore {
	t.Helper()

	s := &tagStore{script: story.Unseeded(t, solo), bob: solo.Token("bob")}
	s.incarnation.Store(1)
	node, err := transport.NewServer(transport.Config{
		Sets: core.Sets(), Runner: solo.Gateway, Logger: slog.New(slog.DiscardHandler), Timeout: time.Minute,
		Incarnation: s.incarnation.Load,
	})
	if err != nil {
		t.Fatal(err)
	}

	server := httptest.NewServer(node.Handler)
	t.Cleanup(server.Close)
	s.store = &store{solo, server.URL, t}

	s.script.Callers["alice"] = solo.User("alice")
	s.script.Callers["bob"] = solo.As(s.bob)
	s.script.Play(`root cluster.configure {"trust_all_users":true}
		alice object.create {"type":"card","data":{"pin":"1234","n":1}} card=id
		alice scope.create {"name":"team"} team=id
		alice scope.add_member {"id":"$team","principal_id":"bob","role":"admin"}
		alice scope.project {"id":"$team","object_id":"$card","level":"admin"}`)

	return s
}

// inBothClusters runs a test with plain and with sealed content.
func inBothClusters(t *testing.T, test func(t *testing.T, s *tagStore)) {
	t.Helper()
	t.Run("plain", func(t *testing.T) { test(t, serveTags(t, testkit.New(t))) })
	t.Run("sealed", func(t *testing.T) { test(t, serveTags(t, testkit.NewSealed(t))) })
}

// hide replaces the redactions that apply to bob; "" removes them.
func (s *tagStore) hide(redactions string) {
	s.t.Helper()
	if s.script.Names["rule"] != "" {
		s.script.Play(`root rule.archive {"id":"$rule"}`)
		delete(s.script.Names, "rule")
	}

	if redactions != "" {
		rule := `{"name":"r","rule_type":"redaction","effect":"deny","conditions":{"redactions":` + redactions + `}}`
		s.script.Play(`root rule.create ` + rule + ` rule=id
			root rule.bind {"id":"$rule","target_type":"scope","target_id":"$team"}`)
	}
}

// expect sends a request, checks its status, and returns its ETag. The request has the form METHOD [PATH [BODY]], and
// a path that does not begin with /v1 is below the card. The tag, if any, is the precondition that fits the method.
func (s *tagStore) expect(status int, request, tag string, headers ...string) string {
	s.t.Helper()

	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")
	if !strings.HasPrefix(path, "/v1") {
		path = strings.TrimSuffix("/v1/objects/"+s.script.Names["card"]+path, "/")
	}

	switch {
	case tag == "":
	case method == "GET":
		headers = append(headers, "If-None-Match", tag)
	default:
		headers = append(headers, "If-Match", tag)
	}

	if s.branch != "" {
		headers = append(headers, "Weir-Environment", s.branch)
	}

	got := s.send(s.bob, method, path, body, headers...)
	if got.StatusCode != status {
		s.t.Fatalf("%s with %q: got %d, want %d: %s", request, headers, got.StatusCode, status, got.body)
	}

	return got.Header.Get("ETag")
}

const (
	putCard   = `PUT / {"data":{"pin":"[REDACTED]","n":2}}`
	patchCard = `PATCH / {"n":3}`
)

func TestTagsUnderMasks(t *testing.T) {
	inBothClusters(t, func(t *testing.T, s *tagStore) {
		s.hide(`{"pin":{}}`)
		masked := s.expect(200, "GET", `"v1"`)
		for _, read := range []string{"GET", "GET ?version=1", "GET /versions/1", "GET /versions/current"} {
			s.expect(304, read, masked)
			s.expect(304, read, "W/"+strings.TrimSuffix(masked, `"`)+`-gzip"`)
			s.expect(200, read, `"v1-gzip"`)
		}

		for _, other := range []string{`{"pin":{"replacement":"x"}}`, `{"pin":{},"cvc":{}}`, ""} {
			s.hide(other)
			s.expect(200, "GET", masked)
			s.expect(200, "GET /versions/1", masked)
			s.expect(412, patchCard, masked)
			s.expect(412, `POST /modify {"add":{"data.n":1}}`, masked)
			s.expect(412, "DELETE", masked)
		}
		s.expect(412, putCard, masked)
		s.expect(412, putCard, `"v7", `+masked)

		s.hide(`{"pin":{}}`)
		key := []string{"Idempotency-Key", "0123456789abcdef"}
		written := s.expect(200, patchCard, `"v7", "v1-viewzaaaaaaab", `+masked, key...)
		s.expect(304, "GET", written)
		s.expect(304, "GET", s.expect(200, patchCard, `"v7", `+masked, key...))
		s.expect(200, patchCard, written)

		s.script.Play(`alice object.patch {"id":"$card","patch":{"pin":"9"}}`)
		last := s.expect(200, patchCard, `"v4"`)
		if want := strings.Replace(masked, "v1", "v5", 1); last != want {
			t.Errorf("the tag after a change of the hidden value is %s, want %s", last, want)
		}

		s.expect(204, "DELETE", last)
		s.expect(200, "POST /restore {}", last)
	})
}

func TestTagsOfAWriterThatAlsoReadsPublicly(t *testing.T) {
	s := serveTags(t, testkit.New(t))
	s.hide(`{"pin":{}}`)
	s.script.Play(`root scope.create {"name":"blog"} blog=id
		root scope.update {"id":"$blog","public":{"read":"users","share":"users"}}
		alice scope.project {"id":"$blog","object_id":"$card","level":"read"}`)
	s.incarnation.Store(2)

	s.expect(200, patchCard, s.expect(200, patchCard, s.expect(200, "GET", "")))
}

func TestTagsOfDrafts(t *testing.T) {
	inBothClusters(t, func(_ *testing.T, s *tagStore) {
		s.script.Play(`bob environment.create {"name":"b","branch":true} b=id`)
		s.branch = s.script.Names["b"]

		first := s.expect(200, patchCard, s.expect(304, "GET", `"v1"`))
		s.expect(304, "GET", first)
		s.expect(304, "GET /versions/current", first)
		s.expect(304, "GET /versions/1", `"v1"`)
		s.expect(200, "GET", `"v2"`)

		s.script.Play(`bob+b object.get {"id":"$card"} draft=draft.id
			bob object.delete {"id":"$draft"}`)
		second := s.expect(200, `PATCH / {"n":4}`, "")
		s.expect(200, "GET", first)
		s.expect(200, "GET /versions/2", first)
		s.expect(412, putCard, first)
		s.expect(412, "DELETE", first)
		s.expect(200, putCard, second)
		s.expect(200, putCard, `"v3"`)

		s.branch = ""
		s.expect(200, patchCard, `"v1"`)
		s.expect(200, "GET", second)
		s.expect(412, putCard, second)
	})
}

func TestTagsOfFiles(t *testing.T) {
	inBothClusters(t, func(_ *testing.T, s *tagStore) {
		const put, get, update = "PUT /files/a {}", "GET /files/a", `PATCH /files/a {"metadata":{"n":1}}`
		s.expect(201, put, "")

		s.hide(`{"metadata.patient":{}}`)
		masked := s.expect(200, update, s.expect(200, get, `"v1"`))
		s.expect(304, get, masked)
		s.expect(200, get, "", "If-Match", masked)
		s.expect(200, get, "", "If-Match", `"v2"`)
		s.expect(206, get, "", "Range", "bytes=1-", "If-Range", masked)

		s.hide("")
		for _, change := range []string{put, update, "DELETE /files/a"} {
			s.expect(412, change, masked)
		}
	})
}

func TestTagsAfterRestores(t *testing.T) {
	s := serveTags(t, testkit.New(t))
	scope := "/v1/scopes/" + s.script.Names["team"]
	s.expect(201, "PUT /files/a {}", "")
	s.hide(`{"pin":{}}`)
	masked := s.expect(200, "GET", "")

	s.incarnation.Store(2)
	s.expect(200, "GET", masked)
	s.expect(412, patchCard, masked)
	s.hide("")

	for read, change := range map[string]string{
		"GET":          putCard,
		"GET /files/a": "PUT /files/a []",
		"GET " + scope: "PATCH " + scope + ` {"name":"other"}`,
	} {
		s.incarnation.Store(2)
		earlier := s.expect(200, read, `"v1"`)
		s.expect(304, read, earlier)

		s.incarnation.Store(3)
		current := s.expect(200, read, earlier)
		s.expect(412, change, earlier)
		s.expect(304, read, s.expect(200, change, earlier+", "+current))
		s.expect(200, change, `"v2"`)
	}

	s.expect(200, "GET /files/a", "", "Range", "bytes=1-", "If-Range", `"v3"`)
	s.expect(412, "GET /files/a", "", "If-Match", `"v3-viewxaaaaaaac"`)
}

func TestRestoresOfOneBackupDiffer(t *testing.T) {
	var ids [2]uint32
	for i := range ids {
		solo := testkit.New(t)
		solo.Clock.Advance(time.Duration(i) * time.Hour)
		solo.Restore(false)

		var err error
		if ids[i], err = gateway.NewInspector(solo.Gateway).RestoreID(t.Context()); err != nil {
			t.Fatal(err)
		}
	}

	if ids[0] == ids[1] {
		t.Errorf("RestoreID returned %d for two restores into the second incarnation, want different IDs", ids[0])
	}
}

// Nodes of the earlier release stop at an entry with views.
func TestTagsAtLevel12MatchByVersion(t *testing.T) {
	s := serveTags(t, testkit.At(t, 12))
	s.hide(`{"pin":{}}`)
	masked := s.expect(200, "GET", `"v1"`)
	s.expect(403, `POST /modify {"if":"data.pin != '1234'"}`, "")

	s.hide("")
	s.expect(200, "GET", masked)
	s.expect(200, patchCard, masked)
}

func TestHiddenConditionIsDenied(t *testing.T) {
	inBothClusters(t, func(_ *testing.T, s *tagStore) {
		modify := `{"id":"` + s.script.Names["card"] + `","if":"data.pin != '1234'","add":{"data.n":1}}`
		s.hide(`{"pin":{"strategy":"omit"}}`)
		s.expect(403, `POST /v1/batch {"operations":[{"op":"object.modify","input":`+modify+`}]}`, "")

		s.script.Play(`bob object.modify ` + modify + ` -> permission-denied items.0.pointer=/if
			bob environment.create {"name":"b","branch":true} b=id
			bob+b object.modify {"id":"$card","if":"data.pin = '1234'"} -> permission-denied items.0.pointer=/if
			flush
			root audit.entries {"outcome":"denied","operation":"object.modify"} -> items.0.target_id=$card
			alice object.get {"id":"$card"} -> version=1`)
	})
}
