package mail_test

import (
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/emersion/go-smtp"

	queue "github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/worker/mail"
)

// relay is a mail server with chosen replies that counts its sessions.
type relay struct {
	// rcpt and data return the replies; nil accepts. n counts the messages of the session, from 1.
	rcpt func(to string) error
	data func(c *smtp.Conn, n int) error

	mu                         sync.Mutex // guards what follows
	sessions, open, peak, most int
	ids                        []string
}

func (r *relay) start(t *testing.T) *mail.Server {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := smtp.NewServer(smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.sessions++
		return &relaySession{relay: r, conn: c}, nil
	}))
	go func() { _ = s.Serve(l) }() // ends with Close
	t.Cleanup(func() { _ = s.Close() })
	return &mail.Server{Address: l.Addr().String(), Security: mail.Plain, From: template.From}
}

type relaySession struct {
	*relay
	conn     *smtp.Conn
	messages int
}

func (*relaySession) Reset()                               {}
func (*relaySession) Logout() error                        { return nil }
func (*relaySession) Mail(string, *smtp.MailOptions) error { return nil }

func (s *relaySession) Rcpt(to string, _ *smtp.RcptOptions) error {
	if s.rcpt == nil {
		return nil
	}
	return s.rcpt(to)
}

func (s *relaySession) Data(r io.Reader) error {
	s.count(1)
	defer s.count(-1)
	raw, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	m, err := parse(raw)
	s.messages++
	if err != nil {
		return err
	}
	s.mu.Lock()
	s.ids, s.most = append(s.ids, m.Get("Message-ID")), max(s.most, s.messages)
	s.mu.Unlock()
	if s.data == nil {
		return nil
	}
	return s.data(s.conn, s.messages)
}

func (r *relay) count(n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open += n
	r.peak = max(r.peak, r.open)
}

func TestSessionsAreShared(t *testing.T) {
	w, r := newWorld(t), &relay{}
	var first sync.WaitGroup // the first four messages wait for each other
	var arrived sync.Map
	first.Add(4)
	r.data = func(c *smtp.Conn, _ int) error {
		r.mu.Lock()
		early := r.sessions <= 4
		r.mu.Unlock()
		if _, seen := arrived.LoadOrStore(c, true); !seen && early {
			first.Done()
			first.Wait()
		}
		return nil
	}
	for _, name := range strings.Fields("a b c d e f g h") {
		w.viewer(name)
	}
	w.rule("billing", "")
	w.emit(strings.Fields(strings.Repeat("billing ", 60))...)
	w.lead(r.start(t))
	await(t, func() bool { return w.totals().Sent == 480 })
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.ids) != 480 || r.peak != 4 || r.most > 100 || r.sessions > 40 {
		t.Errorf("%d messages in %d sessions, %d at once, up to %d in one", len(r.ids), r.sessions, r.peak, r.most)
	}
}

func TestRepliesToRecipients(t *testing.T) {
	replies := map[string]struct {
		code     int
		enhanced smtp.EnhancedCode
		status   string
		reason   string
	}{
		"a": {550, smtp.EnhancedCode{5, 1, 1}, "5.1.1", outbox.Refused},
		"b": {551, smtp.NoEnhancedCode, "", ""},
		"c": {553, smtp.EnhancedCode{5, 1, 3}, "5.1.3", outbox.Refused},
		"d": {550, smtp.EnhancedCode{5, 7, 1}, "5.7.1", ""},
		"e": {552, smtp.EnhancedCode{5, 2, 2}, "5.2.2", ""},
		"f": {452, smtp.EnhancedCode{4, 2, 2}, "4.2.2", ""},
	}
	w, names := newWorld(t), map[string]string{}
	for name := range replies {
		names[w.viewer(name).id] = name
	}
	w.rule("billing", "")
	w.emit("billing")
	w.lead((&relay{rcpt: func(to string) error {
		return &smtp.SMTPError{Code: replies[to[:1]].code, EnhancedCode: replies[to[:1]].enhanced, Message: "not for " + to}
	}}).start(t))
	await(t, func() bool { totals := w.totals(); return totals.Refused == 2 && totals.Failed >= 4 })
	for _, m := range w.mails(queue.ListInput{Kind: queue.Notification}) {
		want := replies[names[string(m.RecipientID)]]
		if m.Reason != want.reason || m.Error.SMTPCode != want.code || m.Error.EnhancedStatus != want.status || strings.Contains(m.Error.Detail, "not for") {
			t.Errorf("got %+v, %+v; want %+v", m, m.Error, want)
		}
	}
	if got := w.Call(w.Admin(), "mail.suppressions", `{}`)["items"].([]any); len(got) != 1 || w.totals().Sent != 0 {
		t.Errorf("suppressed %v; %+v", got, w.totals())
	}
}

// A message without a reply to DATA is sent again with its Message-ID. So is one that is deferred there.
func TestFailureAfterData(t *testing.T) {
	for _, fail := range []func(c *smtp.Conn) error{
		func(c *smtp.Conn) error { return c.Conn().Close() },
		func(*smtp.Conn) error { return &smtp.SMTPError{Code: 451, EnhancedCode: smtp.EnhancedCode{4, 3, 0}} },
	} {
		w, r := newWorld(t), &relay{}
		var once sync.Once
		r.data = func(c *smtp.Conn, _ int) (err error) {
			once.Do(func() { err = fail(c) })
			return err
		}
		register(t, w.Solo, "ann@example.com")
		w.lead(r.start(t))
		await(t, func() bool { return w.totals().Failed == 1 })
		w.Clock.Advance(outbox.PolicyOf(outbox.Mail).Longest)
		register(t, w.Solo, "bob@example.com")
		await(t, func() bool { return w.totals().Sent == 2 })
		r.mu.Lock()
		if len(r.ids) != 3 || r.ids[0] != r.ids[1] || r.ids[1] == r.ids[2] {
			t.Errorf("the server got %v", r.ids)
		}
		r.mu.Unlock()
	}
}

// The status 5.1.1 does not suppress the address here, since it can concern any address in the message.
func TestRejectionAfterDataIsFinal(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	register(t, w.Solo, "ann@example.com")
	w.lead((&relay{data: func(*smtp.Conn, int) error {
		return &smtp.SMTPError{Code: 554, EnhancedCode: smtp.EnhancedCode{5, 1, 1}}
	}}).start(t))
	await(t, func() bool { totals := w.totals(); return totals.Refused+totals.Failed > 0 })
	if m := w.dead(outbox.Refused); m.Error.SMTPCode != 554 || len(w.Call(w.Admin(), "mail.suppressions", `{}`)["items"].([]any)) != 0 {
		t.Errorf("got %+v, or a suppression", m.Error)
	}
}

// A session that the server has ended while it was idle costs no attempt.
func TestEndedSessionIsReplaced(t *testing.T) {
	w, sessions := newWorld(t), make(chan *smtp.Conn, 2)
	w.lead((&relay{data: func(c *smtp.Conn, _ int) error { sessions <- c; return nil }}).start(t))
	for i, name := range []string{"ann", "bob"} {
		register(t, w.Solo, name+"@example.com")
		await(t, func() bool { return int(w.totals().Sent) == i+1 })
		_ = (<-sessions).Close() // the node may have ended it already
	}
	if totals := w.totals(); totals.Failed != 0 {
		t.Errorf("got %+v", totals)
	}
}
