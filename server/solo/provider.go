package solo

import (
	"context"
	"encoding/json"
	"net/url"

	"github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/fault"
)

// testProviders implements identity providers. The authorization code is a URL query with
// subject, email, verified and name, and one parameter per value of the claim.
type testProviders struct{}

// LoginURL implements oidc.IdentityProviders.
func (testProviders) LoginURL(_ context.Context, c oidc.Client, t oidc.AuthRequest) (string, error) {
	return c.Issuer + "?" + url.Values{"redirect_uri": {t.Redirect}, "state": {t.State}}.Encode(), nil
}

// LogoutSubject implements oidc.IdentityProviders. The token is the subject.
func (testProviders) LogoutSubject(_ context.Context, _ oidc.Client, token string) (string, error) {
	return token, nil
}

// Exchange implements oidc.IdentityProviders.
func (testProviders) Exchange(_ context.Context, c oidc.Client, _ oidc.AuthRequest, code string) (oidc.Claims, error) {
	said, err := url.ParseQuery(code)
	if err != nil || said.Get("subject") == "" {
		return oidc.Claims{}, fault.New(fault.Unauthenticated, "the authorization code is invalid")
	}
	return oidc.Claims{Subject: said.Get("subject"), Email: said.Get("email"), Verified: said.Get("verified") == "true", Name: said.Get("name"), Values: said[c.Claim]}, nil
}

// testDocuments has a metadata document of an OAuth client at every URL.
type testDocuments struct{}

// Fetch implements oauth.Documents.
func (testDocuments) Fetch(_ context.Context, address string) ([]byte, error) {
	return json.Marshal(map[string]any{"client_id": address, "client_name": "Example Chat", "redirect_uris": []string{"https://chat.example.com/callback"}})
}
