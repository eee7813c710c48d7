package catalog_test

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/inbox"
	"github.com/weir-store/weir/core/events/signature"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/loopback/weirclient"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
)

const (
	formType     = "application/x-www-form-urlencoded"
	inboxSecret  = "a shared secret"
	githubSource = `alice inbox.create {"name":"github","scope_id":"$team","scheme":"hmac_sha256_hex","secret":"` + inboxSecret +
		`","signature_header":"X-Hub-Signature-256","id_header":"X-GitHub-Delivery"} source=id`
)

// sender is another system that sends webhooks to a store over HTTP.
type sender struct {
	*scenarioStore
	server *httptest.Server
}

func newSender(t *testing.T, script string) sender {
	t.Helper()
	return serve(t, seeded(t, script))
}

func serve(t *testing.T, p *scenarioStore) sender {
	t.Helper()
	s, err := transport.NewServer(transport.Config{Sets: []*op.Set{inbox.Ops, events.Ops}, Runner: p.Gateway, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(s.Handler)
	t.Cleanup(server.Close)
	return sender{p, server}
}

// post sends a body with a valid signature and further headers, and returns the response. A rejected request must not
// enter the log, except as a failure of its source.
func (s sender) post(want int, body string, headers ...string) op.JSON {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.server.URL+"/v1/inbox/"+s.names["source"]+"?from=github", strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("X-Hub-Signature-256", fmt.Sprintf("sha256=%x", canon.HMAC([]byte(inboxSecret), []byte(body))))
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	length := s.Length()
	answer, err := loopback.Client.Do(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer func() { _ = answer.Body.Close() }() // it is only read
	out, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != want || want >= 400 && s.logged(length, "inbox.receive") > 0 {
		s.t.Errorf("status %d, want %d; %d log entries; %s %v", answer.StatusCode, want, s.Length()-length, out, err)
	}
	return out
}

// logged returns the number of log entries from an index on that contain a text.
func (s sender) logged(from int, text string) (n int) {
	for _, e := range s.EntriesFrom(from) {
		if bytes.Contains(e, []byte(text)) {
			n++
		}
	}
	return n
}

func TestInboundMessageArrivesOnce(t *testing.T) {
	s := newSender(t, githubSource)
	const body, delivery = "{\r\n\t\"z\": 1.10, \"a\": \"\\u00e4\"\r\n}\n", "X-GitHub-Delivery"
	first := member(t, s.post(202, body, delivery, "one", "Authorization", "Basic dXNlcg=="), "event_id")
	s.Clock.Advance(23 * time.Hour)
	if again := s.post(200, body, delivery, "one"); string(again) != `{"event_id":"`+first+`","duplicate":true}` {
		t.Errorf("repeated: %s", again)
	}
	s.post(202, body, delivery, "two")
	s.post(202, body)
	s.post(200, body)
	s.Clock.Advance(2 * time.Hour)
	s.post(202, body, delivery, "one")
	s.RunDeadlines("inbox_message")
	s.post(200, body, delivery, "one")
	got := s.listEvents(s.runner("bob"), `{"type":"inbound.github","scope_id":"`+s.names["team"]+`"}`)
	if len(got) != 4 || string(got[0].ID) != first || got[0].ActorID != "alice" || string(*got[0].Data) != `{"a":"ä","z":1.10}` {
		t.Errorf("a member sees %+v", got)
	}
	if got := s.listEvents(s.runner("bob"), `{"type":"inbound.*"}`); len(got) != 0 {
		t.Errorf("a member that has not accepted the scope sees %+v", got)
	}
	if got := s.listEvents(s.runner("zoe"), `{"type":"inbound.*"}`); len(got) != 0 {
		t.Errorf("an outsider sees %+v", got)
	}
	for _, text := range []string{inboxSecret, "sha256=", "Basic"} {
		if s.logged(0, text) > 0 {
			t.Errorf("the log contains %q", text)
		}
	}
	s.Verify()
}

// sized returns an object of n bytes.
func sized(n int) string { return `{"a":"` + strings.Repeat("x", n-len(`{"a":""}`)) + `"}` }

func nested(n int) string { return strings.Repeat(`{"a":`, n) + "1" + strings.Repeat("}", n) }

// members returns an object with n names.
func members(n int) string {
	fifty := strings.ReplaceAll(nested(50), "a", "") + ","
	return `{"a":[` + strings.Repeat(fifty, (n-1)/50) + nested((n-1)%50) + "]}"
}

// Nodes of earlier releases must be able to apply each message.
func TestInboundBelowLevel11(t *testing.T) {
	t.Parallel()
	p := play(t, testkit.At(t, 10), nil, scenario{})
	p.tokens["alice"] = p.Token("alice")
	p.script(`alice scope.create {"name":"Team"} team=id` + "\n" + githubSource)
	s := serve(t, p)
	for body, status := range map[string]int{
		members(canon.MaxKeys - 3): 202, members(canon.MaxKeys - 2): 422,
		sized(64 << 10): 202, sized(64<<10 + 1): 413, nested(63): 202, nested(64): 422, "[]": 422,
	} {
		s.post(status, body)
	}
	for _, option := range []string{`"scheme":"github"`, `"type_header":"X-Event"`} {
		if _, err := s.run(parse(`alice inbox.create {"name":"a","scope_id":"$team",`+option+`}`), ""); !fault.Is(err, fault.FeatureLevel) {
			t.Errorf("%s: %v", option, err)
		}
	}
	if got := s.failures(); got != "" || s.logged(0, "inbox.report")+s.logged(0, `"content"`) > 0 {
		t.Errorf("the log has entries of level 11; failures: %s", got)
	}
}

func TestInboundRefusals(t *testing.T) {
	s := newSender(t, githubSource)
	for body, status := range map[string]int{
		members(3 * canon.MaxKeys): 202, sized(1<<20 + 1): 413, nested(64): 202, nested(65): 422, "\uFEFF{}": 202, `{"$result":[0,"id"]}`: 202,
		"": 415, "a=1": 415, "{\"a\":\"\xff\"}": 415, "1": 422, `{"a":"` + s.Root + `"}`: 422,
	} {
		s.post(status, body)
	}
	s.post(415, "{}", "Content-Type", "text/plain")
	s.post(415, "a=%ff", "Content-Type", formType)
	s.post(422, "a="+strings.ReplaceAll(s.Root, "_", "%5F"), "Content-Type", formType)
	s.post(413, "a="+strings.Repeat(`"`, 1<<20-2), "Content-Type", formType)
	s.post(422, "{}", events.HeaderHops, "5")
	s.post(401, "{}", "X-Hub-Signature-256", "")
	s.post(401, "{}", "X-Hub-Signature-256", strings.Repeat("0", 64))
	s.script(`alice scope.freeze {"id":"$team"}`)
	s.post(409, "{}")
	s.script(`alice inbox.update {"id":"$source","secret":"another secret"}`)
	s.post(401, "{}")
	s.script(`alice inbox.archive {"id":"$source"}`)
	s.post(404, "{}")
}

func TestInboundStandardWebhooks(t *testing.T) {
	s := newSender(t, `alice inbox.create {"name":"billing","scope_id":"$team"} source=id secret=secret`)
	store, err := weirclient.New([]string{s.server.URL}, "")
	k, malformed := signature.Key(s.names["secret"])
	if err != nil || malformed != nil {
		t.Fatal(err, malformed)
	}
	send := func(age time.Duration) (inbox.Receipt, error) {
		const body = `{ "n": 1 }`
		at := s.Clock.Now().Add(-age)
		return inbox.Receive.Call(t.Context(), store, inbox.ReceiveInput{ID: urn.ID(s.names["source"]), SignedRequest: op.SignedRequest{Body: body, Headers: map[string]string{
			"webhook-id": "msg_1", "webhook-timestamp": strconv.FormatInt(at.Unix(), 10),
			"webhook-signature": signature.Sign([][]byte{[]byte("old"), k}, "msg_1", at, []byte(body)),
		}}})
	}
	for _, age := range []time.Duration{6 * time.Minute, -6 * time.Minute} {
		if _, err := send(age); !fault.Is(err, fault.Unauthenticated) {
			t.Errorf("age %s: %v", age, err)
		}
	}
	for i, age := range []time.Duration{4 * time.Minute, 0} {
		if got, err := send(age); err != nil || got.Duplicate != (i == 1) {
			t.Errorf("age %s: %+v, %v", age, got, err)
		}
	}
}

func TestSourceRefusals(t *testing.T) {
	p := seeded(t, strings.Repeat(githubSource+"\n", 100))
	const create = ` inbox.create {"scope_id":"$team","name":`
	for line, want := range map[string]fault.Code{
		githubSource:                                           fault.LimitExceeded,
		"bob" + create + `"a"}`:                                fault.PermissionDenied,
		"alice" + create + `"GitHub"}`:                         fault.ValidationFailed,
		"alice" + create + `"a","secret":"not base64"}`:        fault.ValidationFailed,
		"alice" + create + `"a","scheme":"hmac_sha256_hex"}`:   fault.ValidationFailed,
		`alice inbox.update {"id":"$source","id_header":"a:"}`: fault.ValidationFailed,
		"alice" + create + `"a","type_header":"Cookie"}`:       fault.ValidationFailed,
		"alice" + create + `"a","scheme":"svix","secret":"!"}`: fault.ValidationFailed,
		`bob inbox.get {"id":"$source"}`:                       fault.NotFound,
		`bob inbox.archive {"id":"$source"}`:                   fault.NotFound,
	} {
		if _, err := p.run(parse(line), ""); !fault.Is(err, want) {
			t.Errorf("%s: %v, want %s", line, err, want)
		}
	}
	p.script(`alice inbox.archive {"id":"$source"}` + "\n" + githubSource)
}

// Below their feature level, commands treat new entities like unknown ones, as the other nodes of a mixed cluster do.
func TestNewEntitiesAreUnknownAtOldLevels(t *testing.T) {
	p := play(t, testkit.At(t, feature.Events.Level()-1), nil, scenario{})
	for entity, prefix := range map[string]string{inbox.Entity: "inb", "webhook": "whk"} {
		_, err := p.run(parse(`root rollback.create {"entity":"`+entity+`","target":"`+prefix+`_01890a5d0c1e7000a000000000000060","at":"1"}`), "")
		if err == nil || !strings.Contains(err.Error(), "unknown entity type") {
			t.Errorf("%s: %v", entity, err)
		}
	}
}
