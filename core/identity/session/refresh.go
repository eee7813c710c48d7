package session

import (
	"crypto/subtle"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// RefreshInput contains a refresh token.
type RefreshInput struct {
	Token string `json:"refresh_token,omitempty" op:"required,secret" doc:"the most recent refresh token"`
	// SessionID is the session of the token. Shown contains the digests of its secret and
	// of its common prefix, Next the digests of the new tokens.
	SessionID urn.ID  `json:"session_id,omitempty" op:"prepared" doc:"the session"`
	Shown     Secrets `json:"shown,omitzero" op:"prepared" doc:"digests of the token"`
	Next      Secrets `json:"next,omitzero" op:"prepared" doc:"digests of the new tokens"`
}

// Refresh replaces the tokens of a session. A refresh token that is used twice was stolen,
// so the session ends.
var Refresh = op.NewCommand(Ops, op.Spec[RefreshInput, Tokens]{
	Name:    "refresh",
	Since:   3,
	Summary: "Get new tokens for a session.",
	Doc: "A refresh token can be used once. If it is used again, the session ends, since the token may have been stolen. To repeat a " +
		"request whose response was lost, send the same Idempotency-Key: the response is then the same.",
	Route:   "POST /v1/auth/refresh",
	Access:  op.Open("refresh"),
	Faults:  []fault.Code{fault.Unauthenticated, fault.SessionRevoked, fault.TokenExpired},
	Example: RefreshInput{Token: Example.RefreshToken},
	Result:  Example,
	Undo:    op.Final(fault.Reason("the tokens of before may be known to others; log out, and in again", "the previous tokens may be known to others; log out and log in again")),
	Alone:   true,
	Entry:   true,
	Prepare: func(env op.Env, in *RefreshInput) (secret string, err error) {
		token, _ := urn.ParseToken(in.Token) // an invalid token is treated like an unknown one
		in.Token = ""
		if len(token.Secret) != 2*familySize {
			return "", invalidRefreshToken()
		}
		family := token.Secret[:familySize]
		in.SessionID = token.KeyID
		in.Shown = Secrets{Refresh: digest(token.Secret), Family: digest(family)}
		secret, in.Next = Draw(env, family)
		return secret, nil
	},
	Screen: func(v *op.View, in RefreshInput) error {
		_, f := findRefreshable(v, &in)
		return f.ErrorOrNil()
	},
	Assemble: Assemble,
	Options: []op.Option{op.WithRefusal(func(out Tokens) *fault.Fault {
		if out.SessionID != "" {
			return nil
		}
		return fault.New(fault.SessionRevoked, "the refresh token was already used, so the session was ended; log in again")
	})},
}, func(tx *op.Tx, in RefreshInput) (Tokens, error) {
	s, f := findRefreshable(tx.View(), &in)
	if f != nil {
		return Tokens{}, f
	}
	if subtle.ConstantTimeCompare(in.Shown.Refresh[:], s.Secrets.Refresh[:]) != 1 {
		s.end(tx, ByReuse)
		return Tokens{}, nil
	}
	before := *s
	s.Secrets, s.LastSeenAt = in.Next, tx.Time()
	s.Rotation++
	sessions.Put(tx.Tx, s)
	s.record(tx, "refresh", &before)
	return s.tokens(), nil
})

// findRefreshable returns the session of a refresh token, including one that was already
// used.
func findRefreshable(v *op.View, in *RefreshInput) (*Session, *fault.Fault) {
	s, ok := find(v, in.SessionID)
	if !ok || subtle.ConstantTimeCompare(in.Shown.Family[:], s.Secrets.Family[:]) != 1 {
		return nil, invalidRefreshToken()
	}
	f := s.checkOpen(v, v.Time, s.until())
	return s, f
}

// invalidRefreshToken returns the fault for an unknown or invalid refresh token.
func invalidRefreshToken() *fault.Fault {
	return fault.New(fault.Unauthenticated, "the refresh token is invalid; log in again")
}
