package catalog_test

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/inbox"
	"github.com/weir-store/weir/core/events/signature"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// unpadded is a secret that all schemes accept.
const unpadded = "whsec_YSBzaGFyZWQgc2VjcmV0IQ"

// use creates a source with the name app, to which post sends from then on.
func (s sender) use(scheme string) {
	s.t.Helper()
	in := inbox.CreateInput{Name: "app", ScopeID: urn.ID(s.names["team"]), Scheme: scheme, Secret: unpadded}
	source, err := inbox.Create.Call(s.t.Context(), s.runner("alice"), in)
	if err != nil {
		s.t.Fatal(err)
	}
	s.names["source"] = string(source.ID)
}

// sign returns the headers with which a sender signs a body.
func (s sender) sign(scheme, body string) []string {
	now := strconv.FormatInt(s.Clock.Now().Unix(), 10)
	mac := func(prefix string) []byte {
		sum := canon.HMAC([]byte(unpadded), []byte(prefix+body))
		return sum[:]
	}
	standard := signature.Sign([][]byte{[]byte("a shared secret!")}, "msg_1", s.Clock.Now(), []byte(body))
	return map[string][]string{
		inbox.GitHub:   {"X-Hub-Signature-256", fmt.Sprintf("sha256=%x", mac(""))},
		inbox.Stripe:   {"Stripe-Signature", fmt.Sprintf("t=%s,v1=%x", now, mac(now+"."))},
		inbox.Slack:    {"X-Slack-Request-Timestamp", now, "X-Slack-Signature", fmt.Sprintf("v0=%x", mac("v0:"+now+":"))},
		inbox.Shopify:  {"X-Shopify-Hmac-Sha256", base64.StdEncoding.EncodeToString(mac(""))},
		inbox.Svix:     {"Svix-Id", "msg_1", "Svix-Timestamp", now, "Svix-Signature", standard},
		inbox.Standard: {"Webhook-Id", "msg_1", "Webhook-Timestamp", now, "Webhook-Signature", standard},
	}[scheme]
}

// received returns the events of the current source.
func (s sender) received() []events.Event {
	s.t.Helper()
	return s.listEvents(s.runner("alice"), `{"type":"inbound.*","target_id":"`+s.names["source"]+`"}`)
}

// failures returns the status and the count of each recent failure of the current source.
func (s sender) failures() (all string) {
	s.t.Helper()
	source, err := inbox.Get.Call(s.t.Context(), s.runner("alice"), inbox.Input{ID: urn.ID(s.names["source"])})
	if err != nil {
		s.t.Fatal(err)
	}
	if source.RecentFailures != nil {
		for _, f := range *source.RecentFailures {
			all += fmt.Sprintf("%d:%d ", f.Status, f.Count)
		}
	}
	return strings.TrimSpace(all)
}

func TestPresets(t *testing.T) {
	t.Parallel()
	s := newSender(t, githubSource)
	const event, contentType = "X-GitHub-Event", "Content-Type"
	payload := func(data string) string { return "payload=" + url.QueryEscape(data) }
	for _, c := range []struct {
		scheme, body string
		headers      []string
		status       int
		name, data   string
	}{
		{inbox.GitHub, `{"a":1}`, []string{event, "pull_request"}, 202, "app.pull_request", ""},
		{inbox.GitHub, payload(`{"a":1}`), []string{event, "push", contentType, formType}, 202, "app.push", `{"a":1}`},
		{inbox.GitHub, `{"a":1}`, []string{contentType, formType}, 202, "app", ""},
		{inbox.Stripe, `{"id":"evt_1","type":"invoice.paid"}`, nil, 202, "app.invoice.paid", ""},
		{inbox.Slack, `{"event":{"type":"app_mention"},"event_id":"Ev1","type":"event_callback"}`, nil, 202, "app.app_mention", ""},
		{inbox.Slack, "command=%2Fdeploy&text=a+b", []string{contentType, formType}, 200, "app.command.deploy", `{"command":"/deploy","text":"a b"}`},
		{inbox.Slack, payload(`{"type":"block_actions"}`), []string{contentType, formType}, 200, "app.block_actions", `{"type":"block_actions"}`},
		{inbox.Shopify, `{"id":820982911946154508}`, []string{"X-Shopify-Topic", "orders/create", "X-Shopify-Event-Id", "1"}, 202, "app.orders.create", ""},
		{inbox.Svix, `{"type":"User.Created"}`, nil, 202, "app.user.created", ""},
		{inbox.Standard, `[{"a":1},2]`, nil, 202, "app", ""},
		{inbox.Standard, `{"type":"a.b"}`, []string{contentType, "application/cloudevents+json; charset=utf-8"}, 202, "app", ""},
		{inbox.Standard, "b=1;&b=2%&&c&a=%C3%A4", []string{contentType, formType}, 202, "app", `{"a":"ä","b":["1;","2%"],"c":""}`},
	} {
		s.use(c.scheme)
		headers := append(s.sign(c.scheme, c.body), c.headers...)
		s.post(401, c.body+" ", headers...)
		if out := s.post(c.status, c.body, headers...); c.status == 200 && len(out) > 0 {
			t.Errorf("Slack would show %s", out)
		}
		s.post(200, c.body, headers...)
		if c.data == "" {
			c.data = c.body
		}
		if got := s.received(); len(got) != 1 || got[0].Type != "inbound."+c.name || string(*got[0].Data) != c.data {
			t.Errorf("%s %s: %s %+v", c.scheme, c.body, typesOf(got), got)
		}
	}
	s.Verify()
}

func TestSlackChallenge(t *testing.T) {
	t.Parallel()
	s := newSender(t, githubSource)
	s.use(inbox.Slack)
	const body = `{"type":"url_verification","challenge":"3eZbrw1a"}`
	s.post(401, body)
	if got := member(t, s.post(200, body, s.sign(inbox.Slack, body)...), "challenge"); got != "3eZbrw1a" {
		t.Errorf("challenge %q", got)
	}
	s.post(200, "ssl_check=1&token=a", "Content-Type", formType)
	if got := s.received(); len(got) != 0 {
		t.Errorf("events %+v", got)
	}
}

func TestTypeHeader(t *testing.T) {
	t.Parallel()
	s := newSender(t, githubSource+"\n"+`alice inbox.update {"id":"$source","type_header":"X-Event"}`)
	for _, name := range []string{"push", "Merge Request", "", s.Root} {
		s.post(202, "{}", "X-Event", name, events.HeaderHops, "4")
	}
	s.script(`alice inbox.update {"id":"$source","type_header":null}`)
	s.post(202, "[]", "X-Event", "push")
	var got []string
	for _, e := range s.received() {
		got = append(got, fmt.Sprint(strings.TrimPrefix(e.Type, "inbound."), ":", e.Hops))
	}
	if want := "[github.push:4 github.merge_request:4 github:4 github:4 github:0]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestLargeMessages(t *testing.T) {
	t.Parallel()
	s := newSender(t, githubSource)
	bodies := []string{sized(457_000), sized(1 << 20), "{}"}
	for _, body := range bodies {
		s.post(202, body)
	}
	listed, streamed := s.received(), s.streamed()
	if len(listed) != len(bodies) || len(streamed) != len(bodies) {
		t.Fatalf("%d events are listed and %d streamed", len(listed), len(streamed))
	}
	for i, body := range bodies {
		if string(*listed[i].Data) != body {
			t.Errorf("%d of %d bytes are listed", len(*listed[i].Data), len(body))
		}
		if e := streamed[i]; e.DataOmitted != (i == 1) || e.DataOmitted != (e.Data == nil) || e.Data != nil && string(*e.Data) != body {
			t.Errorf("the stream has wrong data for %d bytes; omitted: %v", len(body), e.DataOmitted)
		}
	}
	s.Clock.Advance(91 * 24 * time.Hour)
	if n := s.RunDeadlines("event_data"); n == 0 {
		t.Error("no data has expired")
	}
	s.Verify()
}

func TestSourceShowsFailures(t *testing.T) {
	t.Parallel()
	s := newSender(t, githubSource)
	const private = "private"
	for _, send := range []func(){
		func() { s.post(401, `{"a":"private"}`, "X-Hub-Signature-256", private) },
		func() { s.post(413, sized(1<<20+1)) },
		func() { s.post(415, "{}", "Content-Type", "text/"+private) },
		func() { s.post(415, `{"private":1,"private":2}`) },
		func() { s.post(401, "{}", "X-Hub-Signature-256", "") },
	} {
		s.Clock.Advance(time.Second)
		send()
	}
	if got, want := s.failures(), "401:2 415:1 415:1 413:1"; got != want || s.logged(0, private) > 0 {
		t.Errorf("got %s, want %s; %d log entries have a part of a request", got, want, s.logged(0, private))
	}
	s.Clock.Advance(7 * 24 * time.Hour)
	if got := s.failures(); got != "" {
		t.Errorf("after a week: %s", got)
	}
}

func TestWrongSignaturesBlockOnlyThemselves(t *testing.T) {
	t.Parallel()
	s := newSender(t, githubSource+"\n"+`root limit.set {"name":"write","limit":2,"window_seconds":3600,"class":"write"}`)
	const address = "192.0.2.1:9"
	send := func(body, secret string) error {
		_, err := s.Run(t.Context(), &op.Call{Op: "inbox.receive", Address: address, Input: fmt.Appendf(nil,
			`{"id":%q,"body":%q,"headers":{"x-hub-signature-256":"%x"}}`, s.names["source"], body, canon.HMAC([]byte(secret), []byte(body)))})
		return err
	}
	for i := range 150 {
		want := fault.Unauthenticated
		if i >= 60 {
			want = fault.RateLimited
		}
		if err := send("{}", "wrong"); !fault.Is(err, want) {
			t.Fatalf("wrong signature %d: %v", i, err)
		}
	}
	for i := range 5 {
		if err := send(fmt.Sprintf("[%d]", i), inboxSecret); err != nil {
			t.Errorf("valid signature %d: %v", i, err)
		}
	}
	if got := s.failures(); got != "401:150" {
		t.Errorf("failures: %s", got)
	}
	login := &op.Call{Op: "auth.login", Address: address, Input: op.JSON(`{"identifier":"alice@example.com","password":"Wrong-Horse-7"}`)}
	if _, err := s.Run(t.Context(), login); !fault.Is(err, fault.Unauthenticated) {
		t.Errorf("login: %v", err)
	}
	s.use(inbox.GitHub)
	if err := send("{}", "wrong"); !fault.Is(err, fault.Unauthenticated) {
		t.Errorf("another source: %v", err)
	}
}
