// Package session manages login sessions. A session has an access token for requests and a
// refresh token to get new tokens. When it ends, all nodes reject both.
package session

import (
	"crypto/subtle"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on sessions.
var Ops = &op.Set{Noun: "session", Group: "Identity", Short: "List and revoke login sessions", Credentials: true, Doc: "A session is created at " +
	"login. A revoked session is rejected immediately on every node."}

// Entity is the entity name of sessions in audit entries.
const Entity = "session"

// The lifetimes of the access token, of the refresh token, and of the session regardless of
// refreshes.
const (
	accessFor     = 15 * state.Minute
	refreshFor    = 7 * state.Day
	sessionFor    = 30 * state.Day
	maxLive       = 100
	tokenType     = "Bearer"
	familySize    = 43 // characters
	secretEntropy = 32 // bytes
)

// The reasons why sessions end before they expire.
const (
	ByUser     = "revoked"
	ByLogout   = "logout"
	ByReuse    = "refresh_reuse"
	ByPassword = "password_changed"
	ByAdmin    = "principal_changed"
	ByTime     = "expired"
	ByMany     = "too_many_sessions"
	ByMisses   = "wrong_codes"
	ByFactor   = "mfa_removed"
	ByUnlink   = "oidc_unlinked"
	ByProvider = "oidc_logout"
)

// Session is a login of a principal.
type Session struct {
	ID          urn.ID     `cbor:"1,keyasint" json:"id" doc:"ID of the session"`
	PrincipalID urn.ID     `cbor:"2,keyasint" json:"principal_id" doc:"the principal that logged in"`
	Method      string     `cbor:"3,keyasint" json:"auth_method" doc:"login method: password, passkey, oidc or oauth"`
	Device      string     `cbor:"4,keyasint,omitempty" json:"device,omitempty" doc:"name of the device, as sent at login"`
	CreatedAt   state.Time `cbor:"5,keyasint" json:"created_at" doc:"time of the login"`
	LastSeenAt  state.Time `cbor:"6,keyasint" json:"last_seen_at" doc:"time of the last refresh, or of the login"`
	RevokedAt   state.Time `cbor:"7,keyasint,omitempty" json:"revoked_at,omitzero" doc:"time at which it ended"`
	RevokedBy   urn.ID     `cbor:"8,keyasint,omitempty" json:"revoked_by,omitempty" doc:"the principal that ended it"`
	Reason      string     `cbor:"9,keyasint,omitempty" json:"revoke_reason,omitempty" doc:"reason why it ended"`
	// Rotation is the number of previous access tokens.
	Rotation uint64  `cbor:"10,keyasint,omitempty" json:"-"`
	Secrets  Secrets `cbor:"11,keyasint" json:"-"`
	// VerifiedAt is the time at which a second factor was presented. Waits is set until
	// then, and Misses is the number of wrong attempts.
	VerifiedAt state.Time `cbor:"12,keyasint,omitempty" json:"mfa_verified_at,omitzero" doc:"time at which a second factor was presented"`
	Waits      bool       `cbor:"13,keyasint,omitempty" json:"-"`
	Misses     uint64     `cbor:"14,keyasint,omitempty" json:"-"`
	// Incarnation is the incarnation of the cluster at login. The session is not valid in a
	// later one, since a restore may have lost the end of the session.
	Incarnation uint64 `cbor:"15,keyasint" json:"-"`
	// Confined is set if a second factor had to be added first. The restriction ends at
	// VerifiedAt.
	Confined bool `cbor:"16,keyasint,omitempty" json:"-"`
	// Sign is the challenge for an authenticator while the session waits for it.
	Sign op.Digest `cbor:"17,keyasint,omitzero" json:"-"`
	// Recent lists the last refreshes that had a grace period. It is a pointer so that Session stays comparable.
	Recent *[]recentRefresh `cbor:"18,keyasint,omitempty" json:"-"`
	// AccessSeconds is the lifetime of the access token, or 0 for the default.
	AccessSeconds int64 `cbor:"19,keyasint,omitempty" json:"-"`
}

// Secrets contains the digests of a session's tokens.
type Secrets struct {
	Access  op.Digest `cbor:"1,keyasint" json:"access" doc:"digest of the access token's secret"`
	Refresh op.Digest `cbor:"2,keyasint" json:"refresh" doc:"digest of the refresh token's secret"`
	// Family is the digest of the common prefix of all refresh tokens of the session. It
	// identifies tokens that were already used.
	Family op.Digest `cbor:"3,keyasint" json:"family" doc:"digest of the common prefix of the session's refresh tokens"`
}

// byPrincipal sorts the sessions that were not ended first. There are at most maxLive of
// them.
var byPrincipal = &state.Index[Session]{
	Space: key.SessionPrincipal,
	Keys:  func(s *Session, add func(key.Key)) { add(s.indexKey()) },
}

var sessions = state.NewTable(state.Spec[Session]{
	Space:      key.Session,
	Key:        func(s *Session) key.Key { return state.Key(key.Session, s.ID) },
	References: func(s *Session, to func(key.Key)) { to(state.Key(key.Principal, string(s.PrincipalID))) },
	Indexes:    []*state.Index[Session]{byPrincipal},
})

// The status of a session in the index.
const (
	statusOpen  = uint64(0)
	statusEnded = uint64(1)
)

func (s *Session) indexKey() key.Key {
	status := statusOpen
	if s.RevokedAt != 0 {
		status = statusEnded
	}
	return state.Key(key.SessionPrincipal, string(s.PrincipalID), status, s.ID)
}

func find(v state.View, id urn.ID) (*Session, bool) {
	return sessions.FindByID(v, urn.PrefixSession, id)
}

// until returns the time at which the session expires unless it is refreshed.
func (s *Session) until() state.Time {
	if s.Waits {
		return s.CreatedAt + ChallengeFor*state.Second
	}
	return min(s.CreatedAt+sessionFor, s.LastSeenAt+refreshFor)
}

func (s *Session) live(t state.Time) bool { return s.RevokedAt == 0 && t < s.until() }

// IsLive reports whether a session is valid at a time, at least for a refresh.
func IsLive(v state.View, id urn.ID, t state.Time) bool {
	s, ok := find(v, id)
	return ok && s.checkOpen(v, t, s.until()) == nil
}

// ValidUntil returns the time at which a session expires unless it is refreshed; 0 if it was ended or does not exist.
func ValidUntil(v state.View, id urn.ID) state.Time {
	s, ok := find(v, id)
	if !ok || s.checkOpen(v, s.CreatedAt, s.until()) != nil {
		return 0
	}
	return s.until()
}

// checkOpen returns a fault if the session is no longer valid, and nil otherwise.
func (s *Session) checkOpen(v state.View, t, until state.Time) *fault.Fault {
	switch {
	case s.Waits:
		return invalidToken()
	case s.RevokedAt != 0 || s.Incarnation != system.IncarnationOf(v) || !identity.IsActive(v, s.PrincipalID):
		return fault.New(fault.SessionRevoked, "the session was ended; log in again")
	case t >= min(until, s.until()):
		return fault.New(fault.TokenExpired, "the token has expired; refresh the session, or log in again")
	}
	return nil
}

// VerifyToken returns the session of an access token at a time, and the rotation of the token.
func VerifyToken(v state.View, token urn.Token, t state.Time) (s *Session, rotation uint64, f *fault.Fault) {
	s, ok := find(v, token.KeyID)
	if !ok {
		return nil, 0, invalidToken()
	}
	digest := token.Digest()
	if subtle.ConstantTimeCompare(digest[:], s.Secrets.Access[:]) == 1 {
		f = s.checkOpen(v, t, s.accessUntil())
		return s, s.Rotation, f
	}
	for _, r := range s.inGrace(t) {
		if subtle.ConstantTimeCompare(digest[:], r.Access[:]) == 1 {
			f = s.checkOpen(v, t, r.AccessUntil)
			return s, r.Rotation, f
		}
	}
	return nil, 0, invalidToken()
}

// Authenticate checks that the access token of a rotation is valid for the session of a
// principal at a time, and returns its permission scopes. The secret is not compared again.
func Authenticate(v state.View, id, principal urn.ID, rotation uint64, t state.Time) ([]keyscope.Scope, *fault.Fault) {
	s, ok := find(v, id)
	if !ok || s.PrincipalID != principal {
		return nil, invalidToken()
	}
	if s.Rotation == rotation {
		return s.scopes(v), s.checkOpen(v, t, s.accessUntil())
	}
	for _, r := range s.inGrace(t) {
		if r.Rotation == rotation {
			return s.scopes(v), s.checkOpen(v, t, r.AccessUntil)
		}
	}
	return nil, invalidToken()
}

// Continue is Authenticate for a request that has begun: it requires a valid session, whose
// access token may have expired or been replaced since.
func Continue(v state.View, id urn.ID, t state.Time) ([]keyscope.Scope, *fault.Fault) {
	s, ok := find(v, id)
	if !ok {
		return nil, invalidToken()
	}
	return s.scopes(v), s.checkOpen(v, t, s.until())
}

// invalidToken returns the fault for an access token that is invalid or was replaced by a
// refresh.
func invalidToken() *fault.Fault {
	return fault.New(fault.APIKeyInvalid, "the access token is invalid or was replaced; use the most recent one, or log in again")
}

const exampleID urn.ID = "ses_01890a5d0c1e7000a000000000000060"

var example = Session{
	ID: exampleID, PrincipalID: sample.User, Method: "password", Device: "laptop",
	CreatedAt: sample.Time, LastSeenAt: sample.Time,
}

// VerifyRow returns the ID of a stored session and an invariant that it violates, or an empty text.
func VerifyRow(row any) (id urn.ID, problem string) {
	s := row.(*Session)
	if (s.RevokedAt == 0) != (s.Reason == "") {
		return s.ID, "only one of revoked_at and revoke_reason is set"
	}
	return s.ID, ""
}
