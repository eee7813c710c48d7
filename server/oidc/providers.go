// Package oidc calls the OpenID Connect providers at which users log in. It only accepts
// tokens that were signed for this cluster and this login.
package oidc

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	core "github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/worker/outbound"
)

const (
	// knownFor is how long the metadata of a provider is cached.
	knownFor = time.Hour
	// maxKnown bounds the providers in the cache.
	maxKnown = 1024
	// maxAnswer bounds the response of a provider, in bytes.
	maxAnswer = 1 << 20
)

// Providers implements oidc.IdentityProviders of core/auth. It is safe for concurrent use.
type Providers struct {
	// trusted calls providers that an administrator of the cluster configured or allowed in a
	// private network, and user the other providers of organizations.
	trusted, user *http.Client
	log           *slog.Logger

	mu    sync.Mutex // guards the fields below
	known map[endpoint]provider
	// accepted are the authentication methods that providers accepted.
	accepted map[client]oauth2.AuthStyle
}

// endpoint is a provider and the HTTP client for it, which its metadata keeps.
type endpoint struct {
	issuer  string
	outside bool
}

// provider is the cached metadata of a provider.
type provider struct {
	*oidc.Provider
	until time.Time
}

// New returns Providers that call through the HTTP clients of the node.
func New(c outbound.Config, log *slog.Logger) *Providers {
	return &Providers{
		log: log, known: map[endpoint]provider{}, accepted: map[client]oauth2.AuthStyle{},
		trusted: outbound.New(c, outbound.Destination{Internal: true, MaxAnswer: maxAnswer, Retry: outbound.RetrySafe}),
		user:    outbound.New(c, outbound.Destination{User: true, MaxAnswer: maxAnswer, Retry: outbound.RetrySafe}),
	}
}

// LoginURL returns the address of the provider's login page.
func (ps *Providers) LoginURL(ctx context.Context, c core.Client, t core.AuthRequest) (string, error) {
	ctx, cancel := ps.begin(ctx, c)
	defer cancel()
	p, err := ps.find(ctx, c)
	if err != nil {
		return "", err
	}
	options := []oauth2.AuthCodeOption{oauth2.S256ChallengeOption(t.Verifier), oidc.Nonce(t.Nonce)}
	if c.Form {
		options = append(options, oauth2.SetAuthURLParam("response_mode", "form_post"))
	}
	return config(p, c, t).AuthCodeURL(t.State, options...), nil
}

// Exchange exchanges the code of a finished login for the claims about the user.
func (ps *Providers) Exchange(ctx context.Context, c core.Client, t core.AuthRequest, code string) (core.Claims, error) {
	ctx, cancel := ps.begin(ctx, c)
	defer cancel()
	p, err := ps.find(ctx, c)
	if err != nil {
		return core.Claims{}, err
	}
	tokens, err := ps.exchange(ctx, p, c, t, code)
	if err != nil {
		return core.Claims{}, ps.failed(ctx, c.Issuer, err)
	}
	raw, _ := tokens.Extra("id_token").(string)
	id, err := p.Verifier(&oidc.Config{ClientID: c.ID}).Verify(ctx, raw)
	if err != nil {
		if ctx.Err() == nil {
			ps.log.Warn("identity provider returned an invalid token", "issuer", c.Issuer, "error", err)
			return core.Claims{}, unconfirmed(err)
		}
		return core.Claims{}, ps.failed(ctx, c.Issuer, err)
	}
	if subtle.ConstantTimeCompare([]byte(id.Nonce), []byte(t.Nonce)) != 1 {
		return core.Claims{}, unconfirmed(errors.New("the token belongs to another login"))
	}
	var received claims
	if err := received.add(id.Claims); err != nil {
		return core.Claims{}, unconfirmed(err)
	}
	if received.lacks(c.Claim) && p.UserInfoEndpoint() != "" {
		// Many providers return more claims for the access token.
		info, err := p.UserInfo(ctx, oauth2.StaticTokenSource(tokens))
		if err != nil {
			return core.Claims{}, ps.failed(ctx, c.Issuer, err)
		}
		if info.Subject != id.Subject {
			return core.Claims{}, unconfirmed(errors.New("the claims belong to another user"))
		}
		if err := received.add(info.Claims); err != nil {
			return core.Claims{}, unconfirmed(err)
		}
	}
	return core.Claims{Subject: id.Subject, Email: received.Email, Verified: bool(received.Verified), Name: received.Name, Values: received.values(c.Claim)}, nil
}

// LogoutSubject verifies a logout token and returns its subject. It rejects tokens that only
// name a session at the provider, because Weir does not know those.
func (ps *Providers) LogoutSubject(ctx context.Context, c core.Client, token string) (subject string, err error) {
	ctx, cancel := ps.begin(ctx, c)
	defer cancel()
	p, err := ps.find(ctx, c)
	if err != nil {
		return "", err
	}
	logout, err := p.Verifier(&oidc.Config{ClientID: c.ID}).VerifyLogout(ctx, token)
	switch {
	case err != nil && ctx.Err() != nil:
		return "", ps.failed(ctx, c.Issuer, err)
	case err != nil:
		return "", fault.New(fault.InvalidToken, "the token is not a valid logout token of the provider").Wrap(err)
	case logout.Subject == "":
		return "", fault.New(fault.InvalidToken, "the logout token has no subject; configure the provider to include the sub claim")
	}
	return logout.Subject, nil
}

// claims are the claims that Weir uses. A missing claim has its zero value.
type claims struct {
	Email    string       `json:"email"`
	Verified flexibleBool `json:"email_verified"`
	Name     string       `json:"name"`
	all      map[string]json.RawMessage
}

// add adds claims from another source. An e-mail address replaces the previous one together
// with email_verified, which only applies to the address beside it.
func (c *claims) add(from func(any) error) error {
	more := claims{Name: c.Name}
	if err := errors.Join(from(&more), from(&c.all)); err != nil {
		return err
	}
	c.Name = more.Name
	if more.Email != "" {
		c.Email, c.Verified = more.Email, more.Verified
	}
	return nil
}

// lacks reports whether the e-mail address or a claim is missing.
func (c *claims) lacks(claim string) bool {
	return c.Email == "" || claim != "" && c.all[claim] == nil
}

// values returns the texts of a claim, which may be a string or a list.
func (c *claims) values(claim string) (texts []string) {
	var one string
	if json.Unmarshal(c.all[claim], &one) == nil {
		return []string{one}
	}
	var several []any
	_ = json.Unmarshal(c.all[claim], &several) // other types have no values
	for _, x := range several {
		if text, ok := x.(string); ok {
			texts = append(texts, text)
		}
	}
	return texts
}

// flexibleBool is a boolean that some providers encode as a string.
type flexibleBool bool

// UnmarshalJSON implements json.Unmarshaler.
func (t *flexibleBool) UnmarshalJSON(b []byte) error {
	*t = string(b) == "true" || string(b) == `"true"`
	return nil
}

func config(p *oidc.Provider, c core.Client, t core.AuthRequest) *oauth2.Config {
	return &oauth2.Config{
		ClientID: c.ID, ClientSecret: c.Secret, Endpoint: p.Endpoint(), RedirectURL: t.Redirect, Scopes: append([]string{oidc.ScopeOpenID}, c.Scopes...),
	}
}

func (ps *Providers) begin(ctx context.Context, c core.Client) (context.Context, context.CancelFunc) {
	by := ps.trusted
	if c.Outside {
		by = ps.user
	}
	return context.WithTimeout(oidc.ClientContext(ctx, by), by.Timeout)
}

// find returns the metadata of a provider.
func (ps *Providers) find(ctx context.Context, c core.Client) (*oidc.Provider, error) {
	at := endpoint{c.Issuer, c.Outside}
	ps.mu.Lock()
	p, ok := ps.known[at]
	ps.mu.Unlock()
	if ok && time.Now().Before(p.until) {
		return p.Provider, nil
	}
	found, err := oidc.NewProvider(ctx, c.Issuer)
	if err != nil {
		return nil, ps.failed(ctx, c.Issuer, err)
	}
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if len(ps.known) >= maxKnown {
		clear(ps.known)
	}
	ps.known[at] = provider{found, time.Now().Add(knownFor)}
	return found, nil
}

// failed returns the fault for a failed call of a provider.
func (ps *Providers) failed(ctx context.Context, issuer string, err error) error {
	var rejected *oauth2.RetrieveError
	var slow net.Error
	switch f, ok := fault.Of(err); {
	case ok && f.Code == fault.ValidationFailed:
		ps.log.Warn("provider address not allowed", "issuer", issuer, "error", f)
		return fault.New(fault.DependencyUnavailable, "the provider can't be called: %s", f.Detail).At(f.Items[0]).Wrap(err)
	case ok:
		return f // of the circuit breaker
	case errors.Is(ctx.Err(), context.Canceled):
		return ctx.Err()
	case ctx.Err() != nil || errors.As(err, &slow) && slow.Timeout():
		return fault.New(fault.UpstreamTimeout, "the identity provider did not respond in time; try again, or use another login method").Wrap(err)
	case errors.As(err, &rejected) && rejected.ErrorCode == "invalid_grant":
		return unconfirmed(err)
	}
	cause := err
	if rejected != nil { // the rest of the response must not be logged
		cause = fmt.Errorf("rejected with %q, status %d", rejected.ErrorCode, rejected.Response.StatusCode)
	}
	ps.log.Warn("identity provider unavailable", "issuer", issuer, "error", cause)
	return fault.New(fault.DependencyUnavailable, "the identity provider is unavailable; try again, or use another login method").With("retry_after", int64(5)).Wrap(err)
}

// unconfirmed returns the fault for a user whom the provider does not confirm.
func unconfirmed(err error) error {
	return fault.New(fault.Unauthenticated, "the identity provider did not confirm your login; start again").Wrap(fmt.Errorf("oidc: %w", err))
}
