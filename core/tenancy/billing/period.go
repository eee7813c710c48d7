package billing

import (
	"cmp"
	"iter"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// period is the time from which an organization has a plan, or none. It lasts until the next one. Periods never change and name
// the one before them, so a rollback restores the whole timeline by restoring the schedule.
type period struct {
	OrgID urn.ID `cbor:"1,keyasint,omitempty" json:"-"`
	// Number is the version of the schedule that added the period; 0 for no period.
	Number      uint64     `cbor:"2,keyasint,omitempty" json:"-"`
	Previous    uint64     `cbor:"3,keyasint,omitempty" json:"-"`
	Plan        string     `cbor:"4,keyasint,omitempty" json:"plan,omitempty"`
	EffectiveAt state.Time `cbor:"5,keyasint,omitempty" json:"effective_at,omitzero"`
	// PlanVersion is the newest version of the plan, if the period started at once. A later version can have the same time.
	PlanVersion uint64 `cbor:"6,keyasint,omitempty" json:"-"`
	// First is the number of the first period that begins in the same month, from feature.Proration on.
	First uint64 `cbor:"7,keyasint,omitempty" json:"-"`
}

// schedule has the newest periods of an organization. Next had not started when it was set.
type schedule struct {
	OrgID   urn.ID `cbor:"1,keyasint" json:"org_id"`
	Version uint64 `cbor:"2,keyasint" json:"version"`
	Current period `cbor:"3,keyasint" json:"current,omitzero"`
	Next    period `cbor:"4,keyasint" json:"next,omitzero"`
}

// byChange lists the schedules whose next subscription begins within a month, by that time.
var byChange = state.IndexOn(key.Declare(key.Space{ID: 0xE30F, Layer: "billing", Name: "subscription_change"}), func(s *schedule) []any {
	n := &s.Next
	return state.If(n.First != 0 && n.Plan != "" && n.EffectiveAt != n.EffectiveAt.Month(0), n.EffectiveAt, s.OrgID)
})

var (
	scheduleSpace = key.Declare(key.Space{ID: 0xE30B, Layer: "billing", Name: "subscription", Hot: true})
	schedules     = state.TableOn(scheduleSpace, func(s *schedule) []any { return []any{s.OrgID} }, byChange)
	periods       = state.TableOn(key.Declare(key.Space{ID: 0xE30C, Layer: "billing", Name: "subscription_period"}),
		func(p *period) []any { return []any{p.OrgID, p.Number} })
)

func findSchedule(v state.View, org urn.ID) (*schedule, bool) {
	return schedules.FindByID(v, urn.PrefixOrg, org)
}

func scheduleOf(v state.View, org urn.ID) schedule {
	if s, ok := findSchedule(v, org); ok {
		return *s
	}
	return schedule{OrgID: org}
}

// at returns the period at a time that is not before the last change.
func (s schedule) at(now state.Time) period {
	if s.Next.Number != 0 && s.Next.EffectiveAt <= now {
		return s.Next
	}
	return s.Current
}

// subscriptionsOf returns the periods of an organization that have a plan, newest first, with their ends; 0 for an open one.
// The revocation of the organization ends the last one. Periods that begin after the month of a time may be left out.
func subscriptionsOf(v state.View, org *tenancy.Header, month state.Time) iter.Seq2[*period, state.Time] {
	return func(yield func(*period, state.Time) bool) {
		s, end := scheduleOf(v, org.ID), org.EndedAt
		for p, ok := periods.Find(v, org.ID, cmp.Or(s.Next.Number, s.Current.Number)); ok; p, ok = periods.Find(v, org.ID, p.Previous) {
			state.Charge(v, state.RecordWork)
			if p.First != 0 && p.First != p.Number && p.EffectiveAt.Month(0) > month {
				p, _ = periods.Find(v, org.ID, p.First)
			}
			if end != 0 && p.EffectiveAt > end {
				continue
			}
			if p.Plan != "" && !yield(p, end) {
				return
			}
			end = p.EffectiveAt
		}
	}
}

// lastIn returns the last subscription that an organization has from the start of a month until before a time in it, or its end.
func lastIn(v state.View, org *tenancy.Header, from, until state.Time) (*period, bool) {
	for p, end := range subscriptionsOf(v, org, from) {
		if end != 0 && end <= from {
			break
		}
		if p.EffectiveAt < until && end != p.EffectiveAt {
			return p, true
		}
	}
	return nil, false
}

// termsIn returns the version of the plan that a subscription is charged in a month: the newest one at the start of the
// subscription, or at the start of the month if that is later.
func (p *period) termsIn(v state.View, month state.Time) *Plan {
	switch {
	case p.EffectiveAt < month || !feature.Proration.Enabled(v):
		return planAt(v, p.Plan, month)
	case p.PlanVersion == 0:
		return planAt(v, p.Plan, p.EffectiveAt)
	}
	r := state.Range{Prefix: planVersions.Key(p.Plan), After: planVersions.Key(p.Plan, p.EffectiveAt, p.PlanVersion+1), Reverse: true}
	plan, _ := state.First(planVersions.Scan(v, r))
	return plan
}

// yearIn returns the month in which the yearly prices of a subscription were last due, as of a month.
func (p *period) yearIn(month state.Time) state.Time {
	for monthOfYear(month) != monthOfYear(p.EffectiveAt) {
		month = month.Month(-1)
	}
	return month
}

func monthOfYear(t state.Time) string { return formatMonth(t)[len("2006-"):] }
