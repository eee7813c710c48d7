package oidc

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	core "github.com/weir-store/weir/core/auth/oidc"
)

// client is a registered client of a provider. It has one authentication method.
type client struct {
	endpoint
	id string
}

// exchange sends a code to the provider and returns the tokens. A code is sent again
// only if the provider was unavailable or rejected the authentication method, so that it has not
// redeemed the code. The method that it accepted is used first from then on.
func (ps *Providers) exchange(ctx context.Context, p *oidc.Provider, c core.Client, t core.AuthRequest, code string) (tokens *oauth2.Token, err error) {
	as := client{endpoint{c.Issuer, c.Outside}, c.ID}
	for _, style := range ps.styles(p, c, as) {
		to := config(p, c, t)
		to.Endpoint.AuthStyle = style
		tokens, err = to.Exchange(ctx, code, oauth2.VerifierOption(t.Verifier))
		var rejected *oauth2.RetrieveError
		if err != nil && !errors.As(err, &rejected) {
			return nil, err
		}
		if err == nil || !isClientRejected(rejected) {
			ps.remember(as, style)
			return tokens, err
		}
	}
	return nil, err
}

// styles returns the authentication methods to try, in order. The first is the one that
// worked before, or one that the metadata of the provider lists; the other is for
// providers whose metadata is wrong.
func (ps *Providers) styles(p *oidc.Provider, c core.Client, as client) []oauth2.AuthStyle {
	if c.Secret == "" {
		return []oauth2.AuthStyle{oauth2.AuthStyleInParams}
	}
	ps.mu.Lock()
	first, known := ps.accepted[as]
	ps.mu.Unlock()
	if !known {
		first = preferred(p)
	}
	if first == oauth2.AuthStyleInParams {
		return []oauth2.AuthStyle{first, oauth2.AuthStyleInHeader}
	}
	return []oauth2.AuthStyle{first, oauth2.AuthStyleInParams}
}

// preferred returns the method that the metadata of a provider asks for; the default is
// client_secret_basic (OpenID Connect Discovery 1.0, section 3).
func preferred(p *oidc.Provider) oauth2.AuthStyle {
	var metadata struct {
		Methods []string `json:"token_endpoint_auth_methods_supported"`
	}
	if err := p.Claims(&metadata); err != nil {
		return oauth2.AuthStyleInHeader
	}
	if slices.Contains(metadata.Methods, "client_secret_post") && !slices.Contains(metadata.Methods, "client_secret_basic") {
		return oauth2.AuthStyleInParams
	}
	return oauth2.AuthStyleInHeader
}

func (ps *Providers) remember(as client, style oauth2.AuthStyle) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if len(ps.accepted) >= maxKnown {
		clear(ps.accepted)
	}
	ps.accepted[as] = style
}

// isClientRejected reports whether a provider rejected the client and not the code.
// Providers that do not find the credentials may call the request invalid.
func isClientRejected(r *oauth2.RetrieveError) bool {
	switch r.ErrorCode {
	case "invalid_client", "unauthorized_client", "invalid_request":
		return true
	case "":
		return r.Response.StatusCode == http.StatusUnauthorized || r.Response.StatusCode == http.StatusBadRequest
	}
	return false
}
