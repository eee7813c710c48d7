//go:build e2e

package acceptance_test

import (
	"context"
	"errors"
	"io"
	"net"
	"net/mail"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
)

// post is the mail server of the nodes.
var post mailbox

// mailbox stores the received messages.
type mailbox struct {
	mu      sync.Mutex // guards letters
	letters []letter
}

// letter is a delivered message. Duplicate deliveries have the same id.
type letter struct{ to, id, subject, text string }

// open starts the server and configures it for the nodes.
func (m *mailbox) open() (*smtp.Server, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	for name, value := range map[string]string{"WEIR_MAIL_SERVER": l.Addr().String(), "WEIR_MAIL_TLS": "plain", "WEIR_MAIL_USER": "weir", "WEIR_MAIL_PASSWORD": mailPassword, "WEIR_MAIL_FROM": "weir@example.com"} {
		if err := os.Setenv(name, value); err != nil {
			return nil, err
		}
	}
	s := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return &delivery{box: m}, nil }))
	s.Domain, s.AllowInsecureAuth = "example.com", true // on loopback
	go func() { _ = s.Serve(l) }()                      // ends with Close
	return s, nil
}

// delivery is one connection of a node.
type delivery struct {
	box   *mailbox
	to    string
	known bool
}

// mailPassword is the password for the mail server. Nodes must not send it to any other
// server.
const mailPassword = "password-of-the-mail-server"

// AuthMechanisms implements smtp.AuthSession.
func (d *delivery) AuthMechanisms() []string { return []string{sasl.Plain} }

// Auth implements smtp.AuthSession.
func (d *delivery) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, user, password string) error {
		if d.known = user == "weir" && password == mailPassword; !d.known {
			return smtp.ErrAuthFailed
		}
		return nil
	}), nil
}

func (d *delivery) Reset()                                    { d.to = "" }
func (d *delivery) Logout() error                             { return nil }
func (d *delivery) Mail(string, *smtp.MailOptions) error      { return nil }
func (d *delivery) Rcpt(to string, _ *smtp.RcptOptions) error { d.to = to; return nil }

func (d *delivery) Data(r io.Reader) error {
	m, err := mail.ReadMessage(r)
	if err != nil {
		return err
	}
	text, err := io.ReadAll(m.Body)
	if err != nil {
		return err
	}
	if m.Header.Get("To") != d.to || !d.known {
		return errors.New("sent to somebody else, or by nobody")
	}
	planted.add("mailed token", tokenIn(string(text)))
	d.box.mu.Lock()
	defer d.box.mu.Unlock()
	d.box.letters = append(d.box.letters, letter{d.to, m.Header.Get("Message-ID"), m.Header.Get("Subject"), string(text)})
	return nil
}

// to returns the messages to an address without duplicates.
func (m *mailbox) to(address string) (found []letter) {
	m.mu.Lock()
	defer m.mu.Unlock()
	seen := map[string]bool{}
	for _, l := range m.letters {
		if strings.EqualFold(l.to, address) && !seen[l.id] {
			seen[l.id] = true
			found = append(found, l)
		}
	}
	return found
}

var tokenLine = regexp.MustCompile(`(?m)^[A-Za-z0-9_-]{86}\r?$`)

// await waits for the n-th message to an address and returns it with its token.
func (m *mailbox) await(t *testing.T, address string, n int) (l letter, token string) {
	t.Helper()
	until(t, "a letter to "+address, func(context.Context) bool { return len(m.to(address)) >= n })
	l = m.to(address)[n-1]
	return l, tokenIn(l.text)
}

func tokenIn(letter string) string { return strings.TrimSpace(tokenLine.FindString(letter)) }
