package session

import (
	"crypto/subtle"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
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
	// Grace is in the log, because nodes can have different settings. If it is set, Next is derived from the token.
	Grace *uint64 `json:"grace,omitempty" op:"prepared,schema=2,since=12" doc:"the grace period in microseconds"`
}

// Refresh replaces the tokens of a session. A refresh token that is used twice was stolen,
// so the session ends, unless the first use is in its grace period.
var Refresh = op.NewCommand(Ops, op.Spec[RefreshInput, Tokens]{
	Name:    "refresh",
	Schema:  2,
	Since:   feature.Accounts,
	Summary: "Get new tokens for a session.",
	Doc: "A refresh token can be used once. If it is used again, the session ends, since the token may have been stolen. To repeat a " +
		"request whose response was lost, send the same Idempotency-Key: the response is then the same. Within the period of --refresh-grace, " +
		"a repetition returns the same tokens also without that header, and the previous access token stays valid.",
	Route:   "POST /v1/auth/refresh",
	Access:  op.Open("refresh"),
	Faults:  []fault.Code{fault.Unauthenticated, fault.SessionRevoked, fault.TokenExpired},
	Example: RefreshInput{Token: Example.RefreshToken},
	Result:  Example,
	Undo:    op.Final(fault.Reason("the tokens of before may be known to others; log out, and in again", "the previous tokens may be known to others; log out and log in again")),
	Alone:   true,
	Entry:   true,
	Needs:   []op.Service{op.ServiceOf[Grace]()},
	Prepare: func(env op.Env, in *RefreshInput) (string, error) { return in.prepare(env) },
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
	before := *s
	switch {
	case subtle.ConstantTimeCompare(in.Shown.Refresh[:], s.Secrets.Refresh[:]) == 1:
		s.rotate(tx, in.Next, state.Time(optional.Or(in.Grace, 0)))
		sessions.Put(tx.Tx, s)
		s.record(tx, "refresh", &before)
	case s.isRetry(in.Next, tx.Time()):
		s.record(tx, "refresh", &before, fault.Member{Name: "repeated", Value: true})
	default:
		s.end(tx, ByReuse)
		return Tokens{}, nil
	}
	return s.tokens(), nil
})

// prepare replaces the token by its digests, and returns the secrets of the new tokens.
func (in *RefreshInput) prepare(env op.Env) (secret string, err error) {
	token, _ := urn.ParseToken(in.Token) // an invalid token is treated like an unknown one
	in.Token = ""
	if len(token.Secret) != 2*familySize {
		return "", invalidRefreshToken()
	}
	family, grace := token.Secret[:familySize], op.Use[Grace](env)
	in.SessionID = token.KeyID
	in.Shown = Secrets{Refresh: digest(token.Secret), Family: digest(family)}
	if err := env.Look(func(v *op.View) {
		if s, f := findRefreshable(v, in); f == nil {
			in.Grace = grace.graceOf(v, s)
		}
	}); err != nil {
		return "", err
	}
	if in.Grace == nil {
		secret, in.Next = Draw(env, family)
		return secret, nil
	}
	secret, in.Next, err = grace.successors(token.Secret)
	return secret, err
}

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
