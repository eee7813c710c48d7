package tenancy

import (
	"iter"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Stays returns the last row of each stay of a principal in an organization, newest first.
func Stays(v state.View, org, principal urn.ID) iter.Seq[*Membership] {
	return func(yield func(*Membership) bool) {
		for m := newest(v, org, principal); m != nil && yield(m); {
			if oldest, _ := state.First(History(v, org, principal, "").Each); oldest.Root == m.Root {
				return // the row cache does not keep reverse scans
			}
			before := state.After(m.Root, key.Membership, string(principal), org)
			before.Reverse = true
			m, _ = state.First(memberships.Scan(v, before))
		}
	}
}

// markEnd sets EndOrder in a row that is about to be written, if a caller ends a stay with it.
func (m *Membership) markEnd(tx *op.Tx) {
	if m.Root != "" && m.Status == StatusRevoked && m.EndReason != EndRoleChange && m.EndReason != EndExpired &&
		feature.MembershipPeriods.Enabled(tx) {
		m.EndOrder = tx.NewMoment().Order
	}
}

// PeriodOf returns the period of a stay, given its last row.
func PeriodOf(v state.View, org *Header, m *Membership, at state.Time) relation.Period {
	p := relation.Period{From: state.MomentOf(m.Since, m.Root), Until: relation.Ongoing}
	switch is := m.EffectiveIn(v, org, at); {
	case is.Status != StatusRevoked:
	case is.EndReason == EndOrgRevoked, is.EndReason == EndPrincipalRevoked:
		p.Until = state.EndOf(is.UpdatedAt)
	default:
		p.Until = p.From.Max(state.Moment{Time: is.UpdatedAt, Order: m.EndOrder})
	}
	return p
}
