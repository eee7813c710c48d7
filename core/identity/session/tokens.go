package session

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Tokens contains the tokens that a client receives at login and at each refresh.
type Tokens struct {
	AccessToken  string `json:"access_token,omitempty" doc:"the bearer token for requests; it is not stored and cannot be shown again"`
	TokenType    string `json:"token_type,omitempty" doc:"Bearer"`
	ExpiresIn    int64  `json:"expires_in,omitempty" doc:"lifetime of the access token in seconds"`
	RefreshToken string `json:"refresh_token,omitempty" doc:"token to get new tokens; it can be used once"`
	SessionID    urn.ID `json:"session_id,omitempty" doc:"the session"`
}

// Draw returns the random secrets of a session's next tokens in one string, and their
// digests. family is the common prefix of its refresh tokens, empty for a new session.
func Draw(env op.Env, family string) (secret string, digests Secrets) {
	if family == "" {
		family = draw(env)
	}
	access, rest := draw(env), draw(env)
	return join(access, family, rest)
}

// join returns the result of Draw for an access token and the two parts of a refresh token.
func join(access, family, rest string) (secret string, digests Secrets) {
	refresh := family + rest
	return access + " " + refresh, Secrets{Access: digest(access), Refresh: digest(refresh), Family: digest(family)}
}

func draw(env op.Env) string {
	return base64.RawURLEncoding.EncodeToString(env.Random(secretEntropy))
}

func digest(text string) op.Digest { return sha256.Sum256([]byte(text)) }

// Assemble adds the tokens to the response, from the secret that Draw returned.
func Assemble(out *Tokens, secret string) {
	access, refresh, _ := strings.Cut(secret, " ")
	out.AccessToken = urn.Token{KeyID: out.SessionID, Secret: access}.Reveal()
	out.RefreshToken = urn.Token{KeyID: out.SessionID, Secret: refresh}.Reveal()
}

// startLifetime notes that the session gets new tokens.
func (s *Session) startLifetime(tx *op.Tx) {
	s.LastSeenAt, s.AccessSeconds = tx.Time(), system.LimitsOf(tx).AccessTokenSeconds
}

// accessLifetime returns the lifetime of the current access token.
func (s *Session) accessLifetime() state.Time {
	return cmp.Or(state.Time(s.AccessSeconds)*state.Second, accessFor)
}

// accessUntil returns the time at which the current access token expires.
func (s *Session) accessUntil() state.Time { return s.LastSeenAt + s.accessLifetime() }

func (s *Session) tokens() Tokens {
	return Tokens{TokenType: tokenType, ExpiresIn: int64(s.accessLifetime() / state.Second), SessionID: s.ID}
}

// Example is the response with tokens in the API documentation.
var Example = Tokens{
	AccessToken: string(exampleID) + "_" + strings.Repeat("x", familySize), TokenType: tokenType, ExpiresIn: int64(accessFor / state.Second),
	RefreshToken: string(exampleID) + "_" + strings.Repeat("x", 2*familySize), SessionID: exampleID,
}

// Digests returns the session that an access token or a refresh token names, and its digests for Issued. The ID is empty for other texts.
func Digests(text string) (id urn.ID, shown Secrets) {
	token, f := urn.ParseToken(text)
	switch {
	case f != nil || !urn.IsValid(token.KeyID, urn.PrefixSession):
		return "", Secrets{}
	case len(token.Secret) == 2*familySize:
		return token.KeyID, Secrets{Family: digest(token.Secret[:familySize])}
	}
	return token.KeyID, Secrets{Access: digest(token.Secret)}
}

// Issued reports whether a token belongs to a session that is valid at a time. It accepts each refresh token of the session, its newest
// access token even if that has expired, and earlier ones in their grace period.
func Issued(v state.View, id urn.ID, shown Secrets, t state.Time) bool {
	s, ok := find(v, id)
	if !ok || s.checkOpen(v, t, s.until()) != nil {
		return false
	}
	equal := func(a, b op.Digest) bool { return subtle.ConstantTimeCompare(a[:], b[:]) == 1 }
	return equal(shown.Family, s.Secrets.Family) || equal(shown.Access, s.Secrets.Access) ||
		slices.ContainsFunc(s.inGrace(t), func(r recentRefresh) bool { return equal(shown.Access, r.Access) })
}
