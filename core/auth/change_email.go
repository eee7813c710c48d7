package auth

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// pendingChange is a new address that its user has not confirmed yet. It is stored under the digest of the user.
type pendingChange struct {
	Token   mailedToken   `cbor:"1,keyasint"`
	Address op.Identifier `cbor:"2,keyasint"`
	// The token ends with this version of the password, and with this incarnation, since a restore may have lost its end.
	Password    uint64 `cbor:"3,keyasint,omitempty"`
	Incarnation uint64 `cbor:"4,keyasint"`
}

// ChangeEmailInput is the input of ChangeEmail.
type ChangeEmailInput struct {
	Email string        `json:"email,omitempty" op:"required,personal,min=3" doc:"your new e-mail address"`
	Named op.Identifier `json:"named,omitzero" op:"prepared" doc:"the address, sealed, and its digests"`
	Token IssuedToken   `json:"token,omitzero" op:"prepared" doc:"the token to send"`
}

// ConfirmationPending is the reply to ChangeEmail. It does not reveal whether the address has an account.
type ConfirmationPending struct {
	Status string `json:"status" doc:"confirmation_pending"`
	Token  string `json:"confirmation_token,omitempty" doc:"the token that was sent; only if the node is configured to return it for tests"`
}

var confirmationPending = ConfirmationPending{Status: "confirmation_pending"}

// ChangeEmail sends a token to the caller's new address. It does not look at the user who may have that address: the leader does
// so when it writes the message, so the reply, the work and the writes of the command cannot reveal one.
var ChangeEmail = op.NewCommand(Ops, op.Spec[ChangeEmailInput, ConfirmationPending]{
	Name:    "change_email",
	Since:   feature.AccountChanges,
	Summary: "Request an e-mail with a link that confirms your new address.",
	Doc: "Requires a session that started, or passed multi-factor authentication, within the last 30 minutes. Your current address gets a " +
		"notice, and stays in use until you call auth.confirm_email. The link works once, within 24 hours; a new password or a newer change " +
		"ends it. The reply does not reveal whether the address has an account. You can request 10 changes in an hour.",
	Route:     "POST /v1/auth/email/change",
	Status:    202,
	Access:    op.Anyone("update"),
	Faults:    []fault.Code{fault.StepUpRequired, fault.RateLimited, fault.ValidationFailed},
	Example:   ChangeEmailInput{Email: "alice@example.org"},
	Result:    confirmationPending,
	Undo:      outbox.SentUndo,
	Alone:     true,
	Normalize: func(in *ChangeEmailInput) *fault.Fault { return identifier.CheckVisible("email", in.Email) },
	Validate:  func(in *ChangeEmailInput) *fault.Fault { return identifier.CheckAddress(in.Email) },
	Needs:     []op.Service{registration},
	Prepare: func(env op.Env, in *ChangeEmailInput) (secret string, err error) {
		var under op.Digest
		if err := op.Inspect(env, func(v *op.View) (err error) {
			under = callerDigest(v.Caller.ID)
			in.Named, err = identifierOf(v, env, strings.TrimSpace(in.Email))
			return err
		}); err != nil {
			return "", err
		}
		in.Email = ""
		secret, in.Token, err = issueToken(env, under)
		return tokenInReply(env, secret), err
	},
	Assemble: func(out *ConfirmationPending, secret string) { out.Token = secret },
}, func(tx *op.Tx, in ChangeEmailInput) (ConfirmationPending, error) {
	if f := session.CheckRecent(tx.View(), false); f != nil {
		return ConfirmationPending{}, f
	}
	user, now := tx.Caller.ID, tx.Time()
	own := loginStateOf(tx, callerDigest(user))
	if !own.Changes.Allow(now) {
		return ConfirmationPending{}, fault.New(fault.RateLimited, "you have requested too many changes of your address; try again later").
			With("retry_after", int64((own.Changes.ExpiresAt()-now+state.Second-1)/state.Second))
	}
	token := mailedToken{in.Token.Digest, now + tokenLifetime}
	own.Change = &pendingChange{Token: token, Address: in.Named, Password: find(tx, user).Version, Incarnation: system.IncarnationOf(tx)}
	own.save(tx)
	notify(tx, user, mail.EmailChange)
	// The limit of the address is not an error, which would reveal the requests of other users.
	if target := loginStateOf(tx, in.Named.Login); target.Changes.Allow(now) {
		target.save(tx)
		mail.Enqueue(tx, mail.Message{Kind: mail.ConfirmEmail, To: in.Named.Sealed, Token: in.Token.Sealed, Until: token.Until, RecipientID: user})
	}
	recordAttempt(tx, "update", "auth.change_email")
	return confirmationPending, nil
})

// ConfirmEmailInput is the input of ConfirmEmail.
type ConfirmEmailInput struct {
	Token string         `json:"token,omitempty" op:"required,secret" doc:"the token from the e-mail"`
	Shown PresentedToken `json:"shown,omitzero" op:"prepared" doc:"digests of the token"`
}

// ConfirmedEmail is the result of ConfirmEmail.
type ConfirmedEmail struct {
	Email    *op.Sealed `json:"email" doc:"your new e-mail address"`
	Verified bool       `json:"verified" doc:"true"`
}

// ConfirmEmail completes a change of the caller's address. Without the session, the reader of the message could be led to give
// their address to the account of a stranger.
var ConfirmEmail = op.NewCommand(Ops, op.Spec[ConfirmEmailInput, ConfirmedEmail]{
	Name:    "confirm_email",
	Since:   feature.AccountChanges,
	Summary: "Confirm your new e-mail address with the token that was sent to it.",
	Doc: "Requires a session of the user who requested the change. You then log in with the new address, and the links that were sent to " +
		"the previous one to reset your password end. Your sessions, API keys, second factors and identity providers stay.",
	Route:   "POST /v1/auth/email/confirm",
	Access:  op.Anyone("update"),
	Faults:  []fault.Code{fault.InvalidToken, fault.IdentifierInUse, fault.PermissionDenied, fault.LimitExceeded},
	Example: ConfirmEmailInput{Token: strings.Repeat("x", 86)},
	Result:  ConfirmedEmail{Email: new(op.Sealed("alice@example.org")), Verified: true},
	Undo:    op.Final(addressIsFinal),
	Alone:   true,
	Prepare: func(_ op.Env, in *ConfirmEmailInput) (string, error) {
		in.Shown, in.Token = parseToken(strings.TrimSpace(in.Token)), ""
		return "", nil
	},
}, func(tx *op.Tx, in ConfirmEmailInput) (ConfirmedEmail, error) {
	if !session.IsCallers(tx.View()) {
		return ConfirmedEmail{}, fault.New(fault.PermissionDenied, "only a session of the user can confirm an address; log in instead of using an API key")
	}
	a := find(tx, tx.Caller.ID)
	c := loginStateOf(tx, callerDigest(a.PrincipalID)).Change
	if c == nil || !c.Token.matches(in.Shown, tx.Time()) || c.Password != a.Version || c.Incarnation != system.IncarnationOf(tx) {
		return ConfirmedEmail{}, fault.New(fault.InvalidToken, "the token is invalid, has expired or is for another user; log in as that user, or request a new one")
	}
	if f := a.setAddress(tx, c.Address); f != nil {
		return ConfirmedEmail{}, f
	}
	return ConfirmedEmail{Email: &c.Address.Sealed, Verified: true}, nil
})
