package mail_test

import (
	"bytes"
	"crypto/x509"
	"io"
	"net"
	"net/http/httptest"
	netmail "net/mail"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/weir-store/weir/worker/mail"
)

// provider is a mail server that refuses what the servers of Google and Microsoft refuse: a
// client without a proper name, without TLS or without authentication, and headers that
// are not ASCII.
type provider struct {
	mechanisms []string
	// secret is the password, or the access token.
	secret string
	// names are the arguments of EHLO, used the mechanisms that succeeded.
	names, used []string
	messages    []*netmail.Message
	bodies      []string
}

const mailSender = "weir@example.com"

// open starts the server, and returns a client without credentials.
func (p *provider) open(t *testing.T) *mail.Server {
	t.Helper()
	web := httptest.NewTLSServer(nil) // for its certificate
	t.Cleanup(web.Close)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := smtp.NewServer(smtp.BackendFunc(p.greet))
	s.Domain, s.TLSConfig = "example.com", web.TLS.Clone()
	go func() { _ = s.Serve(l) }() // ends with Close
	t.Cleanup(func() { _ = s.Close() })
	roots := x509.NewCertPool()
	roots.AddCert(web.Certificate())
	return &mail.Server{Address: l.Addr().String(), Security: mail.StartTLS, From: mailSender, Roots: roots}
}

var domain = regexp.MustCompile(`^([A-Za-z0-9-]+\.)+[A-Za-z][A-Za-z0-9-]+$`)

// greet refuses localhost, short names and IP addresses that are not literals.
func (p *provider) greet(c *smtp.Conn) (smtp.Session, error) {
	name := c.Hostname()
	literal, closed := strings.CutSuffix(strings.TrimPrefix(strings.TrimPrefix(name, "["), "IPv6:"), "]")
	ip, err := netip.ParseAddr(literal)
	isLiteral := err == nil && closed && strings.HasPrefix(name, "[IPv6:") == ip.Is6()
	if !isLiteral && (!domain.MatchString(name) || strings.HasPrefix(name, "localhost")) {
		return nil, &smtp.SMTPError{Code: 501, EnhancedCode: smtp.EnhancedCode{5, 5, 4}, Message: "Invalid domain name"}
	}
	p.names = append(p.names, name)
	return &submission{provider: p, conn: c}, nil
}

// submission is one session.
type submission struct {
	*provider
	conn  *smtp.Conn
	known bool
}

func (s *submission) Reset()                               { s.known = false }
func (s *submission) Logout() error                        { return nil }
func (s *submission) AuthMechanisms() []string             { return s.mechanisms }
func (s *submission) Rcpt(string, *smtp.RcptOptions) error { return nil }

func (s *submission) Mail(string, *smtp.MailOptions) error {
	if _, secure := s.conn.TLSConnectionState(); !secure {
		return &smtp.SMTPError{Code: 530, EnhancedCode: smtp.EnhancedCode{5, 7, 0}, Message: "Must issue a STARTTLS command first"}
	}
	if !s.known {
		return &smtp.SMTPError{Code: 530, EnhancedCode: smtp.EnhancedCode{5, 7, 57}, Message: "Client not authenticated"}
	}
	return nil
}

func (s *submission) Data(r io.Reader) error {
	text, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	m, err := netmail.ReadMessage(bytes.NewReader(text))
	if err != nil || bytes.ContainsFunc(text, func(r rune) bool { return r > 126 }) {
		return &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 7, 1}, Message: "not RFC 5322 compliant"}
	}
	body, err := io.ReadAll(m.Body)
	s.messages, s.bodies = append(s.messages, m), append(s.bodies, string(body))
	return err
}

// Auth implements smtp.AuthSession.
func (s *submission) Auth(name string) (sasl.Server, error) {
	if !slices.Contains(s.mechanisms, name) {
		return nil, &smtp.SMTPError{Code: 504, EnhancedCode: smtp.EnhancedCode{5, 7, 4}, Message: "Unrecognized authentication type"}
	}
	return &dialog{submission: s, name: name}, nil
}

// dialog is one authentication: PLAIN (RFC 4616), LOGIN (MS-XLOGIN) or XOAUTH2.
type dialog struct {
	*submission
	name    string
	answers []string
}

// Next implements sasl.Server.
func (d *dialog) Next(response []byte) (challenge []byte, done bool, err error) {
	if response != nil {
		d.answers = append(d.answers, string(response))
	}
	given := strings.Join(d.answers, "|")
	want, challenges := "\x00"+mailSender+"\x00"+d.secret, []string{""}
	switch d.name {
	case "LOGIN":
		want, challenges = mailSender+"|"+d.secret, []string{"Username:", "Password:"}
	case "XOAUTH2":
		want = "user=" + mailSender + "\x01auth=Bearer " + d.secret + "\x01\x01"
		if given != want { // the reason comes as a challenge, which the client answers with an empty line
			challenges = []string{"", `{"status":"400","schemes":"Bearer","scope":"https://mail.google.com/"}`}
		}
	}
	if len(d.answers) < len(challenges) {
		return []byte(challenges[len(d.answers)]), false, nil
	}
	if d.known = given == want; !d.known {
		return nil, false, &smtp.SMTPError{Code: 535, EnhancedCode: smtp.EnhancedCode{5, 7, 8}, Message: "not accepted: " + mailSender}
	}
	d.used = append(d.used, d.name)
	return nil, true, nil
}
