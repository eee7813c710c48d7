package auth

import (
	"crypto/sha256"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/urn"
)

// RegisterInput is the input of Register.
type RegisterInput struct {
	Email       string        `json:"email,omitempty" op:"required,personal,min=3" doc:"your e-mail address; you log in with it"`
	Password    string        `json:"password,omitempty" op:"required,secret" doc:"your password; it must comply with the password policy"`
	DisplayName string        `json:"display_name,omitempty" op:"max=255" doc:"display name"`
	Invitation  urn.ID        `json:"invitation,omitempty" op:"id=inv" doc:"ID of an invitation that was sent to this address"`
	Invited     string        `json:"invitation_token,omitempty" op:"secret" doc:"token of the invitation"`
	Proof       *op.Digest    `json:"proof,omitempty" op:"prepared" doc:"digest of the invitation's token"`
	Named       op.Identifier `json:"named,omitzero" op:"prepared" doc:"the address, sealed, and its digests"`
	Hash        string        `json:"hash,omitempty" op:"prepared" doc:"hash of the password"`
	Token       IssuedToken   `json:"token,omitzero" op:"prepared" doc:"the token to send"`
}

// VerificationPending is the reply whether the address has an account or not.
type VerificationPending struct {
	Status string `json:"status" doc:"verification_pending"`
	Token  string `json:"verification_token,omitempty" doc:"the token that was sent; only if the node is configured to return it for tests"`
}

var verificationPending = VerificationPending{Status: "verification_pending"}

// Register stores a registration until its address is verified; only then is the user created.
// A later registration of the same address replaces it.
var Register = op.NewCommand(Ops, op.Spec[RegisterInput, VerificationPending]{
	Name:      "register",
	Since:     feature.Accounts,
	Summary:   "Register with an e-mail address and a password.",
	Doc:       "An e-mail with a link is sent to the address. The link works once, within 24 hours. The reply does not reveal whether the address already has an account; in that case, its owner is notified. With an invitation and its token, the user also becomes a member of the organization after verification.",
	Route:     "POST /v1/auth/register",
	Status:    202,
	Access:    op.Open("register"),
	Faults:    slices.Concat([]fault.Code{fault.PasswordPolicy, fault.PermissionDenied, fault.ValidationFailed}, invitation.Accept.Faults),
	Example:   RegisterInput{Email: "alice@example.com", Password: "Correct-Horse-7", DisplayName: "Alice"},
	Result:    verificationPending,
	Undo:      op.Final(fault.Reason("it ends by itself unless the address is verified", "the registration expires unless the address is verified")),
	Alone:     true,
	Normalize: func(in *RegisterInput) *fault.Fault { return identifier.CheckVisible("email", in.Email) },
	Validate:  func(in *RegisterInput) *fault.Fault { return identifier.CheckAddress(in.Email) },
	Needs:     []op.Service{passwords, registration},
	Prepare: func(env op.Env, in *RegisterInput) (secret string, err error) {
		if f := admits(op.Use[Registration](env).Mode, in.Invitation != ""); f != nil {
			return "", f
		}
		if err = in.hashPassword(env, strings.TrimSpace(in.Email)); err != nil {
			return "", err
		}
		invited := in.Invited
		in.Email, in.Password, in.Invited = "", "", ""
		if in.Invitation != "" {
			proof := op.Digest(sha256.Sum256([]byte(invited)))
			in.Proof = &proof
		}
		secret, in.Token, err = issueToken(env, in.Named.Login)
		return tokenInReply(env, secret), err
	},
	Screen:   func(v *op.View, in RegisterInput) error { return checkInvitation(v, &in) },
	Assemble: func(out *VerificationPending, secret string) { out.Token = secret },
}, func(tx *op.Tx, in RegisterInput) (VerificationPending, error) {
	if err := checkInvitation(tx.View(), &in); err != nil {
		return VerificationPending{}, err
	}
	p := pendingRegistration{Identifier: in.Named, Password: in.Hash, Name: in.DisplayName, Invitation: in.Invitation, Proof: in.Proof}
	loginStateOf(tx, in.Named.Login).register(tx, p, in.Token)
	recordAttempt(tx, "register", "auth.register")
	return verificationPending, nil
})

// admits returns an error if the registration mode does not permit this registration.
func admits(mode string, invited bool) *fault.Fault {
	if mode == RegistrationOpen || mode == RegistrationInvite && invited {
		return nil
	}
	return fault.New(fault.PermissionDenied, "registration is closed or requires an invitation; ask an administrator")
}

// checkInvitation returns an error if the invitation is not valid for the registration. Its
// token does not verify the address, because the sender of the invitation knows the token too.
func checkInvitation(v *op.View, in *RegisterInput) error {
	switch {
	case in.Invitation == "":
		return nil
	case v.Caller.ID != "":
		return fault.New(fault.PreconditionFailed, "you already have an account; accept the invitation while logged in")
	}
	if err := invitation.Accept.Screen(v, invitation.AcceptInput{ID: in.Invitation, Digest: in.Proof}); err != nil {
		return err
	}
	if !invitation.IsTo(v, in.Invitation, in.Named) {
		return fault.New(fault.IdentifierMismatch, "the invitation was sent to another e-mail address")
	}
	return nil
}

// register stores a registration and sends the message to verify its address, which voids the
// previous one. If too many messages were sent, nothing changes; otherwise, repeated requests
// could void each link before it is opened. A registration for an address with an account is
// stored too, so that login attempts do not reveal the account.
func (x *loginState) register(tx *op.Tx, p pendingRegistration, token IssuedToken) {
	if !x.Verifications.Allow(tx.Time()) {
		return
	}
	if before := x.pending(tx.Time()); before != nil && feature.ContestedRegistrations.Enabled(tx) {
		p.Contested = before.Contested || before.Password != p.Password
	}
	p.Token = mailedToken{token.Digest, tx.Time() + tokenLifetime}
	x.Pending = &p
	x.save(tx)
	l := mail.Message{Kind: mail.Verify, To: p.Identifier.Sealed, Token: token.Sealed, Until: p.Token.Until}
	if holder, text, taken := identifier.Verified(tx, p.Identifier); taken && identifier.IsVerified(tx, p.Identifier) {
		l.Kind, l.To, l.Token, l.RecipientID = mail.AccountExists, text, "", holder
	}
	mail.Enqueue(tx, l)
}

// hashPassword checks the password of a registration and sets its hash. If the same password is
// already stored for a pending registration, it reuses that hash.
func (in *RegisterInput) hashPassword(env op.Env, address string) error {
	if f := op.Use[Passwords](env).Judge(in.Password, address); f != nil {
		return f
	}
	err := op.Inspect(env, func(v *op.View) error {
		id, err := identifierOf(v, env, address, invitation.Stored(v, in.Invitation))
		in.Named = invitation.Match(v, env, in.Invitation, id, address)
		if p := loginStateOf(v, in.Named.Login).pending(v.Time); p != nil {
			in.Hash = p.Password
		}
		return err
	})
	if err != nil {
		return err
	}
	if in.Hash != "" {
		if same, _, err := op.Use[Passwords](env).Matches(env.Context(), in.Hash, in.Password); same || err != nil {
			return err
		}
	}
	in.Hash, err = op.Use[Passwords](env).Hash(env.Context(), in.Password)
	return err
}

// hashNewPassword checks a password against the policy and returns its hash.
func hashNewPassword(env op.Env, password, identifier string) (string, error) {
	if f := op.Use[Passwords](env).Judge(password, identifier); f != nil {
		return "", f
	}
	return op.Use[Passwords](env).Hash(env.Context(), password)
}

// tokenInReply returns the token if the node is configured for tests, else "".
func tokenInReply(env op.Env, token string) string {
	if !op.Use[Registration](env).Shown {
		return ""
	}
	return token
}

// ResendInput is the input of Resend.
type ResendInput struct {
	Email string        `json:"email,omitempty" op:"required,personal,min=3" doc:"the e-mail address that you registered"`
	Named op.Identifier `json:"named,omitzero" op:"prepared" doc:"the address, sealed, and its digests"`
	Token IssuedToken   `json:"token,omitzero" op:"prepared" doc:"the token to send"`
}

// Resend sends the message that verifies a registration again, with a new link.
var Resend = op.NewCommand(Ops, op.Spec[ResendInput, VerificationPending]{
	Name:     "resend",
	Since:    feature.Accounts,
	Summary:  "Request another e-mail to verify your address.",
	Doc:      "The previous link becomes invalid. The reply does not reveal whether the address was registered.",
	Route:    "POST /v1/auth/verify/resend",
	Status:   202,
	Access:   op.Open("register"),
	Example:  ResendInput{Email: "alice@example.com"},
	Result:   verificationPending,
	Undo:     outbox.SentUndo,
	Alone:    true,
	Validate: func(in *ResendInput) *fault.Fault { return identifier.CheckAddress(in.Email) },
	Needs:    []op.Service{registration},
	Prepare: func(env op.Env, in *ResendInput) (secret string, err error) {
		secret, in.Named, in.Token, err = prepareMail(env, in.Email)
		in.Email = ""
		return secret, err
	},
	Screen:   func(*op.View, ResendInput) error { return nil }, // an error would reveal whether the address was registered
	Assemble: func(out *VerificationPending, secret string) { out.Token = secret },
}, func(tx *op.Tx, in ResendInput) (VerificationPending, error) {
	x := loginStateOf(tx, in.Named.Login)
	if p := x.pending(tx.Time()); p != nil {
		x.register(tx, *p, in.Token)
	}
	recordAttempt(tx, "register", "auth.resend")
	return verificationPending, nil
})

// VerifyInput is the input of Verify.
type VerifyInput struct {
	Token string         `json:"token,omitempty" op:"required,secret" doc:"the token from the e-mail"`
	Shown PresentedToken `json:"shown,omitzero" op:"prepared" doc:"digests of the token"`
}

// Verified is the result of Verify.
type Verified struct {
	Verified bool `json:"verified" doc:"true"`
	Choose   bool `json:"password_required,omitempty" doc:"true if the address was registered with different passwords, none of which is set: choose one at /v1/auth/password/reset with the same token"`
}

// Verify creates the user of a registration.
var Verify = op.NewCommand(Ops, op.Spec[VerifyInput, Verified]{
	Name:    "verify",
	Since:   feature.Accounts,
	Summary: "Verify your e-mail address with the token that was sent to it.",
	Doc:     "Creates the user, who can then log in. If the address was registered more than once with different passwords, use the token once more to choose your password.",
	Route:   "POST /v1/auth/verify",
	Access:  op.Open("register"),
	Faults:  []fault.Code{fault.InvalidToken, fault.PermissionDenied},
	Example: VerifyInput{Token: strings.Repeat("x", 86)},
	Result:  Verified{Verified: true},
	Undo:    op.Reversible("archive the principal"),
	Prepare: func(_ op.Env, in *VerifyInput) (string, error) {
		in.Shown, in.Token = parseToken(in.Token), ""
		return "", nil
	},
	Screen: func(v *op.View, in VerifyInput) error {
		_, f := findRegistration(v, in.Shown)
		return f.ErrorOrNil()
	},
}, func(tx *op.Tx, in VerifyInput) (Verified, error) {
	x, f := findRegistration(tx.View(), in.Shown)
	if f != nil {
		return Verified{}, f
	}
	p := x.Pending
	x.Pending = nil
	x.save(tx)
	user, err := p.createUser(tx)
	if err != nil {
		return Verified{}, err
	}
	if p.Contested {
		x.Reset = &mailedToken{in.Shown.Digest, p.Token.Until}
		x.save(tx)
		return Verified{true, true}, nil
	}
	find(tx, user).setPassword(tx, p.Password)
	return Verified{Verified: true}, nil
})

// createUser creates the user of a registration and accepts its invitation. Without a valid
// invitation, or if the caller is logged in, the user is created alone.
func (p *pendingRegistration) createUser(tx *op.Tx) (urn.ID, error) {
	in := invitation.AcceptInput{ID: p.Invitation, Digest: p.Proof}
	if p.Invitation == "" || tx.Caller.ID != "" || invitation.Accept.Screen(tx.View(), in) != nil {
		user, f := identity.AddRegistered(tx, p.Name)
		if f != nil {
			return "", f
		}
		if f := identifier.Bind(tx, user.ID, p.Identifier); f != nil {
			return "", f
		}
		return user.ID, nil
	}
	if _, err := op.Execute(invitation.Accept.Operation, tx, in); err != nil {
		return "", err
	}
	identifier.MarkVerified(tx, p.Identifier)
	user, _ := identifier.Holder(tx, p.Identifier)
	_, err := identity.Amend(tx, identity.UpdateInput{ID: user, DisplayName: &p.Name})
	return user, err
}

// findRegistration returns the pending registration that a token verifies. It returns an error
// if another user has verified the address since.
func findRegistration(v *op.View, s PresentedToken) (*loginState, *fault.Fault) {
	x := loginStateOf(v, s.Under)
	if x.Pending == nil || !x.Pending.Token.matches(s, v.Time) {
		return nil, invalidToken()
	}
	if identifier.IsVerified(v, x.Pending.Identifier) {
		return nil, invalidToken()
	}
	return x, nil
}
