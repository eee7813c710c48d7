package mail_test

import (
	"context"
	"errors"
	"io"
	"net"
	netmail "net/mail"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-smtp"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/mail"
)

// server is a mail server that refuses or defers some addresses.
type server struct {
	mu       sync.Mutex // guards what follows
	messages []*netmail.Message
	texts    []string
}

type session struct{ *server }

func (s *server) open(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	x := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return session{s}, nil }))
	x.Domain = "example.com"
	go func() { _ = x.Serve(l) }() // ends with Close
	t.Cleanup(func() { _ = x.Close() })
	return l.Addr().String()
}

func (session) Reset()        {}
func (session) Logout() error { return nil }

func (session) Mail(from string, _ *smtp.MailOptions) error {
	if from == "barred@x" {
		return &smtp.SMTPError{Code: 550, Message: "not from you"}
	}
	return nil
}

func (s session) Rcpt(to string, _ *smtp.RcptOptions) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if strings.HasPrefix(to, "deferred@") {
		return &smtp.SMTPError{Code: 451, Message: "later"}
	}
	if strings.HasPrefix(to, "abroad@") {
		return &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 7, 1}, Message: "no relaying to " + to}
	}
	if strings.HasPrefix(to, "nobody@") {
		return &smtp.SMTPError{Code: 550, Message: "no such user: " + to}
	}
	return nil
}

func (s session) Data(r io.Reader) error {
	m, err := netmail.ReadMessage(r)
	if err != nil {
		return err
	}
	text, err := io.ReadAll(m.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.messages, s.texts = append(s.messages, m), append(s.texts, string(text))
	return err
}

// A message reaches a real server with a link that works. Failures are listed without the address.
func TestSender(t *testing.T) {
	s, post := testkit.New(t), &server{}
	for _, name := range []string{"deferred", "ann", "nobody"} {
		register(t, s, name+"@example.com")
	}
	lead(s, &mail.Server{Address: post.open(t), Security: mail.Plain, From: template.From})
	await(t, func() bool { return waiting(t, s) == 1 })
	for status, code := range map[string]string{outbox.Waiting: "451", outbox.Dead: "550"} {
		page, err := outbox.List.Call(t.Context(), s.Admin(), outbox.ListInput{Kind: outbox.Mail, Status: status})
		if err != nil || len(page.Items) != 1 {
			t.Fatalf("%s: %+v, %v", status, page, err)
		}
		if detail := page.Items[0].Error.Detail; !strings.Contains(detail, code) || strings.Contains(detail, "@") {
			t.Errorf("%s: %s", status, detail)
		}
	}
	post.mu.Lock()
	defer post.mu.Unlock()
	if len(post.messages) != 1 {
		t.Fatalf("%d messages came", len(post.messages))
	}
	m := post.messages[0]
	if m.Header.Get("To") != "ann@example.com" || !strings.HasPrefix(m.Header.Get("Message-ID"), "<out_") || !strings.HasSuffix(m.Header.Get("Message-ID"), "@example.com>") {
		t.Errorf("the header is %v", m.Header)
	}
	_, token, ok := strings.Cut(post.texts[0], "https://app.example.com/verify#token=")
	token, _, _ = strings.Cut(token, "\r\n")
	if out, err := auth.Verify.Call(t.Context(), s.As(""), auth.VerifyInput{Token: token}); !ok || err != nil || !out.Verified {
		t.Errorf("%q verifies nothing: %v", post.texts[0], err)
	}
	s.Verify()
}

func await(t *testing.T, holds func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for !holds() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			t.Fatal("it never came to that")
		}
	}
}

func TestTransports(t *testing.T) {
	dir := t.TempDir()
	if err := mail.Folder(dir).Send(t.Context(), "ntf_1", "x", []byte("text")); err != nil {
		t.Fatal(err)
	}
	if b, err := os.ReadFile(filepath.Join(dir, "ntf_1.eml")); err != nil || string(b) != "text" {
		t.Errorf("%q %v", b, err)
	}
	post := &server{}
	at := post.open(t)
	for name, row := range map[string]struct {
		server mail.Server
		to     string
		never  bool
	}{
		"a server that has no TLS":    {mail.Server{Address: at, Security: mail.StartTLS, From: "a@x"}, "b@x", false},
		"one that is not there":       {mail.Server{Address: "127.0.0.1:1", Security: mail.Plain, From: "a@x"}, "b@x", false},
		"no address":                  {mail.Server{Address: at, Security: mail.Plain, From: "a@x"}, "b", true},
		"an address beyond ASCII":     {mail.Server{Address: at, Security: mail.Plain, From: "a@x"}, "jörg@x", true},
		"somebody who is not there":   {mail.Server{Address: at, Security: mail.Plain, From: "a@x"}, "nobody@x", true},
		"a sender that is barred":     {mail.Server{Address: at, Security: mail.Plain, From: "barred@x"}, "b@x", false},
		"a server that relays not":    {mail.Server{Address: at, Security: mail.Plain, From: "a@x"}, "abroad@x", false},
		"a secret for a plain server": {mail.Server{Address: at, Security: mail.Plain, From: "a@x", Credentials: mail.Credentials{User: "u", Password: "p"}}, "b@x", false},
	} {
		var never mail.Undeliverable
		if err := row.server.Send(t.Context(), "ntf_1", row.to, []byte("Subject: x\r\n\r\nx")); err == nil || errors.As(err, &never) != row.never || strings.Contains(err.Error(), row.to) {
			t.Errorf("%s: %v", name, err) // which goes to the log, where addresses have no place
		}
	}
}
