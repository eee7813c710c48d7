//go:build e2e

package main

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/weir-store/weir/tests/loopback"
)

// tokenServer is a mail server that takes any access token, and reports it.
type tokenServer chan string

func (tokenServer) Reset()                               {}
func (tokenServer) Logout() error                        { return nil }
func (tokenServer) Mail(string, *smtp.MailOptions) error { return nil }
func (tokenServer) Rcpt(string, *smtp.RcptOptions) error { return nil }
func (tokenServer) AuthMechanisms() []string             { return []string{"XOAUTH2"} }
func (s tokenServer) Auth(string) (sasl.Server, error)   { return s, nil }

func (tokenServer) Data(r io.Reader) error {
	_, err := io.Copy(io.Discard, r)
	return err
}

// Next implements sasl.Server.
func (s tokenServer) Next(response []byte) (challenge []byte, done bool, err error) {
	s <- string(response)
	return nil, true, nil
}

// A program that renews the access token only replaces its file.
func TestAccessTokenForMail(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	tokens := make(tokenServer, 10)
	s := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return tokens, nil }))
	s.AllowInsecureAuth = true     // on loopback
	go func() { _ = s.Serve(l) }() // ends with Close
	defer func() { _ = s.Close() }()

	p := newProgram(t)
	file := filepath.Join(p.home, "token")
	renew := func(token string) {
		t.Helper()
		if err := os.WriteFile(file, []byte(token+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	renew("first")
	d := p.startDev("--mail-server", l.Addr().String(), "--mail-tls", "plain", "--mail-user", "weir@example.com", "--mail-oauth-token-file", file)
	for _, token := range []string{"first", "second"} {
		renew(token)
		r, err := loopback.Client.Post(d.URL+"/v1/auth/register", "application/json", strings.NewReader(`{"email":"`+token+`@example.com","password":"Correct-Horse-7"}`))
		if err != nil || r.Body.Close() != nil || r.StatusCode >= 300 {
			t.Fatal(r, err)
		}
		select {
		case got := <-tokens:
			if !strings.Contains(got, "auth=Bearer "+token+"\x01") {
				t.Errorf("authenticated with %q", got)
			}
		case <-time.After(30 * time.Second):
			t.Fatal("no message was sent")
		}
	}
}
