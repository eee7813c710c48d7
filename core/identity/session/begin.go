package session

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Begin creates a session for an authenticated principal. If the principal has maxLive
// sessions, the oldest one ends, so that all of them can be ended in one transaction.
func Begin(tx *op.Tx, principal urn.ID, method, device string, secrets Secrets) Tokens {
	s := &Session{PrincipalID: principal, Method: method, Device: device, Secrets: secrets}
	s.begin(tx)
	return s.tokens()
}

// begin stores a new session, and ends expired ones and the one that must make room for it.
func (s *Session) begin(tx *op.Tx) {
	all := openSessions(tx, s.PrincipalID)
	// A session that waits for a second factor ends first: a login with only the password
	// must not end sessions of complete logins.
	first := max(0, slices.IndexFunc(all, func(other *Session) bool { return other.Waits }))
	for i, other := range all {
		switch {
		case !other.live(tx.Time()):
			other.end(tx, ByTime)
		case i == first && len(all) >= maxLive:
			other.end(tx, ByMany)
		}
	}
	s.ID, s.CreatedAt, s.Incarnation = tx.NewID(urn.PrefixSession), tx.Time(), system.IncarnationOf(tx)
	s.startLifetime(tx)
	sessions.Insert(tx.Tx, s)
	s.record(tx, "create", nil)
}

// openSessions returns the sessions of a principal that were not ended, oldest first. Some
// of them may have expired.
func openSessions(v state.View, principal urn.ID) []*Session {
	all := slices.Collect(byPrincipal.Under(v, string(principal), statusOpen))
	state.Charge(v, len(all)*state.RecordWork)
	return all
}

// End ends the sessions of a principal except one, and returns the number of those that
// were still valid.
func End(tx *op.Tx, principal, except urn.ID, reason string) (n int64) {
	for _, s := range openSessions(tx, principal) {
		if s.ID == except {
			continue
		}
		if s.live(tx.Time()) {
			n++
		}
		s.end(tx, reason)
	}
	return n
}

// EndByMethod ends the sessions of a principal that were started with a login method.
func EndByMethod(tx *op.Tx, principal urn.ID, method, reason string) {
	for _, s := range openSessions(tx, principal) {
		if s.Method == method {
			s.end(tx, reason)
		}
	}
}

func (s *Session) end(tx *op.Tx, reason string) {
	before := *s
	s.close(tx, reason)
	s.record(tx, "revoke", &before)
}

func (s *Session) close(tx *op.Tx, reason string) {
	s.RevokedAt, s.RevokedBy, s.Reason = tx.Time(), tx.Caller.ID, reason
	sessions.Put(tx.Tx, s)
}

func (s *Session) record(tx *op.Tx, action string, before *Session, more ...fault.Member) {
	r := op.Record{
		Action: action, Entity: Entity, TargetID: s.ID, Before: optional.Any(before), After: s,
		Metadata: append([]fault.Member{{Name: "principal_id", Value: string(s.PrincipalID)}}, more...),
	}
	if s.Reason != "" {
		r.Metadata = append(r.Metadata, fault.Member{Name: "reason", Value: s.Reason})
	}
	tx.Record(r)
}

// StepUpForRole is StepUp for a command that gives or changes a role.
func StepUpForRole[In any](tx *op.Tx, _ In) error { return StepUp(tx) }

// StepUpToPermit is StepUp for a command that gives a permission.
func StepUpToPermit(tx *op.Tx, _ identity.PermitInput) error {
	if !feature.GrantStepUp.Enabled(tx) {
		return nil
	}
	return StepUp(tx)
}

// EndAll ends the sessions of a principal. That is needed when its rights are reduced, so that a stolen token does not become valid again
// when the principal is restored.
func EndAll(tx *op.Tx, principal urn.ID) error {
	End(tx, principal, "", ByAdmin)
	return nil
}
