package auth

import (
	"github.com/weir-store/weir/core/auth/demand"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// CompleteLogin returns the result of a login whose first step succeeded. If the user has a second factor, it is a challenge. If the user
// must have one but does not, it is a session that can only add a factor. Otherwise, it is a session.
func CompleteLogin(tx *op.Tx, user urn.ID, method, device string, next session.Secrets) LoggedIn {
	if a := find(tx, user); a.Factors.Required() {
		out := LoggedIn{Tokens: session.Tokens{ExpiresIn: session.ChallengeFor}, Result: "mfa_required", Methods: a.Factors.Methods()}
		var sign op.Digest
		// These tokens are never sent, so the digest of one is an unpredictable challenge.
		if out.Options = a.Factors.Request(next.Access); out.Options != nil {
			sign = next.Access
		}
		out.ChallengeID = session.BeginPending(tx, user, method, device, sign).ID
		return out
	}

	from, asked := demand.RequiredFrom(tx, user, tx.Time())
	if asked && from <= tx.Time() {
		methods := []string{mfa.TOTP}
		if feature.SecurityKeys.Enabled(tx) {
			methods = append(methods, mfa.WebAuthn)
		}
		return LoggedIn{Result: "mfa_enrollment_required", Methods: methods, Tokens: session.BeginEnrollment(tx, user, method, device, next)}
	}

	return LoggedIn{RequiredFrom: from, Tokens: session.Begin(tx, user, method, device, next)}
}

// IsAddress reports whether text is an e-mail address that can identify an account.
func IsAddress(text string) bool {
	return text != "" && identifier.CheckAddress(text) == nil && canon.IsVisible(text)
}
