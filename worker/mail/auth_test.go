package mail_test

import (
	"context"
	"log/slog"
	"mime"
	"net"
	netmail "net/mail"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/mail"
)

var (
	google    = []string{"LOGIN", "PLAIN", "XOAUTH2", "PLAIN-CLIENTTOKEN", "OAUTHBEARER", "XOAUTH"}
	microsoft = []string{"LOGIN", "XOAUTH2"}
)

func TestAuthentication(t *testing.T) {
	for name, row := range map[string]struct {
		mechanisms      []string
		password, token string
		used, problem   string
	}{
		"Google, password":          {google, "secret", "", "PLAIN", ""},
		"Google, token":             {google, "", "secret", "XOAUTH2", ""},
		"Microsoft, password":       {microsoft, "secret", "", "LOGIN", ""},
		"Microsoft, token":          {microsoft, "", "secret", "XOAUTH2", ""},
		"wrong password for PLAIN":  {google, "wrong", "", "", "AUTH with 535 5.7.8"},
		"wrong password for LOGIN":  {microsoft, "wrong", "", "", "AUTH with 535 5.7.8"},
		"expired token":             {google, "", "expired", "", "AUTH with 535 5.7.8"},
		"a token that is not taken": {[]string{"PLAIN"}, "", "secret", "", "AUTH with 504 5.7.4"},
	} {
		t.Run(name, func(t *testing.T) {
			p := &provider{mechanisms: row.mechanisms, secret: "secret"}
			s := p.open(t)
			s.User, s.Password = mailSender, row.password
			if row.token != "" {
				s.Token = func() (string, error) { return row.token, nil }
			}
			err := s.Send(t.Context(), "ntf_1", "ann@example.com", []byte("Subject: x\r\n\r\nx"))
			if used := strings.Join(p.used, " "); used != row.used || (err == nil) != (row.problem == "") {
				t.Errorf("%q was used: %v", used, err)
			}
			if err != nil && (!strings.HasSuffix(err.Error(), row.problem) || strings.Contains(err.Error(), "@")) {
				t.Error(err) // which is logged
			}
		})
	}
}

func TestEHLO(t *testing.T) {
	for configured, sent := range map[string]string{
		"": "", "weir.example.com": "weir.example.com", "10.0.0.7": "[10.0.0.7]", "fd00::7": "[IPv6:fd00::7]",
	} {
		p := &provider{mechanisms: google, secret: "secret"}
		s := p.open(t)
		s.EHLO, s.User, s.Password = configured, mailSender, "secret"
		if err := s.Send(t.Context(), "ntf_1", "ann@example.com", []byte("Subject: x\r\n\r\nx")); err != nil || sent != "" && !slices.Contains(p.names, sent) {
			t.Errorf("%q is sent as %q: %v", configured, p.names, err)
		}
	}
	s := (&provider{}).open(t)
	s.EHLO = "localhost"
	if err := s.Send(t.Context(), "ntf_1", "ann@example.com", nil); err == nil || !strings.HasSuffix(err.Error(), "EHLO with 501 5.5.4") {
		t.Errorf("localhost: %v", err)
	}
}

// transport is a function that delivers messages.
type transport func(to string, message []byte) error

func (f transport) Send(_ context.Context, _ urn.ID, to string, message []byte) error {
	return f(to, message)
}

func TestMessagesInAnyScript(t *testing.T) {
	s, p := testkit.New(t), &provider{mechanisms: google, secret: "secret"}
	if _, err := auth.Register.Call(t.Context(), s.As(""), auth.RegisterInput{Email: "ann@例え.テスト", Password: "Correct-Horse-7"}); err != nil {
		t.Fatal(err)
	}
	const from = `"Bücherei Zürich, 図書館" <weir@bücher.example>`
	server := p.open(t)
	server.User, server.Password, server.From = mailSender, "secret", from
	ctx, cancel := context.WithCancel(t.Context())
	task := mail.Task(s.Gateway, transport(func(to string, message []byte) error {
		defer cancel()
		return server.Send(t.Context(), "ntf_1", to, message)
	}), mail.Template{From: from, PublicURL: "https://bücher.example:8443/größe"}, slog.New(slog.DiscardHandler))
	_ = task.Run(ctx) // the error comes from the context
	if len(p.messages) != 1 {
		t.Fatalf("%d messages arrived", len(p.messages))
	}
	header := p.messages[0].Header
	sentBy, err := (&netmail.AddressParser{WordDecoder: new(mime.WordDecoder)}).Parse(header.Get("From"))
	if err != nil || sentBy.Name != "Bücherei Zürich, 図書館" || sentBy.Address != "weir@xn--bcher-kva.example" || header.Get("To") != "ann@xn--r8jz45g.xn--zckzah" {
		t.Errorf("the header is %v: %v", header, err)
	}
	if link := "\r\nhttps://xn--bcher-kva.example:8443/gr%C3%B6%C3%9Fe/verify#token="; !strings.Contains(p.bodies[0], link) {
		t.Errorf("no link in %q", p.bodies[0])
	}
}

// A reply that is not SMTP is not logged either.
func TestMalformedReply(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	go func() {
		if c, err := l.Accept(); err == nil {
			_, _ = c.Write([]byte("ann@example.com is unknown\r\n")) // the client reports a failure
			_ = c.Close()
		}
	}()
	s := mail.Server{Address: l.Addr().String(), Security: mail.Plain, From: mailSender}
	if err := s.Send(t.Context(), "ntf_1", "ann@example.com", nil); err == nil || strings.Contains(err.Error(), "ann") {
		t.Error(err)
	}
}
