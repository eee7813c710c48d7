package launch

import (
	"log/slog"
	"net/url"
	"strings"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/setting"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/server"
	"github.com/weir-store/weir/server/password"
	"github.com/weir-store/weir/server/webauthn"
	"github.com/weir-store/weir/worker/mail"
)

// people returns the configuration for accounts, passwords and e-mail.
func people(s *setting.Server, log *slog.Logger) (server.People, error) {
	p := server.People{
		Registration: auth.Registration{Mode: s.Registration, Shown: s.DevExposeTokens},
		Policy:       password.Policy{Profile: s.PasswordProfile},
		RefreshGrace: s.RefreshGrace,
		Template:     mail.Template{From: s.MailFrom, PublicURL: s.PublicURL, APIURL: s.APIURL},
	}
	if s.BreachFile != "" {
		p.Policy.Breaches = &password.Breaches{Path: s.BreachFile, Closed: s.BreachFail == "closed", Log: log}
	}
	var err error
	if p.Authenticators, err = authenticators(s); err != nil {
		return p, err
	}
	credentials, err := mailCredentials(s)
	if err != nil {
		return p, err
	}
	if p.Policy.Breaches != nil {
		if err := p.Policy.Breaches.Check(); err != nil {
			return p, &failure.UsageError{Key: "--breach-file", Problem: "can't be used: the list " + err.Error(), Fix: "use the SHA-1 hashes of Have I Been Pwned, or your own list sorted by hash with LC_ALL=C sort"}
		}
	}
	switch {
	case s.MailServer != "":
		p.Mail = &mail.Server{Address: s.MailServer, Security: s.MailTLS, EHLO: s.MailEHLO, Credentials: credentials, From: s.MailFrom}
	case s.MailDir != "":
		p.Mail = mail.Folder(s.MailDir)
		return p, checkFolder("--mail-dir", s.MailDir)
	}
	return p, nil
}

// mailCredentials returns the credentials for the mail server. An access token is read again for
// each session, because it expires.
func mailCredentials(s *setting.Server) (mail.Credentials, error) {
	c := mail.Credentials{User: s.MailUser}
	if s.MailToken != "" {
		c.Token = func() (string, error) {
			token, _, err := setting.Text{File: s.MailToken}.Read("mail-oauth-token", "the access token")
			return strings.TrimSpace(token), err
		}
		_, err := c.Token()
		return c, err
	}
	password, _, err := s.MailPassword.Read("mail-password", "the password")
	c.Password = strings.TrimRight(password, "\r\n")
	return c, err
}

// authenticators configures WebAuthn for the origins in the settings. By default it uses the site
// of --public-url, if browsers allow security keys there.
func authenticators(s *setting.Server) (webauthn.Site, error) {
	origins, key := s.KeyOrigins, "--webauthn-origins"
	if page, err := url.Parse(s.PublicURL); err == nil && page.Host != "" && len(origins) == 0 {
		origins = []string{page.Scheme + "://" + strings.ToLower(page.Host)}
	}
	if s.KeyDomain != "" {
		key = "--webauthn-rp-id"
	}
	site, err := webauthn.New(s.KeyDomain, origins)
	if err != nil && (s.KeyDomain != "" || len(s.KeyOrigins) > 0) {
		return site, &failure.UsageError{Key: key, Problem: "can't be used: " + err.Error(), Fix: "set --webauthn-origins to the sites of your pages, and --webauthn-rp-id to their host or a parent domain"}
	}
	return site, nil
}
