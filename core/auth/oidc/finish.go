package oidc

import (
	"crypto/sha256"
	"crypto/subtle"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/urn"
)

const (
	// maxName limits the length of a display name in characters.
	maxName = 255
	// method is the login method of sessions that this package starts.
	method = "oidc"
)

// Back contains the parameters that the browser brings back from an identity provider.
type Back struct {
	Provider urn.ID `json:"provider" op:"path,compared,max=36" doc:"name of the identity provider"`
	State    string `json:"state,omitempty" op:"required,secret" doc:"the state parameter that the provider returned"`
	Code     string `json:"code,omitempty" op:"required,secret" doc:"the code parameter that the provider returned"`
	Secret   string `json:"secret,omitempty" op:"required,secret" doc:"the secret that start returned"`
	// Request is the digest of the state, and User the identity from the provider's ID token.
	Request op.Digest    `json:"trip,omitzero" op:"prepared" doc:"digest of the state"`
	User    ExternalUser `json:"came,omitzero" op:"prepared" doc:"the user according to the provider"`
	// Roles are derived from the claims of the ID token.
	Roles []string `json:"roles,omitempty" op:"prepared,schema=2,since=5" doc:"roles derived from the claims"`
}

// ExternalUser is a user as an identity provider describes them.
type ExternalUser struct {
	Subject op.Identifier `json:"subject" doc:"issuer and subject, sealed, and their digests"`
	// Address is nil unless the provider has verified it.
	Address *op.Identifier `json:"address" doc:"the verified address, sealed, and its digests"`
	// Authoritative is set if the address belongs to a domain that the provider is
	// authoritative for.
	Authoritative bool   `json:"ruled" doc:"whether the provider is authoritative for the address"`
	Name          string `json:"name" doc:"display name"`
}

var exampleBack = Back{Provider: example.Name, State: "from the provider", Code: "from the provider", Secret: "from start"}

// faults are the errors of operations that complete a login at a provider.
var faults = []fault.Code{fault.InvalidToken, fault.Unauthenticated, fault.UpstreamTimeout, fault.DependencyUnavailable, fault.CircuitOpen}

// FinishInput is the input of Finish.
type FinishInput struct {
	Back
	Device string          `json:"device,omitempty" op:"max=128" doc:"name for the session in the list of your sessions"`
	Next   session.Secrets `json:"next,omitzero" op:"prepared" doc:"digests of the tokens"`
}

// Finish logs a user in with an identity provider.
var Finish = op.NewCommand(Ops, op.Spec[FinishInput, auth.LoggedIn]{
	Name:    "finish",
	Schema:  2,
	Since:   feature.IdentityProviders,
	Summary: "Complete a login with an identity provider.",
	Doc: "The provider's jit setting determines whether new users can log in. If a user already has your e-mail address, the login is rejected " +
		"unless the provider is authoritative for the address: log in as before, and link the provider.",
	Route:   "POST /v1/auth/oidc/{provider}/finish",
	Access:  op.Open("login"),
	Faults:  slices.Concat(faults, []fault.Code{fault.AccountDisabled}, invitation.Accept.Faults),
	Example: FinishInput{Back: exampleBack, Device: "laptop"},
	Result:  auth.LoggedIn{Tokens: session.Example},
	Undo:    op.Final("log out"),
	Alone:   true,
	Entry:   true,
	Assemble: func(out *auth.LoggedIn, secret string) {
		if out.SessionID != "" {
			session.Assemble(&out.Tokens, secret)
		}
	},
	Needs: []op.Service{identityProviders},
	Prepare: func(env op.Env, in *FinishInput) (secret string, err error) {
		if err := in.redeem(env); err != nil {
			return "", err
		}
		secret, in.Next = session.Draw(env, "")
		return secret, nil
	},
	Screen: func(v *op.View, in FinishInput) error {
		_, f := in.resolve(v)
		return f.ErrorOrNil()
	},
	Frozen: op.LogsIn,
}, func(tx *op.Tx, in FinishInput) (auth.LoggedIn, error) {
	a, f := in.resolve(tx.View())
	if f != nil {
		return auth.LoggedIn{}, f
	}
	authRequests.Delete(tx.Tx, authRequestKey(in.Request))
	if err := a.join(tx, &in.User); err != nil {
		return auth.LoggedIn{}, err
	}
	if address, ok := a.verifiedAddress(&in.User); ok && identifier.Has(tx, a.user, *address) {
		identifier.MarkVerified(tx, *address)
	}
	if !a.linked {
		endOldestLink(tx, a.user, a.Name)
		in.link(tx, a.user, isOrg(a.Name) && in.User.Authoritative)
	}
	a.assignRoles(tx, in.Roles)
	return auth.CompleteLogin(tx, a.user, method, in.Device, in.Next), nil
})

// redeem exchanges the code for an ID token and removes all secrets from the input. It returns
// no error for an unknown or used state; checks in the log do, so that a retry receives the
// stored reply.
func (b *Back) redeem(env op.Env) error {
	t, state, code := deriveRequest(b.Secret, ""), b.State, b.Code
	b.State, b.Code, b.Secret = "", "", ""
	if subtle.ConstantTimeCompare([]byte(t.State), []byte(state)) != 1 {
		return nil
	}
	b.Request = sha256.Sum256([]byte(t.State))
	var p *Provider
	var invited urn.ID
	if err := env.Look(func(v *op.View) {
		var started *authRequest
		started, p, _ = b.request(v)
		if started != nil {
			t.Redirect, invited = started.Redirect, started.Invitation
		}
	}); err != nil || p == nil {
		return err
	}
	claims, err := op.Use[IdentityProviders](env).Exchange(env.Context(), p.client(env), t, code)
	if err != nil {
		return err
	}
	b.Roles = p.rolesFor(claims.Values)
	return b.User.fill(env, p, claims, invited)
}

// fill sets the fields from the claims of the ID token.
func (c *ExternalUser) fill(env op.Env, p *Provider, claims Claims, invited urn.ID) (err error) {
	if c.Subject, err = p.subjectOf(env, claims.Subject); err != nil {
		return err
	}
	if name := []rune(strings.ToValidUTF8(claims.Name, "")); len(name) > 0 {
		c.Name = string(name[:min(len(name), maxName)])
	}
	address := strings.TrimSpace(claims.Email)
	if !claims.Verified || !auth.IsAddress(address) {
		return nil
	}
	id, err := invitation.Named(env, invited, address)
	c.Address, c.Authoritative = &id, p.isAuthoritative(address)
	return err
}

// request returns the login that was started for the state, and its provider.
func (b *Back) request(v *op.View) (*authRequest, *Provider, *fault.Fault) {
	t, ok := authRequests.Get(v, authRequestKey(b.Request))
	if !ok || t.Provider != b.Provider || v.Time >= t.Until {
		return nil, nil, invalidState()
	}
	p, ok := find(v, t.Provider)
	if !ok || p.Version != t.Version {
		return nil, nil, invalidState()
	}
	return t, p, nil
}

// verifiedRequest returns the same as request, and an error if the provider did not confirm the
// user.
func (b *Back) verifiedRequest(v *op.View) (*authRequest, *Provider, *fault.Fault) {
	if b.User.Subject.Sealed == "" {
		return nil, nil, invalidState()
	}
	return b.request(v)
}

// invalidState returns the same error for a state that is unknown, expired, used, or from
// another browser.
func invalidState() *fault.Fault {
	return fault.New(fault.InvalidToken, "the login is unknown, has expired or is already complete; start again")
}

// login is a login that the provider has confirmed.
type login struct {
	*Provider
	// user is empty if the user is yet to be created.
	user urn.ID
	// linked is set if the external account is already linked to the user.
	linked bool
	// joins is set if the provider's jit setting applies: for new users, and for users who are
	// not members of the provider's organization yet.
	joins      bool
	invitation urn.ID
}

// resolve finds the user for an external account and checks that they can log in.
func (b *Back) resolve(v *op.View) (*login, *fault.Fault) {
	t, p, f := b.verifiedRequest(v)
	if f != nil {
		return nil, f
	}
	a := &login{Provider: p, invitation: t.Invitation}
	user, trusted, known := linked(v, b.User.Subject)
	a.linked = known
	if trusted && !b.User.Authoritative {
		return nil, fault.New(fault.PermissionDenied, "the identity provider is no longer authoritative for your e-mail address; log in with another method, and link the provider again")
	}
	if address, ok := p.verifiedAddress(&b.User); ok && !known {
		// A user who has the address only through an invitation loses it to one who has
		// verified it, as this one has.
		user, known = identifier.Holder(v, *address)
		known = known && (b.User.Authoritative || identifier.IsVerified(v, *address))
		if known && !b.User.Authoritative {
			return nil, fault.New(fault.IdentifierInUse, "a user with your e-mail address already exists; log in as before, and then link the identity provider")
		}
	}
	if known {
		a.user = user
		if !identity.IsActive(v, user) {
			return nil, fault.New(fault.AccountDisabled, "the account is disabled")
		}
	}
	a.joins = !known
	if isOrg(p.Name) {
		if a.joins, f = a.joinsOrg(v); f != nil {
			return nil, f
		}
	}
	if a.joins {
		f = a.checkNewUser(v, &b.User)
	}
	return a, f
}

// verifiedAddress returns the user's address if the provider's verification counts for the
// whole cluster. For the provider of an organization, that requires a domain that a cluster
// administrator has approved.
func (p *Provider) verifiedAddress(c *ExternalUser) (*op.Identifier, bool) {
	return c.Address, c.Address != nil && (c.Authoritative || !isOrg(p.Name))
}

// checkNewUser returns an error if the provider's jit setting does not permit the user to join.
func (a *login) checkNewUser(v *op.View, c *ExternalUser) *fault.Fault {
	switch {
	case a.JIT == jitOff:
		return fault.New(fault.PermissionDenied, "no user is linked to this account; log in as before and link the identity provider, or ask an administrator")
	case a.invitation != "" && (c.Address == nil || !invitation.IsTo(v, a.invitation, *c.Address)):
		return fault.New(fault.IdentifierMismatch, "the invitation was sent to another e-mail address than the one that the identity provider has verified")
	case a.invitation == "" && a.JIT == jitInvite:
		return fault.New(fault.PermissionDenied, "new users need an invitation; start the login with one")
	}
	return nil
}

// join creates the user if necessary and accepts the invitation. At the provider of an
// organization, the user becomes a member of that organization in any case.
func (a *login) join(tx *op.Tx, c *ExternalUser) error {
	if !a.joins {
		a.acceptOffer(tx)
		return nil
	}
	address, proved := a.verifiedAddress(c)
	if a.user == "" {
		user, f := identity.AddRegistered(tx, c.Name)
		if f != nil {
			return f
		}
		a.user = user.ID
		if proved {
			if f := identifier.Bind(tx, user.ID, *address); f != nil {
				return f
			}
		}
	}
	if a.invitation == "" || c.Address == nil {
		return a.addMember(tx)
	}
	caller := tx.Caller
	defer func() { tx.Caller = caller }()
	tx.Caller = op.Caller{ID: a.user, Kind: identity.KindUser}
	if !proved {
		tx.Caller.Host = op.System // the provider has verified the address within this organization
	}
	_, err := op.Execute(invitation.Accept.Operation, tx, invitation.AcceptInput{ID: a.invitation, Named: c.Address})
	return err
}
