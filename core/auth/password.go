package auth

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/urn"
)

var passwordIsFinal = fault.Reason("an old password does not come back; choose another", "a previous password cannot be restored; set a new one")

// ChangeInput is the input of Change.
type ChangeInput struct {
	Current string    `json:"current_password,omitempty" op:"required,secret" doc:"your current password"`
	New     string    `json:"new_password,omitempty" op:"required,secret" doc:"the new password"`
	Under   op.Digest `json:"under,omitzero" op:"prepared" doc:"digest of the user's id"`
	Proof   *Proof    `json:"proof,omitempty" op:"prepared" doc:"result of checking the password; null if it was wrong"`
	Hash    string    `json:"hash,omitempty" op:"prepared" doc:"hash of the new password"`
}

// Change replaces the caller's password.
var Change = op.NewCommand(Ops, op.Spec[ChangeInput, session.Revoked]{
	Name:    "change_password",
	Since:   feature.Accounts,
	Summary: "Change your password; your other sessions end.",
	Route:   "POST /v1/auth/password/change",
	Access:  op.Anyone("update"),
	Faults:  []fault.Code{fault.Unauthenticated, fault.AccountDisabled, fault.AccountLocked, fault.PasswordPolicy, fault.PreconditionFailed},
	Example: ChangeInput{Current: "Correct-Horse-7", New: "Battery-Staple-8"},
	Result:  session.Revoked{Revoked: 1},
	Undo:    op.Final(passwordIsFinal),
	Alone:   true,
	Needs:   []op.Service{guessLimit, passwords},
	Prepare: func(env op.Env, in *ChangeInput) (secret string, err error) {
		var address op.Identifier
		allowed := false
		err = env.Look(func(v *op.View) {
			allowed = op.Permitted(v, "auth.change_password", *in)
			address, _ = identifier.First(v, v.Caller.ID)
			in.Under = callerDigest(v.Caller.ID)
		})
		if err != nil || !allowed {
			in.Current, in.New = "", ""
			return "", err
		}
		stored, err := awaitStoredPassword(env, address, in.Under)
		if err != nil {
			return "", err
		}
		if in.Proof, err = stored.check(env, in.Current); err != nil {
			return "", err
		}
		if in.Proof != nil {
			text, _ := env.Unseal(address.Sealed) // if it fails, the other password rules still apply
			in.Hash, err = hashNewPassword(env, in.New, text)
		}
		in.Current, in.New = "", ""
		return "", err
	},
	Screen: func(v *op.View, in ChangeInput) error { return checkChange(v, &in) },
}, func(tx *op.Tx, in ChangeInput) (session.Revoked, error) {
	if err := checkChange(tx.View(), &in); err != nil {
		return session.Revoked{}, err
	}
	find(tx, tx.Caller.ID).setPassword(tx, in.Hash)
	return session.Revoked{Revoked: session.End(tx, tx.Caller.ID, tx.Caller.Credential, session.ByPassword)}, nil
})

func checkChange(v *op.View, in *ChangeInput) error {
	if find(v, v.Caller.ID).Version == 0 {
		return noPassword()
	}
	if f := loginStateOf(v, in.Under).locked(v.Time); f != nil {
		return f
	}
	if in.Proof == nil || in.Proof.PrincipalID != v.Caller.ID {
		return &op.WrongSecret{Fault: wrongPassword(), Under: []op.Digest{in.Under}}
	}
	return in.Proof.check(v)
}

func noPassword() *fault.Fault {
	return fault.New(fault.PreconditionFailed, "you have no password; request a reset to set one")
}

// ForgotInput is the input of Forgot.
type ForgotInput struct {
	Email string        `json:"email,omitempty" op:"required,personal,min=3" doc:"your e-mail address"`
	Named op.Identifier `json:"named,omitzero" op:"prepared" doc:"the address, sealed, and its digests"`
	Token IssuedToken   `json:"token,omitzero" op:"prepared" doc:"the token to send"`
}

// ResetPending is the reply to Forgot. It does not reveal whether the address has an account.
type ResetPending struct {
	Status string `json:"status" doc:"reset_pending"`
	Token  string `json:"reset_token,omitempty" doc:"the token that was sent; only if the node is configured to return it for tests"`
}

var resetPending = ResetPending{Status: "reset_pending"}

// Forgot sends a link to reset the password.
var Forgot = op.NewCommand(Ops, op.Spec[ForgotInput, ResetPending]{
	Name:     "forgot_password",
	Since:    feature.Accounts,
	Summary:  "Request an e-mail with a link to reset your password.",
	Doc:      "The reply does not reveal whether the address has an account. The current password stays valid. Users without a password, such as those who accepted an invitation, set one in the same way.",
	Route:    "POST /v1/auth/password/forgot",
	Status:   202,
	Access:   op.Open("update"),
	Example:  ForgotInput{Email: "alice@example.com"},
	Result:   resetPending,
	Undo:     outbox.SentUndo,
	Alone:    true,
	Validate: func(in *ForgotInput) *fault.Fault { return identifier.CheckAddress(in.Email) },
	Needs:    []op.Service{registration},
	Prepare: func(env op.Env, in *ForgotInput) (secret string, err error) {
		secret, in.Named, in.Token, err = prepareMail(env, in.Email)
		in.Email = ""
		return secret, err
	},
	Screen:   func(*op.View, ForgotInput) error { return nil }, // an error would reveal whether the address has an account
	Assemble: func(out *ResetPending, secret string) { out.Token = secret },
}, func(tx *op.Tx, in ForgotInput) (ResetPending, error) {
	x := loginStateOf(tx, in.Named.Login)
	if holder, text, ok := identifier.Verified(tx, in.Named); ok && identity.IsActive(tx, holder) && x.Resets.Allow(tx.Time()) {
		x.Reset = &mailedToken{in.Token.Digest, tx.Time() + tokenLifetime}
		x.save(tx)
		mail.Enqueue(tx, mail.Message{Kind: mail.Reset, To: text, Token: in.Token.Sealed, Until: x.Reset.Until, RecipientID: holder})
	}
	recordAttempt(tx, "update", "auth.forgot_password")
	return resetPending, nil
})

// ResetInput is the input of Reset.
type ResetInput struct {
	Token    string         `json:"token,omitempty" op:"required,secret" doc:"the token from the e-mail"`
	Password string         `json:"password,omitempty" op:"required,secret" doc:"the new password"`
	KeepKeys bool           `json:"keep_keys,omitempty" op:"schema=2,since=4" doc:"keep your API keys and passkeys valid; set it only if your old password was not known to others"`
	Shown    PresentedToken `json:"shown,omitzero" op:"prepared" doc:"digests of the token"`
	Hash     string         `json:"hash,omitempty" op:"prepared" doc:"hash of the password"`
}

// Reset sets a new password with a token that was sent by e-mail. The old password may have
// been stolen, so sessions, API keys and passkey logins end too. Second factors stay;
// otherwise, access to the mailbox would be enough to bypass them.
var Reset = op.NewCommand(Ops, op.Spec[ResetInput, session.Revoked]{
	Name:    "reset_password",
	Schema:  2,
	Since:   feature.Accounts,
	Summary: "Set a new password with the token from the e-mail; your sessions and API keys end.",
	Doc:     "If you had no password, your API keys stay valid. Login still requires your second factor; an administrator can remove it. Your passkeys remain second factors, but no longer work without the password.",
	Route:   "POST /v1/auth/password/reset",
	Access:  op.Open("update"),
	Faults:  []fault.Code{fault.InvalidToken, fault.PasswordPolicy},
	Example: ResetInput{Token: strings.Repeat("x", 86), Password: "Battery-Staple-8"},
	Result:  session.Revoked{Revoked: 1, Keys: 2},
	Undo:    op.Final(passwordIsFinal),
	Alone:   true,
	Needs:   []op.Service{passwords},
	Prepare: func(env op.Env, in *ResetInput) (secret string, err error) {
		in.Shown, in.Token = parseToken(in.Token), ""
		// Only a valid token causes a password to be hashed, because hashing is expensive.
		var bad *fault.Fault
		var text string
		if err = env.Look(func(v *op.View) {
			var holder urn.ID
			holder, bad = resetHolder(v, in.Shown)
			if bad == nil {
				address, _ := identifier.First(v, holder)
				text, _ = env.Unseal(address.Sealed) // if it fails, the other password rules still apply
			}
		}); err != nil {
			return "", err
		}
		if bad == nil {
			in.Hash, err = hashNewPassword(env, in.Password, text)
		}
		in.Password = ""
		return "", err
	},
	Screen: func(v *op.View, in ResetInput) error {
		_, f := resetHolder(v, in.Shown)
		return f.ErrorOrNil()
	},
}, func(tx *op.Tx, in ResetInput) (session.Revoked, error) {
	holder, f := resetHolder(tx.View(), in.Shown)
	if f != nil || in.Hash == "" {
		return session.Revoked{}, invalidToken()
	}
	identifier.MarkVerified(tx, op.Identifier{Login: in.Shown.Under})
	a := find(tx, holder)
	revokeKeys := a.Version > 0 && !in.KeepKeys && feature.ResetRevokesKeys.Enabled(tx)
	return a.resetPassword(tx, in.Hash, revokeKeys), nil
})

// resetPassword sets a password and ends all sessions. With revokeKeys, it also ends API keys, agents and logins by passkey.
func (a *account) resetPassword(tx *op.Tx, hash string, revokeKeys bool) (out session.Revoked) {
	if revokeKeys {
		out.Keys = apikey.RevokeAll(tx, a.PrincipalID, "")
		a.disablePasskeyLogin()
	}
	a.setPassword(tx, hash)
	if !a.Factors.Required() {
		clearFailures(tx, a.PrincipalID)
	}
	out.Revoked = session.End(tx, a.PrincipalID, "", session.ByPassword)
	return out
}

// resetHolder returns the user whose password the token can reset.
func resetHolder(v *op.View, s PresentedToken) (urn.ID, *fault.Fault) {
	if !loginStateOf(v, s.Under).Reset.matches(s, v.Time) {
		return "", invalidToken()
	}
	holder, ok := identifier.Holder(v, op.Identifier{Login: s.Under})
	if !ok || !identity.IsActive(v, holder) {
		return "", invalidToken()
	}
	return holder, nil
}
