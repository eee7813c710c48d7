package mail

import (
	"errors"
	"net/smtp"
	"slices"
	"strings"

	mechanism "github.com/wneessen/go-mail/smtp"
)

// Credentials authenticate a node to a mail server.
type Credentials struct {
	// User is empty if the server needs no authentication.
	User, Password string
	// Token, if not nil, returns the current OAuth 2.0 access token, which replaces
	// the password.
	Token func() (string, error)
}

// authenticate sends the credentials by the mechanism that fits them and the server.
func (a *Credentials) authenticate(c *smtp.Client, token string) error {
	_, list := c.Extension("AUTH")
	offered := strings.Fields(strings.ToUpper(list))
	// The mechanisms would reject a session without TLS; guarded does so for all of them.
	auth := mechanism.PlainAuth("", a.User, a.Password, "", true)
	switch {
	case a.Token != nil:
		auth = mechanism.XOAuth2Auth(a.User, token)
	case slices.Contains(offered, "LOGIN") && !slices.Contains(offered, "PLAIN"):
		auth = mechanism.LoginAuth(a.User, a.Password, "", true)
	}
	return withoutText("AUTH", c.Auth(guarded{auth}))
}

// guarded adapts a mechanism to net/smtp, and sends nothing without TLS to another machine.
type guarded struct{ mechanism.Auth }

// Start implements smtp.Auth.
func (g guarded) Start(server *smtp.ServerInfo) (string, []byte, error) {
	if !server.TLS && !slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, server.Name) {
		return "", nil, errors.New("credentials are not sent without TLS; set --mail-tls")
	}
	return g.Auth.Start(&mechanism.ServerInfo{TLS: server.TLS, Auth: server.Auth})
}

// Next implements smtp.Auth.
func (g guarded) Next(challenge []byte, more bool) ([]byte, error) {
	response, err := g.Auth.Next(challenge, more)
	if err != nil {
		return nil, errors.New("the server sent an unexpected challenge") // err can quote it
	}
	return response, nil
}
