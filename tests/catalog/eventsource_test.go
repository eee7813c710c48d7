package catalog_test

import (
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/transport/wire"
)

// finishedStream returns the target of a stream of the inbound events so far.
func (s sender) finishedStream() string {
	s.t.Helper()
	s.Clock.Advance(time.Second)
	until := s.Clock.Now().Format(time.RFC3339Nano)
	s.Clock.Advance(time.Minute)
	s.script(`alice scope.create {"name":"Later"}`)
	return "/v1/events/stream?type=inbound.*&since=2000-01-01T00:00:00Z&until=" + url.QueryEscape(until)
}

func (s sender) stream(target, token, accept, lastID string) (status int, body string) {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.server.URL+target, http.NoBody)
	if err != nil {
		s.t.Fatal(err)
	}
	r.Header = http.Header{"Authorization": {"Bearer " + token}, "Accept": {accept}}
	if lastID != "" {
		r.Header.Set(wire.HeaderLastEventID, lastID)
	}
	answer, err := loopback.Client.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer func() { _ = answer.Body.Close() }() // it is only read
	out, err := io.ReadAll(answer.Body)
	if mediaType := answer.Header.Get("Content-Type"); err != nil || (answer.StatusCode == http.StatusOK) != (mediaType == op.FeedType) {
		s.t.Errorf("status %d with %q: %v", answer.StatusCode, mediaType, err)
	}
	return answer.StatusCode, string(out)
}

// streamed returns the inbound events as the Go client reads them.
func (s sender) streamed() (all []events.Event) {
	s.t.Helper()
	_, body := s.stream(s.finishedStream(), s.tokens["alice"], "*/*", "")
	for decoder := wire.NewFeedDecoder(strings.NewReader(body)); ; {
		messages, err := decoder.Next()
		if err == io.EOF { //nolint:errorlint // a failure may wrap io.EOF
			return all
		} else if err != nil {
			s.t.Fatal(err)
		}
		for _, m := range messages {
			if e := (events.Event{}); m.Kind == op.MessageItem && op.Unmarshal(m.Data, &e) == nil {
				all = append(all, e)
			}
		}
	}
}

func TestEventSource(t *testing.T) {
	t.Parallel()
	s := newSender(t, githubSource)
	s.post(202, "{}")
	target, alice := s.finishedStream(), s.tokens["alice"]
	check := func(token, accept, lastID string, want int, pattern string) []string {
		t.Helper()
		status, body := s.stream(target, token, accept, lastID)
		found := regexp.MustCompile(pattern).FindStringSubmatch(body)
		if status != want || found == nil {
			t.Fatalf("Accept %s: status %d, want %d with %s: %s", accept, status, want, pattern, body)
		}
		return found
	}
	end := check(alice, op.FeedType, "", 200, `(?s)inbound\.github.*event: complete\nid: (\S+)\n`)[1]
	check(alice, op.FeedType, end, 204, `^$`)
	check(alice, "*/*", end, 200, `event: complete\n`)
	check("wrong", op.FeedType, "", 401, `api-key-invalid`)
	check(alice, op.FeedType, "wrong", 400, `invalid-cursor`)
	s.EndStreams()
	check(alice, op.FeedType, end, 200, `^retry: \d+000\nevent: end\nid: `+regexp.QuoteMeta(end)+`\ndata: \{.*"draining".*\}\n\n$`)
	check(alice, "*/*", end, 503, `draining`)
}
