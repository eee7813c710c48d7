package stored

import (
	"slices"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// seat records that a membership is part of the counter of its organization.
type seat struct {
	PrincipalID  urn.ID `cbor:"1,keyasint"`
	MembershipID urn.ID `cbor:"2,keyasint"`
}

var seats = state.TableOn(key.Declare(key.Space{ID: 0xE306, Layer: "billing", Name: "stored_seat", Volatile: true}),
	func(s *seat) []any { return []any{string(s.PrincipalID), s.MembershipID} })

// isSeat reports whether a membership should count: it is the active membership of a user in an organization. An offer counts,
// since it gives access. The result does not depend on the time, since a deadline stores the end of an expired membership.
func isSeat(v state.View, m *tenancy.Membership) bool {
	if m.Root == "" || m.Status != tenancy.StatusActive || !urn.IsValid(m.PrincipalID, urn.PrefixUser) {
		return false
	}
	p, ok := identity.Find(v, m.PrincipalID)
	if !ok || slices.Contains([]string{relation.KindGroup, relation.KindTeam, identity.KindAgent}, p.Kind) {
		return false
	}
	_, archived := p.ArchivedSince(m.GrantedAt)
	return !archived
}

// members counts the writes of memberships, and the memberships that end because their principal was archived.
func (l *ledger) members(updates []state.Update) {
	for _, u := range updates {
		switch after := u.After.(type) {
		case *tenancy.Membership:
			l.member(after)
		case *identity.Principal:
			if after.Lifecycle == identity.Archived && !deadline.IsSet(l.tx, archivalDeadline, string(after.ID)) {
				l.freeSeats(after.ID)
			}
		}
	}
}

// archivalDeadline is the kind of the deadlines that continue freeSeats, and archivalStep the number of seats in one step.
const (
	archivalDeadline = "stored_seats"
	archivalStep     = 100
)

// freeSeats removes the seats that a user had before an archival. It works in steps, so that no number of them prevents the archival.
func (l *ledger) freeSeats(user urn.ID) {
	next := state.Take(seats.Under(l.tx, string(user)), archivalStep)
	for _, s := range next {
		m, _ := tenancy.FindMembership(l.tx, s.MembershipID)
		if isSeat(l.tx, m) { // this and the later ones were granted after the user was restored
			return
		}
		l.member(m)
	}
	if len(next) == archivalStep {
		deadline.Set(l.tx, archivalDeadline, string(user), l.tx.Time())
		addArchivals(l.tx, 1)
	}
}

var _ = op.NewDeadline(tenancy.Ops, op.Deadline{Kind: archivalDeadline, Handle: func(tx *op.Tx, user string) error {
	addArchivals(tx, -1)
	l := ledger{tx: tx}
	l.freeSeats(urn.ID(user))
	l.save()
	return nil
}})

func addArchivals(tx *op.Tx, n int64) {
	s := state.OrZero(memberSearches.Find(tx))
	s.Archivals += n
	memberSearches.Put(tx.Tx, s)
}

// member makes the seat of a membership agree with its row.
func (l *ledger) member(m *tenancy.Membership) {
	if m.Root == "" {
		return
	}
	state.Charge(l.tx, 2*state.RecordWork)
	k := seats.Key(string(m.PrincipalID), m.ID)
	switch counts := isSeat(l.tx, m); {
	case counts == seats.Has(l.tx, k):
	case counts:
		seats.Insert(l.tx.Tx, &seat{m.PrincipalID, m.ID})
		l.add("", string(m.ScopeID), Amount{Members: 1})
	default:
		seats.Delete(l.tx.Tx, k)
		l.add("", string(m.ScopeID), Amount{Members: -1})
		if m.EndReason == tenancy.EndExpired { // its deadline runs later, and a member until the end of a month must not count in the next
			i, _ := l.find("", string(m.ScopeID))
			l.deltas[i].Since = max(l.deltas[i].Since, m.ExpiresAt-1)
		}
	}
}

// memberSearch is the position of the search for the members from before feature.MemberCounts.
type memberSearch struct {
	Complete bool   `cbor:"1,keyasint,omitempty"`
	After    urn.ID `cbor:"2,keyasint,omitempty"`
	// Archivals is the number of archived users that still have seats.
	Archivals int64 `cbor:"3,keyasint,omitempty"`
}

var memberSearches = state.SingleRow[memberSearch](key.Declare(key.Space{ID: 0xE307, Layer: "billing", Name: "stored_seat_search", Volatile: true}))

// memberDeadline is the kind and the ID of the deadline that continues the search.
const memberDeadline = "stored_members"

var _ = op.NewDeadline(tenancy.Ops, op.Deadline{Kind: memberDeadline, Handle: func(tx *op.Tx, _ string) error {
	searchMembers(tx)
	return nil
}})

// StartMemberSearch runs after the commands that found a cluster and raise its feature level.
func StartMemberSearch[In any](tx *op.Tx, _ In) error {
	if _, started := memberSearches.Find(tx); !started && feature.MemberCounts.Enabled(tx) {
		searchMembers(tx)
	}
	return nil
}

// searchMembers counts the next memberships, and sets a deadline for the rest.
func searchMembers(tx *op.Tx) {
	s, l := state.OrZero(memberSearches.Find(tx)), ledger{tx: tx}
	next := state.Take(tenancy.AllMemberships(tx, s.After), searchStep)
	state.Charge(tx, len(next)*state.RecordWork)
	for _, m := range next {
		l.member(m)
		s.After = m.ID
	}
	l.save()
	s.Complete = len(next) < searchStep
	memberSearches.Put(tx.Tx, s)
	if !s.Complete {
		deadline.Set(tx, memberDeadline, memberDeadline, tx.Time())
	}
}
