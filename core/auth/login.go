package auth

import (
	"github.com/weir-store/weir/core/auth/device"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// LoginInput is the input of Login.
type LoginInput struct {
	Identifier string          `json:"identifier,omitempty" op:"required,personal" doc:"your e-mail address; case does not matter"`
	Password   string          `json:"password,omitempty" op:"required,secret" doc:"your password"`
	Device     string          `json:"device,omitempty" op:"max=128" doc:"name for the session in the list of your sessions"`
	Remembered string          `json:"device_token,omitempty" op:"secret,schema=2" doc:"device token of the last login on this device; failed attempts from other devices then do not lock you out"`
	Under      op.Digest       `json:"under,omitzero" op:"prepared" doc:"digest of the identifier or the device token"`
	Proof      *Proof          `json:"proof,omitempty" op:"prepared" doc:"result of checking the password; null if it was wrong"`
	Next       session.Secrets `json:"next,omitzero" op:"prepared" doc:"digests of the tokens"`
}

// Proof records that the password was correct.
type Proof struct {
	// PrincipalID is empty if the registration is not verified yet.
	PrincipalID urn.ID `json:"principal_id,omitempty" doc:"the user whose password it is"`
	Version     uint64 `json:"version,omitempty" doc:"version of the password"`
	Stronger    string `json:"stronger,omitempty" doc:"the password, hashed with current parameters"`
}

// LoggedIn is a new session, or the next step of the login.
type LoggedIn struct {
	session.Tokens
	DeviceToken string       `json:"device_token,omitempty" doc:"keep it on the device and send it with the next login; valid until the password changes"`
	Result      string       `json:"result,omitempty" doc:"mfa_required: complete the login with a second factor; there are no tokens yet. mfa_enrollment_required: you must add a second factor; the tokens permit only that until it is confirmed"`
	ChallengeID urn.ID       `json:"challenge_id,omitempty" doc:"ID of the challenge to complete with a second factor"`
	Methods     []string     `json:"methods,omitempty" doc:"accepted types of factors: totp, webauthn or recovery"`
	Options     *mfa.Request `json:"options,omitempty" doc:"options for navigator.credentials.get, to be parsed by PublicKeyCredential.parseRequestOptionsFromJSON, if methods contains webauthn"`
	// RequiredFrom is absent if no policy applies, or if the user has a second factor.
	RequiredFrom state.Time `json:"mfa_required_from,omitzero" doc:"from this time on, you cannot log in without a second factor; add one before"`
}

// Login starts a session with an identifier and a password.
var Login = op.NewCommand(Ops, op.Spec[LoginInput, LoggedIn]{
	Name:    "login",
	Schema:  2,
	Since:   feature.Accounts,
	Summary: "Log in with an e-mail address and a password.",
	Doc:     "Five wrong passwords within 15 minutes lock the login for 30 seconds; each further one doubles the time. While it is locked, the correct password is rejected too. If the user has a second factor, the reply contains a challenge instead of tokens.",
	Route:   "POST /v1/auth/login",
	Access:  op.Open("login"),
	Faults:  []fault.Code{fault.Unauthenticated, fault.AccountDisabled, fault.Unverified, fault.AccountLocked},
	Example: LoginInput{Identifier: "alice@example.com", Password: "Correct-Horse-7", Device: "laptop"},
	Result:  LoggedIn{Tokens: session.Example},
	Undo:    op.Final("log out"),
	Alone:   true,
	Entry:   true,
	Options: []op.Option{op.AcceptsForm},
	Needs:   []op.Service{guessLimit, passwords},
	Prepare: func(env op.Env, in *LoginInput) (secret string, err error) {
		var id op.Identifier
		last, knownDevice, allowed := device.Token(in.Remembered), false, false
		if err := op.Inspect(env, func(v *op.View) (err error) {
			allowed = op.Permitted(v, "auth.login", *in)
			if id, err = identifierOf(v, env, in.Identifier); err != nil {
				return err
			}
			in.Under = id.Login
			holder, _ := identifier.Holder(v, id)
			var under op.Digest
			under, knownDevice = last.Digest(env, holder, find(v, holder).Version)
			if knownDevice {
				in.Under = under
			}
			return nil
		}); err != nil {
			return "", err
		}
		if !allowed {
			in.Identifier, in.Password, in.Remembered = "", "", ""
			return "", nil
		}
		if !knownDevice {
			address, _ := env.Origin()
			if err := op.Use[GuessLimit](env).Guess(env.Context(), address); err != nil {
				return "", err
			}
		}
		stored, err := awaitStoredPassword(env, id, in.Under)
		if err != nil {
			return "", err
		}
		if in.Proof, err = stored.check(env, in.Password); err != nil {
			return "", err
		}
		if in.Proof == nil && stored.pending != nil {
			// Pending registrations are checked for addresses with an account too. Otherwise,
			// the reply would reveal whether an address has one. The wrong password counts also if this check fails.
			in.Proof, _ = storedPassword{hash: stored.pending.Password}.check(env, in.Password)
		}
		if in.Proof != nil && !knownDevice {
			if last, err = device.New(env, in.Proof.PrincipalID, in.Proof.Version); err != nil {
				return "", err
			}
		}
		in.Identifier, in.Password, in.Remembered = "", "", ""
		secret, in.Next = session.Draw(env, "")
		return last.AppendTo(secret), nil
	},
	Screen: func(v *op.View, in LoginInput) error { return checkLogin(v, &in) },
	Assemble: func(out *LoggedIn, secret string) {
		if out.SessionID != "" {
			secret, out.DeviceToken = device.Split(secret)
			session.Assemble(&out.Tokens, secret)
		}
	},
}, func(tx *op.Tx, in LoginInput) (LoggedIn, error) {
	if err := checkLogin(tx.View(), &in); err != nil {
		return LoggedIn{}, err
	}
	a := find(tx, in.Proof.PrincipalID)
	if in.Proof.Stronger != "" {
		a.Password = in.Proof.Stronger
		a.put(tx)
	}
	if !a.Factors.Required() { // otherwise, failures are cleared after the second factor
		loginStateOf(tx, in.Under).succeed(tx, a.PrincipalID)
	}
	return CompleteLogin(tx, a.PrincipalID, "password", in.Device, in.Next), nil
})

// checkLogin returns an error if the login must be rejected in the current state.
func checkLogin(v *op.View, in *LoginInput) error {
	if f := loginStateOf(v, in.Under).locked(v.Time); f != nil {
		return f
	}
	if in.Proof == nil {
		return &op.WrongSecret{Fault: wrongPassword(), Under: []op.Digest{in.Under}}
	}
	if in.Proof.PrincipalID == "" {
		return fault.New(fault.Unverified, "the e-mail address is not verified; open the link that was sent to it")
	}
	return in.Proof.check(v)
}

// check returns an error if the password has changed or the user is not active.
func (p *Proof) check(v state.View) error {
	if find(v, p.PrincipalID).Version != p.Version {
		return wrongPassword()
	}
	if !identity.IsActive(v, p.PrincipalID) {
		return fault.New(fault.AccountDisabled, "the account is disabled")
	}
	return nil
}

func wrongPassword() *fault.Fault {
	return fault.New(fault.Unauthenticated, "the identifier or the password is wrong")
}
