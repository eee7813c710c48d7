package mail_test

import (
	"bytes"
	"io"
	"log/slog"
	"mime"
	"mime/multipart"
	netmail "net/mail"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/auth"
	queue "github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/deadline"
	"github.com/weir-store/weir/worker/mail"
	"github.com/weir-store/weir/worker/notify"
)

const (
	password = "Correct-Horse-7"
	mailDay  = 24 * time.Hour
)

// message is an e-mail as a mail program shows it.
type message struct {
	netmail.Header
	to, subject, text, html string
	at                      time.Time
}

func parse(raw []byte) (m message, err error) {
	parsed, err := netmail.ReadMessage(bytes.NewReader(raw))
	if err != nil {
		return m, err
	}
	m.Header, m.to = parsed.Header, parsed.Header.Get("To")
	if m.subject, err = new(mime.WordDecoder).DecodeHeader(m.Get("Subject")); err != nil {
		return m, err
	}
	if m.at, err = m.Date(); err != nil {
		return m, err
	}
	_, parameters, err := mime.ParseMediaType(m.Get("Content-Type"))
	if err != nil {
		return m, err
	}
	parts := multipart.NewReader(parsed.Body, parameters["boundary"])
	for _, into := range []*string{&m.text, &m.html} {
		part, err := parts.NextPart()
		if err != nil {
			return m, err
		}
		content, err := io.ReadAll(part)
		if err != nil {
			return m, err
		}
		*into = string(content)
	}
	return m, nil
}

var tokenPattern = regexp.MustCompile(`token=([\w.-]+)`)

// token returns the token in the first link of the text that has one.
func (m message) token() string { return tokenPattern.FindStringSubmatch(m.text)[1] }

// mailWorld is a store with the tasks of a leader, and a mail server that runs in virtual time.
type mailWorld struct {
	*testkit.Solo
	t   *testing.T
	log bytes.Buffer
	// owner owns scope and creates its rules and events.
	owner user
	scope string
	// hosted is a host that acts for owner, so its grants are accepted.
	hosted op.Runner

	mu sync.Mutex // guards what follows
	// reply returns the error of an attempt; nil accepts all.
	reply func(to string) error
	inbox []message
}

type user struct {
	op.Runner
	id, address string
}

func mailInWorld(t *testing.T, test func(t *testing.T, w *mailWorld)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.lead(transport(w.receive))
		test(t, w)
		w.Verify()
		if strings.Contains(w.log.String(), "@") {
			t.Errorf("the log contains an address: %s", &w.log)
		}
	})
}

func newWorld(t *testing.T) *mailWorld {
	t.Helper()
	w := &mailWorld{Solo: testkit.New(t), t: t}
	const owner = "usr_01890a5d0c1e7000a0000000000000f1"
	w.owner = user{Runner: w.User(owner), id: owner}
	w.hosted = w.For(w.Host("application"), owner)
	w.scope = w.Call(w.owner, "scope.create", `{"name":"Team"}`)["id"].(string)
	return w
}

func (w *mailWorld) lead(by mail.Transport) {
	log := slog.New(slog.NewTextHandler(&w.log, nil))
	w.Lead(mail.Task(w.Gateway, by, template, log), notify.Task(w.Gateway, new(notify.Totals), log), deadline.Task(w.Gateway, w.Catalog, log))
}

func (w *mailWorld) receive(to string, raw []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.reply != nil {
		if err := w.reply(to); err != nil {
			return err
		}
	}
	m, err := parse(raw)
	if err != nil || m.to != to {
		w.t.Errorf("a message to %s: %v\n%s", to, err, raw)
	}
	w.inbox = append(w.inbox, m)
	return nil
}

// replyWith makes the server reply to each attempt with a code; 0 accepts.
func (w *mailWorld) replyWith(code int, status string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reply = func(string) error {
		reply := &mail.ReplyError{Command: "RCPT", Code: code, Status: status}
		switch code {
		case 0:
			return nil
		case 550:
			return mail.Undeliverable{Err: reply}
		}
		return reply
	}
}

// received lets time pass, and returns the messages since the last call, of which there must be n.
func (w *mailWorld) received(after time.Duration, n int) []message {
	w.t.Helper()
	pass(after)
	w.mu.Lock()
	defer w.mu.Unlock()
	all := w.inbox
	w.inbox = nil
	if len(all) != n {
		w.t.Fatalf("got %d messages, want %d\n%s", len(all), n, &w.log)
	}
	return all
}

// viewer returns a new viewer of the scope with a verified address. Its verification e-mail is discarded.
func (w *mailWorld) viewer(name string) user {
	w.t.Helper()
	u := user{address: name + "@example.com"}
	w.Call(w.Admin(), "cluster.pause", `{}`)
	pending := w.Call(w.As(""), "auth.register", `{"email":%q,"password":%q}`, u.address, password)
	for _, m := range w.mails(queue.ListInput{Kind: queue.Verify}) {
		w.Call(w.Admin(), "outbox.discard", `{"id":%q}`, m.ID)
	}
	w.Call(w.Admin(), "cluster.resume", `{}`)
	w.Call(w.As(""), "auth.verify", `{"token":%q}`, pending["verification_token"])
	session := w.Call(w.As(""), "auth.login", `{"identifier":%q,"password":%q}`, u.address, password)
	me, err := auth.Me.Call(w.t.Context(), w.As(session["access_token"].(string)), auth.MeInput{})
	if err != nil {
		w.t.Fatal(err)
	}
	u.id, u.Runner = string(me.ID), w.As(w.Call(w.Admin(), "key.create", `{"id":%q,"name":"test"}`, me.ID)["token"].(string))
	w.Call(w.hosted, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"viewer"}`, w.scope, u.id)
	return u
}

// rule makes the events of emit with a topic notify the viewers. more contains further members.
func (w *mailWorld) rule(topic, more string) {
	w.t.Helper()
	w.Call(w.owner, "notification_rule.create", `{"event_types":["custom.%s"],"scope_id":%q,"recipients":{"roles":["viewer"]},`+
		`"channels":["in_app","email"],"topic":%q%s}`, topic, w.scope, topic, more)
}

func (w *mailWorld) emit(topics ...string) {
	w.t.Helper()
	for _, topic := range topics {
		w.Call(w.owner, "event.emit", `{"type":"custom.%s","scope_id":%q}`, topic, w.scope)
	}
}

func (w *mailWorld) mails(in queue.ListInput) []queue.Mail {
	w.t.Helper()
	page, err := queue.List.Call(w.t.Context(), w.Admin(), in)
	if err != nil {
		w.t.Fatal(err)
	}
	return page.Items
}

// dead returns the only message that is listed, which must be dead for a reason.
func (w *mailWorld) dead(reason string) queue.Mail {
	w.t.Helper()
	all := w.mails(queue.ListInput{})
	if len(all) != 1 || all[0].Status != outbox.Dead || all[0].Reason != reason {
		w.t.Fatalf("got %+v, want one message that is %s", all, reason)
	}
	return all[0]
}

func (w *mailWorld) totals() (totals outbox.Totals) {
	w.t.Helper()
	if err := w.Look(func(v state.View) error { totals = *outbox.TotalsOf(v, outbox.Mail); return nil }); err != nil {
		w.t.Fatal(err)
	}
	return totals
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in\n%s", part, text)
		}
	}
}
