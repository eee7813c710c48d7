package auth

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"

	"github.com/weir-store/weir/core/auth/lockout"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// loginState holds what anonymous callers cause for an identifier: a registration that waits for verification, a password reset, failed
// attempts. It exists whether the identifier has an account or not, so that replies do not reveal accounts. A login with a passkey has no
// identifier; its state is stored under the digest of the challenge.
type loginState struct {
	// Under is the digest of the identifier, device, user or challenge.
	Under   op.Digest            `cbor:"1,keyasint"`
	Pending *pendingRegistration `cbor:"2,keyasint,omitempty"`
	Reset   *mailedToken         `cbor:"3,keyasint,omitempty"`
	Misses  lockout.Failures     `cbor:"4,keyasint,omitzero"`
	// Verifications and Resets limit the messages of each kind. They are separate, so that
	// repeated registrations of an address do not keep its owner from resetting the password.
	Verifications lockout.Messages `cbor:"5,keyasint,omitzero"`
	Resets        lockout.Messages `cbor:"6,keyasint,omitzero"`
	// ChallengeUntil is the time until which a passkey can answer the challenge.
	ChallengeUntil state.Time `cbor:"7,keyasint,omitempty"`
	// Change is the new address of a user. Changes limits the changes that a user requests, or those to an address.
	Change  *pendingChange   `cbor:"8,keyasint,omitempty"`
	Changes lockout.Messages `cbor:"9,keyasint,omitzero"`
}

// pendingRegistration is a registration whose address is not verified yet.
type pendingRegistration struct {
	Token      mailedToken   `cbor:"1,keyasint"`
	Identifier op.Identifier `cbor:"2,keyasint"`
	Password   string        `cbor:"3,keyasint"`
	Name       string        `cbor:"4,keyasint,omitempty"`
	// The invitation is accepted after verification. Proof is the digest of its token.
	Invitation urn.ID     `cbor:"5,keyasint,omitempty"`
	Proof      *op.Digest `cbor:"6,keyasint,omitempty"`
	// Contested is set if the address was registered with different passwords. The owner of the
	// address did not choose all of them, so none is used.
	Contested bool `cbor:"7,keyasint,omitempty"`
}

// mailedToken is the digest of a token that was sent by e-mail. It is valid once.
type mailedToken struct {
	Digest op.Digest  `cbor:"1,keyasint"`
	Until  state.Time `cbor:"2,keyasint"`
}

var loginStates = state.NewTable(state.Spec[loginState]{
	Space: key.Visitor,
	Key:   func(v *loginState) key.Key { return loginStateKey(v.Under) },
})

func loginStateKey(under op.Digest) key.Key { return state.Key(key.Visitor, string(under[:])) }

func loginStateOf(v state.View, under op.Digest) *loginState {
	return loginStates.FindOr(v, &loginState{Under: under})
}

const (
	// tokenLifetime is how long a token in an e-mail is valid.
	tokenLifetime = state.Day
)

// recordAttempt adds an audit record, without the identifier, for an anonymous request.
func recordAttempt(tx *op.Tx, action, operation string) {
	tx.Record(op.Record{Action: action, Entity: "operation", TargetID: urn.ID(operation)})
}

// save stores the record, or deletes it if it is no longer needed.
func (x *loginState) save(tx *op.Tx) {
	if x.expired(tx.Time()) {
		loginStates.Delete(tx.Tx, loginStateKey(x.Under))
		deadline.Set(tx, visitorDeadline, x.id(), 0)
		return
	}
	loginStates.Put(tx.Tx, x)
	deadline.Set(tx, visitorDeadline, x.id(), x.expiresAt())
}

// expired reports whether the record is no longer needed.
func (x *loginState) expired(t state.Time) bool { return t >= x.expiresAt() }

func (x *loginState) expiresAt() state.Time {
	at := max(x.Misses.ExpiresAt(), x.Verifications.ExpiresAt(), x.Resets.ExpiresAt(), x.Changes.ExpiresAt(), x.ChallengeUntil)
	if x.Pending != nil {
		at = max(at, x.Pending.Token.Until)
	}
	if x.Reset != nil {
		at = max(at, x.Reset.Until)
	}
	if x.Change != nil {
		at = max(at, x.Change.Token.Until)
	}
	return at
}

// pending returns the registration that waits for verification, or nil.
func (x *loginState) pending(t state.Time) *pendingRegistration {
	if x.Pending == nil || t >= x.Pending.Token.Until {
		return nil
	}
	return x.Pending
}

// IssuedToken is a new token as the log stores it. The sealed text is for the message.
type IssuedToken struct {
	Digest op.Digest `json:"digest" doc:"digest of the token"`
	Sealed op.Sealed `json:"sealed" doc:"the token, sealed"`
}

// issueToken creates a token that is sent to the owner of an identifier. It contains the digest
// of the identifier, by which the stored record is found.
func issueToken(env op.Env, under op.Digest) (token string, p IssuedToken, err error) {
	token = base64.RawURLEncoding.EncodeToString(append(under[:], env.Random(len(under))...))
	p.Digest = sha256.Sum256([]byte(token))
	p.Sealed, err = env.Seal(token)
	return token, p, err
}

// PresentedToken holds the digests of a token that a caller sent.
type PresentedToken struct {
	Under  op.Digest `json:"under" doc:"digest of the identifier that the token was issued for"`
	Digest op.Digest `json:"digest" doc:"digest of the token"`
}

func parseToken(token string) (s PresentedToken) {
	b, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil || len(b) != 2*len(s.Under) {
		return PresentedToken{} // matches no stored token
	}
	return PresentedToken{Under: op.Digest(b[:len(s.Under)]), Digest: sha256.Sum256([]byte(token))}
}

// matches reports whether the token is the stored one and has not expired.
func (t *mailedToken) matches(s PresentedToken, now state.Time) bool {
	return t != nil && now < t.Until && subtle.ConstantTimeCompare(t.Digest[:], s.Digest[:]) == 1
}

// invalidToken returns the same error for unknown, used and expired tokens.
func invalidToken() *fault.Fault {
	return fault.New(fault.InvalidToken, "the token is invalid or has expired; request a new one")
}
