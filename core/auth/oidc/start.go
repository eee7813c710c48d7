package oidc

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

const (
	// requestLifetime is the time that a user has to log in at the provider.
	requestLifetime = 10 * state.Minute
	// maxExpired is the number of expired requests that one command deletes.
	maxExpired = 16
	// secretSize is in bytes.
	secretSize = 32
)

// authRequest is a login that was started and has not returned from the provider yet.
type authRequest struct {
	// State is the digest of the state parameter.
	State    op.Digest `cbor:"1,keyasint"`
	Provider urn.ID    `cbor:"2,keyasint"`
	// Version is the provider's; the login fails if its configuration has changed.
	Version    uint64     `cbor:"3,keyasint"`
	Redirect   string     `cbor:"4,keyasint"`
	Invitation urn.ID     `cbor:"5,keyasint,omitempty"`
	Until      state.Time `cbor:"6,keyasint"`
}

var byEnd = state.IndexOn(key.IssuerTripEnd, func(t *authRequest) []any { return []any{t.Until, string(t.State[:])} })

var authRequests = state.NewTable(state.Spec[authRequest]{
	Space:   key.IssuerTrip,
	Key:     func(t *authRequest) key.Key { return authRequestKey(t.State) },
	Indexes: []*state.Index[authRequest]{byEnd},
})

func authRequestKey(s op.Digest) key.Key { return state.Key(key.IssuerTrip, string(s[:])) }

// deleteExpired deletes some of the requests that have expired.
func deleteExpired(tx *op.Tx) {
	var over []op.Digest
	for t := range byEnd.Under(tx) {
		if t.Until > tx.Time() {
			break
		}
		over = append(over, t.State)
		if len(over) == maxExpired {
			break
		}
	}
	for _, s := range over {
		authRequests.Delete(tx.Tx, authRequestKey(s))
	}
}

// deriveRequest derives state, nonce and code verifier from the secret, so that only its holder
// can complete the login. None of them reveals the others.
func deriveRequest(secret, redirect string) AuthRequest {
	part := func(name string) string {
		sum := sha256.Sum256([]byte(name + " " + secret))
		return base64.RawURLEncoding.EncodeToString(sum[:])
	}
	return AuthRequest{Redirect: redirect, State: part("state"), Nonce: part("nonce"), Verifier: part("verifier")}
}

// client returns the client settings for requests to the provider.
func (p *Provider) client(env op.Env) Client {
	secret, _ := env.Unseal(p.Secret) // if the key is no longer available, the provider rejects the client
	return Client{Issuer: p.Issuer, ID: p.ClientID, Secret: secret, Scopes: p.Scopes, Form: p.Form, Claim: p.Claim, Outside: isOrg(p.Name) && !p.Private}
}

// StartInput is the input of Start.
type StartInput struct {
	Provider   urn.ID `json:"provider" op:"path,compared,max=36" doc:"name of the identity provider"`
	Redirect   string `json:"redirect_uri,omitempty" op:"query,max=2048" doc:"redirect URI, one of those configured for the provider; the first one if absent"`
	Invitation urn.ID `json:"invitation,omitempty" op:"query,id=inv" doc:"ID of an invitation to your e-mail address, which the login accepts"`
	// State is the digest of the state parameter, and Version the version of the provider's
	// configuration.
	State   op.Digest `json:"state,omitzero" op:"prepared" doc:"digest of the state"`
	Version uint64    `json:"version,omitempty" op:"prepared" doc:"version of the provider"`
}

// Started is a login that was started.
type Started struct {
	URL      string `json:"authorization_url,omitempty" doc:"URL at which the user logs in; open it in a browser"`
	State    string `json:"state,omitempty" doc:"the state parameter that the provider will return"`
	Secret   string `json:"secret,omitempty" doc:"secret that completes the login; keep it until then and do not share it"`
	Redirect string `json:"redirect_uri" doc:"the URI to which the provider redirects the browser, with code and state"`
	Expires  int64  `json:"expires_in" doc:"seconds until the login expires"`
}

// Start begins a login with an identity provider.
var Start = op.NewCommand(Ops, op.Spec[StartInput, Started]{
	Name:    "start",
	Since:   feature.IdentityProviders,
	Summary: "Start a login with an identity provider.",
	Doc: "For applications that complete the login themselves: open authorization_url, and send what the provider returns to finish, together with the secret. " +
		"A GET request to the same address redirects the browser to the provider and back to callback.",
	Route:   "POST /v1/auth/oidc/{provider}/start",
	Access:  op.Open("login"),
	Faults:  []fault.Code{fault.NotFound, fault.ValidationFailed, fault.UpstreamTimeout, fault.DependencyUnavailable, fault.CircuitOpen},
	Example: StartInput{Provider: example.Name},
	Result:  Started{URL: example.Issuer + "/authorize?client_id=weir", State: strings.Repeat("x", 43), Secret: strings.Repeat("y", 43), Redirect: example.Redirects[0], Expires: int64(requestLifetime / state.Second)},
	Undo:    auth.AttemptUndo,
	Alone:   true,
	Entry:   true,
	Needs:   []op.Service{identityProviders},
	Prepare: func(env op.Env, in *StartInput) (secret string, err error) {
		var p *Provider
		var redirect string
		var f *fault.Fault
		if err := env.Look(func(v *op.View) { p, redirect, f = in.target(v) }); err != nil {
			return "", err
		}
		if f != nil {
			return "", f
		}
		secret = base64.RawURLEncoding.EncodeToString(env.Random(secretSize))
		t := deriveRequest(secret, redirect)
		in.State, in.Version = sha256.Sum256([]byte(t.State)), p.Version
		address, err := op.Use[IdentityProviders](env).LoginURL(env.Context(), p.client(env), t)
		return strings.Join([]string{address, t.State, secret}, " "), err
	},
	Screen: func(v *op.View, in StartInput) error {
		_, _, f := in.target(v)
		return f.ErrorOrNil()
	},
	Assemble: func(out *Started, secret string) {
		if parts := strings.Split(secret, " "); len(parts) == 3 {
			out.URL, out.State, out.Secret = parts[0], parts[1], parts[2]
		}
	},
	Frozen: op.LogsIn,
}, func(tx *op.Tx, in StartInput) (Started, error) {
	_, redirect, f := in.target(tx)
	if f != nil {
		return Started{}, f
	}
	deleteExpired(tx)
	authRequests.Put(tx.Tx, &authRequest{
		State: in.State, Provider: in.Provider, Version: in.Version, Redirect: redirect, Invitation: in.Invitation, Until: tx.Time() + requestLifetime,
	})
	tx.Record(op.Record{Action: "login", Entity: "operation", TargetID: "oidc.start", ScopeID: scopeOf(in.Provider), Metadata: []fault.Member{{Name: "oidc_provider", Value: string(in.Provider)}}})
	return Started{Redirect: redirect, Expires: int64(requestLifetime / state.Second)}, nil
})

// target returns the provider and the redirect URI to use.
func (in *StartInput) target(v state.View) (*Provider, string, *fault.Fault) {
	p, ok := find(v, in.Provider)
	if !ok {
		return nil, "", fault.New(fault.NotFound, "unknown identity provider; GET /v1/auth/oidc/providers lists them")
	}
	redirect, f := p.redirectTo(in.Redirect)
	return p, redirect, f
}
