package billing

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

// The limits of a prorated month: its subscriptions, and the prices of all their plans.
const (
	maxSubscriptions = 50
	maxCharges       = 500
)

// span is the part of a month that one subscription pays for.
type span struct {
	*period
	plan        *Plan
	from, until state.Time
	// prorated is set if the month is. The span then pays for the days from firstDay until before endDay.
	prorated         bool
	firstDay, endDay state.Time
	// ends is set if the subscription does not continue in the next month.
	ends bool
}

// subscriptionsIn returns a prorated span for each subscription of a month, oldest first, including a scheduled one. If the month has
// more than maxSubscriptions, it returns one more than that.
func subscriptionsIn(v state.View, org *tenancy.Header, month state.Time) (spans []span) {
	next := month.Month(1)
	endDay := next
	for p, end := range subscriptionsOf(v, org, month) {
		if end != 0 && end <= month || len(spans) > maxSubscriptions {
			break
		}
		if p.EffectiveAt >= next || end == p.EffectiveAt {
			continue
		}
		s := span{period: p, plan: p.termsIn(v, month), from: max(p.EffectiveAt, month), until: min(cmp.Or(end, next), next), prorated: true}
		s.ends = end != 0 && end <= next
		s.firstDay, _ = bounds(Day, s.from)
		s.endDay = min(roundUp(s.until, state.Day), endDay) // a day belongs to its last subscription
		endDay = s.firstDay
		spans = append(spans, s)
	}
	slices.Reverse(spans)
	return spans
}

func anyProrates(spans []span) bool {
	return slices.ContainsFunc(spans, func(s span) bool { return s.plan.Prorate })
}

// spansOf returns the spans that price a month, as known at a time. Unless a plan of the month has Prorate, its last subscription
// pays for all of it. There are none before the first one has started.
func spansOf(v state.View, org *tenancy.Header, month, now state.Time) []span {
	spans := subscriptionsIn(v, org, month)
	if len(spans) == 0 || spans[0].from > now {
		return nil
	}
	if anyProrates(spans) && len(spans) <= maxSubscriptions {
		return spans
	}
	last := spans[len(spans)-1]
	if last.from > now {
		last = spans[len(spans)-2]
	}
	return []span{{period: last.period, plan: last.plan, from: month, until: month.Month(1)}}
}

// charge returns the line for a price of the span.
func (s *span) charge(price Price, quantity int64) Line {
	l := Line{
		Kind: Charge, Metric: price.Metric, Quantity: quantity, Included: price.Included, Price: price.Amount, Per: price.Per,
		Plan: s.plan.Name, PlanVersion: s.plan.Version, From: s.from, Until: s.until,
	}
	month := s.from.Month(0)
	endDay, end := s.endDay, month.Month(1)
	if price.Interval == yearly {
		l.Interval, end = yearly, month.Month(12)
		if !s.ends {
			l.Until, endDay = end, end
		}
	}
	if s.prorated {
		l.Days, l.OfDays = days(s.firstDay, endDay), days(month, end)
		if isUsage(price.Metric) {
			l.Included = share(price.Included, l.Days, l.OfDays)
		}
	}
	l.Amount = amountOf(l.costOf(quantity))
	return l
}

func days(from, until state.Time) int64 { return int64((until - from) / state.Day) }

// checkMonth refuses a prorated month that one invoice cannot price.
func checkMonth(v state.View, org *tenancy.Header, month state.Time) error {
	spans := subscriptionsIn(v, org, month)
	if !anyProrates(spans) {
		return nil
	}
	charges := 0
	for _, s := range spans {
		if first := spans[0].plan.Currency; s.plan.Currency != first {
			return fault.New(fault.InvalidTransition, "the prorated invoice of %s for %s would have prices in %s and in %s; "+
				"let the later subscription begin with a month, or roll back the earlier one", org.ID, formatMonth(month), first, s.plan.Currency)
		}
		charges += len(s.plan.Prices)
	}
	if len(spans) > maxSubscriptions || charges > maxCharges {
		return fault.New(fault.LimitExceeded, "the prorated invoice of %s for %s can have at most %d subscriptions with %d prices in all; "+
			"let the subscription begin with the next month", org.ID, formatMonth(month), maxSubscriptions, maxCharges)
	}
	return nil
}

// checkScheduled runs checkMonth for the months in which a subscription is scheduled to begin, if they can have the newest version of a plan.
func checkScheduled(tx *op.Tx, plan string) error {
	for s := range byChange.Scan(tx, state.Range{Prefix: state.Key(byChange.Space), After: state.Key(byChange.Space, tx.Time())}) {
		state.Charge(tx, state.RecordWork)
		if s.Next.Plan != plan && s.Current.Plan != plan {
			continue
		}
		org, _ := tenancy.Find(tx, s.OrgID)
		if err := checkMonth(tx, org, s.Next.EffectiveAt.Month(0)); err != nil {
			return err
		}
	}
	return nil
}
