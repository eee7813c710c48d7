package oidc

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// LogoutInput is the input of Logout.
type LogoutInput struct {
	Provider urn.ID `json:"provider" op:"path,compared,max=36" doc:"name of the identity provider"`
	Token    string `json:"logout_token,omitempty" op:"required,secret" doc:"logout token, signed by the provider"`
	// Subject has no text if the token is invalid.
	Subject op.Identifier `json:"subject,omitzero" op:"prepared" doc:"issuer and subject, sealed, and their digests"`
}

// Logout implements OpenID Connect Back-Channel Logout.
var Logout = op.NewCommand(Ops, op.Spec[LogoutInput, op.Nothing]{
	Name:    "logout",
	Since:   feature.IdentityProviders,
	Summary: "End the sessions of a user who logged out at an identity provider.",
	Doc:     "For identity providers: configure this address for back-channel logout. All sessions of the user that started with an identity provider end.",
	Route:   "POST /v1/auth/oidc/{provider}/logout",
	Access:  op.Open("revoke"),
	Faults:  []fault.Code{fault.NotFound, fault.InvalidToken, fault.UpstreamTimeout, fault.DependencyUnavailable, fault.CircuitOpen},
	Example: LogoutInput{Provider: example.Name, Token: "from the provider"},
	Undo:    op.Final("log in again"),
	Options: []op.Option{op.AcceptsForm},
	Alone:   true,
	Relief:  true,
	Needs:   []op.Service{identityProviders},
	Prepare: func(env op.Env, in *LogoutInput) (string, error) {
		var p *Provider
		var ok bool
		if err := env.Look(func(v *op.View) { p, ok = find(v, in.Provider) }); err != nil {
			return "", err
		}
		if !ok {
			return "", op.NotFound()
		}
		subject, err := op.Use[IdentityProviders](env).LogoutSubject(env.Context(), p.client(env), in.Token)
		in.Token = ""
		if err != nil {
			return "", err
		}
		in.Subject, err = p.subjectOf(env, subject)
		return "", err
	},
	Screen: func(v *op.View, in LogoutInput) error {
		if _, ok := find(v, in.Provider); !ok {
			return op.NotFound()
		}
		return nil
	},
	Frozen: op.EndsAccess,
}, func(tx *op.Tx, in LogoutInput) (op.Nothing, error) {
	earlier := len(tx.Records())
	user, _, ok := linked(tx, in.Subject)
	if ok {
		session.EndByMethod(tx, user, method, session.ByProvider)
	}
	if len(tx.Records()) == earlier && isOrg(in.Provider) { // the owner of the provider can sign any number of tokens
		if f := growth.ChargeAnonymous(tx, in.Provider); f != nil {
			return op.Nothing{}, f
		}
	}
	tx.Record(op.Record{Action: "revoke", Entity: "operation", TargetID: "oidc.logout", ScopeID: scopeOf(in.Provider), Metadata: []fault.Member{{Name: "oidc_provider", Value: string(in.Provider)}}})
	return op.Nothing{}, nil
})

// subjectOf returns the identifier for a subject of the provider. For an organization's
// provider it includes the organization: the issuer may be shared, and the organization
// controls the client registration.
func (p *Provider) subjectOf(env op.Env, subject string) (op.Identifier, error) {
	id := p.Issuer + "\n" + subject
	if isOrg(p.Name) {
		id = string(p.Name) + "\n" + id
	}
	return env.Identifier(id)
}
