package auth

import (
	"slices"

	"github.com/weir-store/weir/core/auth/device"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ChallengeInput is the second factor that completes a login.
type ChallengeInput struct {
	ID        urn.ID          `json:"id" op:"path,id=ses" doc:"challenge ID returned by the login"`
	Type      string          `json:"type" op:"required,enum=totp|recovery|webauthn" doc:"type of the factor: totp (code of an authenticator app), recovery (recovery code) or webauthn (signature of a security key)"`
	Code      string          `json:"code,omitempty" op:"secret" doc:"code of the authenticator app, or a recovery code"`
	Assertion op.JSON         `json:"assertion,omitempty" op:"secret,max=64KiB,schema=3" doc:"result of navigator.credentials.get for the options of the login, as its toJSON returns it"`
	Last      string          `json:"device_token,omitempty" op:"secret,schema=2" doc:"device token of the last login on this device; failed attempts from other devices then do not lock you out"`
	Under     *op.Digest      `json:"under,omitempty" op:"prepared,schema=2,since=4" doc:"digest of the device"`
	Step      uint64          `json:"step,omitempty" op:"prepared" doc:"time step of the code; 0 if it was wrong"`
	Recovery  *op.Digest      `json:"recovery,omitempty" op:"prepared" doc:"digest of the recovery code"`
	Signed    *mfa.Signed     `json:"signed,omitempty" op:"prepared,schema=3,since=5" doc:"result of checking the signature of the security key"`
	Next      session.Secrets `json:"next,omitzero" op:"prepared" doc:"digests of the tokens"`
}

// ChallengeResult is a new session, or the number of attempts left after a wrong code.
type ChallengeResult struct {
	session.Tokens
	DeviceToken string   `json:"device_token,omitempty" doc:"keep it on the device and send it with the next login; valid until the password changes"`
	Left        *uint64  `json:"attempts_left,omitempty" doc:"only in errors: number of attempts left"`
	Flaw        mfa.Flaw `json:"reason,omitempty" doc:"only in errors: why the signature of the security key was rejected"`
}

// assemble adds the tokens to the reply.
func (out *ChallengeResult) assemble(secret string) {
	secret, out.DeviceToken = device.Split(secret)
	session.Assemble(&out.Tokens, secret)
}

// VerifyFactor completes a login with a second factor. A code is accepted only once.
var VerifyFactor = op.NewCommand(mfa.Ops, op.Spec[ChallengeInput, ChallengeResult]{
	Name:    "verify",
	Schema:  3,
	Since:   feature.Accounts,
	Summary: "Complete a login with a second factor.",
	Doc:     "Five wrong codes cancel the login. Each also counts as a failed login attempt and can lock the account for a while.",
	Route:   "POST /v1/auth/mfa/challenges/{id}/verify",
	Access:  op.Open("login"),
	Faults:  []fault.Code{fault.Unauthenticated, fault.MFAInvalid, fault.AccountLocked, fault.ValidationFailed},
	Example: ChallengeInput{ID: session.Example.SessionID, Type: mfa.TOTP, Code: "287082"},
	Result:  ChallengeResult{Tokens: session.Example},
	Undo:    op.Final("log out"),
	Alone:   true,
	Entry:   true,
	Needs:   []op.Service{totp, webAuthn},
	Prepare: func(env op.Env, in *ChallengeInput) (secret string, err error) {
		switch {
		case in.Type == mfa.WebAuthn && len(in.Assertion) == 0:
			return "", requiredField("assertion")
		case in.Type != mfa.WebAuthn && in.Code == "":
			return "", requiredField("code")
		}

		last := device.Token(in.Last)
		var a *account
		err = env.Look(func(v *op.View) {
			s, f := session.Pending(v, in.ID, v.Time)
			if f != nil {
				return
			}

			a = find(v, s.PrincipalID)
			if under, ok := last.Digest(env, s.PrincipalID, a.Version); ok && feature.DeviceTokens.Enabled(v) {
				in.Under = &under
			}

			switch in.Type {
			case mfa.TOTP:
				in.Step = a.Factors.App().CodeStep(env, in.Code, v.Time)
			case mfa.WebAuthn:
				in.Signed = a.Factors.Signed(op.Use[mfa.CredentialVerifier](env), a.PrincipalID, in.Assertion, mfa.Challenge(s.Sign))
			}
		})
		if a != nil && in.Under == nil && err == nil {
			last, err = device.New(env, a.PrincipalID, a.Version)
		}

		if err != nil {
			return "", err
		}

		if in.Type == mfa.Recovery {
			digest, err := mfa.RecoveryDigest(env, in.Code)
			if err != nil {
				return "", err
			}
			in.Recovery = &digest
		}

		in.Code, in.Last, in.Assertion = "", "", nil
		secret, in.Next = session.Draw(env, "")
		return last.AppendTo(secret), nil
	},
	Screen: func(v *op.View, in ChallengeInput) error {
		_, _, f := openChallenge(v, &in, v.Time)
		return f.ErrorOrNil()
	},
	Assemble: func(out *ChallengeResult, secret string) { out.assemble(secret) },
	Options: []op.Option{op.WithRefusal(func(out ChallengeResult) *fault.Fault {
		switch {
		case out.Left == nil:
			return nil
		case out.Flaw != "":
			return mfa.FlawFault(fault.MFAInvalid, out.Flaw).With("attempts_left", *out.Left)
		}
		return wrongCode().With("attempts_left", *out.Left)
	})},
	Frozen: op.LogsIn,
}, func(tx *op.Tx, in ChallengeInput) (ChallengeResult, error) {
	s, x, f := openChallenge(tx, &in, tx.Time())
	if f != nil {
		return ChallengeResult{}, f
	}
	passed, flaw := find(tx, s.PrincipalID).useFactor(tx, &in)
	if passed {
		x.succeed(tx, s.PrincipalID)
		return ChallengeResult{Tokens: s.Complete(tx, in.Next)}, nil
	}
	left := s.Fail(tx)
	x.Misses.Add(1, tx.Time())
	x.save(tx)
	return ChallengeResult{Left: &left, Flaw: flaw}, nil
})

// openChallenge returns the login that waits for a second factor, and the state that wrong codes are counted in. Wrong codes of this login
// cancel it; wrong codes of other logins lock it, so that starting many logins does not permit more guesses.
func openChallenge(v state.View, in *ChallengeInput, t state.Time) (*session.Session, *loginState, *fault.Fault) {
	s, f := session.Pending(v, in.ID, t)
	if f != nil {
		return nil, nil, f
	}
	address, ok := identifier.First(v, s.PrincipalID)
	under := address.Login
	if !ok && feature.FactorsWithoutAddress.Enabled(v) {
		under = callerDigest(s.PrincipalID)
	}
	x := loginStateOf(v, optional.Or(in.Under, under))
	others := *x
	others.Misses.Count -= min(others.Misses.Count, s.Misses)
	return s, x, others.locked(t)
}

// useFactor consumes a code or signature. It returns false if it is invalid or used.
func (a *account) useFactor(tx *op.Tx, in *ChallengeInput) (passed bool, flaw mfa.Flaw) {
	switch {
	case in.Signed != nil:
		flaw = a.acceptSignature(tx, in.Signed)
		return flaw == "", flaw
	case in.Recovery != nil:
		i := slices.Index(a.Recovery, *in.Recovery)
		if i < 0 {
			return false, ""
		}
		a.Recovery = slices.Delete(slices.Clone(a.Recovery), i, i+1)
		a.put(tx)
		return true, ""
	}
	app := a.Factors.App()
	if app == nil || in.Step <= app.Step {
		return false, ""
	}
	a.updateFactor(tx, app.ID, func(f *mfa.Factor) { f.Step = in.Step })
	return true, ""
}
