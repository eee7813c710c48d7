package session

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

const (
	// ChallengeFor is the time in seconds in which a session must be completed with a
	// second factor.
	ChallengeFor = mfa.AnswerFor
	// MaxMisses is the number of wrong second factors that ends it.
	MaxMisses = 5
	// freshFor is the time for which a login counts as recent.
	freshFor = 30 * state.Minute
)

// BeginPending creates a session after a correct password that still requires a second
// factor. sign is the challenge for an authenticator, or zero if none is used.
func BeginPending(tx *op.Tx, principal urn.ID, method, device string, sign op.Digest) *Session {
	s := &Session{PrincipalID: principal, Method: method, Device: device, Waits: true, Sign: sign}
	s.begin(tx)
	return s
}

// Pending returns a session that waits for a second factor.
func Pending(v state.View, id urn.ID, t state.Time) (*Session, *fault.Fault) {
	s, ok := find(v, id)
	if !ok || !s.Waits || !s.live(t) || s.Incarnation != system.IncarnationOf(v) {
		return nil, fault.New(fault.Unauthenticated, "there is no login that waits for a second factor; log in again")
	}
	return s, nil
}

// Complete activates a session after a correct second factor.
func (s *Session) Complete(tx *op.Tx, secrets Secrets) Tokens {
	before := *s
	s.Waits, s.Misses, s.Secrets, s.Sign = false, 0, secrets, op.Digest{}
	s.VerifiedAt = tx.Time()
	s.startLifetime(tx)
	sessions.Put(tx.Tx, s)
	s.record(tx, "login", &before)
	return s.tokens()
}

// Fail counts a wrong second factor and returns the number of remaining attempts. The last
// one ends the session.
func (s *Session) Fail(tx *op.Tx) (left uint64) {
	s.Misses++
	if s.Misses == MaxMisses {
		s.end(tx, ByMisses)
		return 0
	}
	before := *s
	before.Misses--
	sessions.Put(tx.Tx, s)
	s.record(tx, "login", &before)
	return MaxMisses - s.Misses
}

// RecordFactor records that the caller has presented a second factor in the session of the
// request.
func RecordFactor(tx *op.Tx) {
	s, ok := find(tx, tx.Caller.Credential)
	if !ok || s.PrincipalID != tx.Caller.ID {
		return
	}
	before := *s
	s.VerifiedAt = tx.Time()
	sessions.Put(tx.Tx, s)
	s.record(tx, "update", &before)
}

// StepUp returns an error if the request uses a session without a recent login. Otherwise
// an unattended session would be enough to gain permanent access. API keys are exempt.
func StepUp(tx *op.Tx) error {
	return stepUp(tx.View())
}

func stepUp(v *op.View) error {
	if !urn.IsValid(v.Caller.Credential, urn.PrefixSession) {
		return nil
	}
	return CheckRecent(v, false).ErrorOrNil()
}

// StepUpPermitted is StepUp for requests that are allowed only by a cluster permission.
// Access to the caller's own data does not require a recent login.
func StepUpPermitted(v *op.View, d *op.Decision) error {
	if !d.ByPermission || !feature.PermissionStepUp.Enabled(v.Now) {
		return nil
	}
	return stepUp(v)
}

// IsCallers reports whether the caller uses a session of their own, and not an API key or the session of a host.
func IsCallers(v *op.View) bool {
	s, ok := find(v.Now, v.Caller.Credential)
	return ok && s.PrincipalID == v.Caller.ID
}

var needsStepUp = fault.Reason("this takes a session that began, or showed a second factor, within the last half hour", "this requires a login or a second factor within the last 30 minutes")

// CheckRecent returns a fault unless the caller has logged in or presented a second factor
// within the last 30 minutes. With factor set, only a second factor counts.
func CheckRecent(v *op.View, factor bool) *fault.Fault {
	s, ok := find(v.Now, v.Caller.Credential)
	if ok && s.PrincipalID == v.Caller.ID {
		proved := s.VerifiedAt
		if !factor {
			proved = max(proved, s.CreatedAt)
		}
		if proved != 0 && v.Time < proved+freshFor {
			return nil
		}
	}
	return fault.New(fault.StepUpRequired, "%s", needsStepUp)
}
