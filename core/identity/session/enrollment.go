package session

import (
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// enrollmentScopes are the permission scopes of a session in which a second factor must be
// added first.
var enrollmentScopes = []keyscope.Scope{"auth.me", "mfa.confirm", "mfa.list", "mfa.remove", "mfa.totp", "mfa.webauthn", "session.logout"}

// leavingScopes also let such a session leave the organization that requires the factor, or close the account.
var leavingScopes = slices.Concat(enrollmentScopes, []keyscope.Scope{
	"membership.self_leave", "offer.decline", "offer.list", "scope.leave", "user.disable", "user.memberships",
})

// BeginEnrollment creates a session that can only be used to add a second factor. After the
// factor was presented, the session is unrestricted.
func BeginEnrollment(tx *op.Tx, principal urn.ID, method, device string, secrets Secrets) Tokens {
	s := &Session{PrincipalID: principal, Method: method, Device: device, Secrets: secrets, Confined: true}
	s.begin(tx)
	return s.tokens()
}

// scopes returns the permission scopes of the session, or nil if it is unrestricted.
func (s *Session) scopes(v state.View) []keyscope.Scope {
	switch {
	case !s.Confined || s.VerifiedAt != 0:
		return nil
	case feature.Leaving.Enabled(v):
		return leavingScopes
	}
	return enrollmentScopes
}
