package session

import (
	"encoding/base64"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// MethodOAuth is the login method of the sessions of OAuth clients.
const MethodOAuth = "oauth"

const (
	// oauthGrace is the grace period of OAuth clients, whose parallel connections share one refresh token.
	oauthGrace = 30 * state.Second
	// maxRecent limits the refreshes of one session that are in their grace periods at the same time.
	maxRecent = 8
	// successorLabel names the key from which the successors of refresh tokens are derived.
	successorLabel = "weir/refresh-successor/1"
)

// Grace is a service of the node. It configures the period after a refresh in which a repetition returns the same tokens.
type Grace struct {
	// Period applies to the sessions of users. With 0, each repetition ends the session.
	Period state.Time
	Keys   Keys
}

// Keys derives keys that all nodes of a cluster share.
type Keys interface {
	Derive(label string) ([]byte, error)
}

// recentRefresh is a refresh that has a grace period.
type recentRefresh struct {
	// Issued is the digest of the refresh token that it returned. Until is the end of its grace period.
	Issued op.Digest  `cbor:"1,keyasint"`
	Until  state.Time `cbor:"2,keyasint"`
	// Rotation and Access identify the access token that it replaced, which is valid until AccessUntil.
	Rotation    uint64     `cbor:"3,keyasint,omitempty"`
	Access      op.Digest  `cbor:"4,keyasint"`
	AccessUntil state.Time `cbor:"5,keyasint"`
}

// inGrace returns the refreshes whose grace periods have not ended, oldest first.
func (s *Session) inGrace(t state.Time) []recentRefresh {
	if s.Recent == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(*s.Recent), func(r recentRefresh) bool { return t >= r.Until })
}

// isRetry reports whether a refresh that is in its grace period has issued these tokens.
func (s *Session) isRetry(next Secrets, t state.Time) bool {
	return slices.ContainsFunc(s.inGrace(t), func(r recentRefresh) bool { return r.Issued == next.Refresh })
}

// rotate replaces the tokens. With a grace period, it remembers the refresh, and the access token stays valid unless it expires.
func (s *Session) rotate(tx *op.Tx, next Secrets, grace state.Time) {
	t := tx.Time()
	recent := s.inGrace(t)
	if grace > 0 {
		recent = append(recent, recentRefresh{
			Issued: next.Refresh, Until: t + grace, Rotation: s.Rotation, Access: s.Secrets.Access, AccessUntil: s.accessUntil(),
		})
	}
	s.Recent = nil
	if len(recent) > 0 {
		s.Recent = new(recent[max(0, len(recent)-maxRecent):])
	}
	s.Secrets = next
	s.startLifetime(tx)
	s.Rotation++
}

// graceOf returns the grace period for a refresh on this node, or nil if the refresh needs none and cannot be a retry. The result
// is 0 if the session is only in a grace period that another node has begun.
func (g Grace) graceOf(v *op.View, s *Session) *uint64 {
	period := g.Period
	if s.Method == MethodOAuth {
		period = oauthGrace
	}
	if !feature.RefreshGrace.Enabled(v) || (period == 0 && len(s.inGrace(v.Time)) == 0) {
		return nil
	}
	return new(uint64(period))
}

// successors is like Draw, but derives the tokens from the refresh token that they replace. Each node thus computes the same
// tokens for a repetition, and they need not be stored.
func (g Grace) successors(refresh string) (secret string, digests Secrets, err error) {
	key, err := g.Keys.Derive(successorLabel)
	if err != nil {
		return "", Secrets{}, err
	}
	derive := func(purpose string) string {
		sum := canon.HMAC(key, []byte(purpose+" "+refresh))
		return base64.RawURLEncoding.EncodeToString(sum[:])
	}
	secret, digests = join(derive("access"), refresh[:familySize], derive("refresh"))
	return secret, digests, nil
}
