package billing

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/weir-store/weir/core/state"
)

// The values of Line.Kind.
const (
	Charge          = "charge"
	Refund          = "refund"
	Adjustment      = "adjustment"
	PreviousBalance = "previous_balance"
	CarriedForward  = "carried_forward"
)

// Line is one line of an invoice. Invoices of feature level 11 have only charges, with the first four members.
type Line struct {
	Metric   string `cbor:"1,keyasint,omitempty" json:"metric,omitempty" doc:"absent for a fixed price, a refund and a balance"`
	Quantity int64  `cbor:"2,keyasint" json:"quantity" doc:"the sum of the period, the peak of a built-in metric, the difference for an adjustment, or else 1"`
	Included int64  `cbor:"3,keyasint" json:"included" doc:"the quantity that is free"`
	Amount   *int64 `cbor:"4,keyasint" json:"amount" doc:"the cost of the line in minor units, negative for a credit; null if it is 2^53 or more"`

	Kind        string     `cbor:"5,keyasint,omitempty" json:"kind,omitempty" doc:"charge, refund, adjustment, previous_balance or carried_forward; absent in invoices of feature level 11"`
	Currency    string     `cbor:"6,keyasint,omitempty" json:"currency,omitempty" doc:"the currency of amount, if the invoice has another one; such lines add up to 0"`
	Plan        string     `cbor:"7,keyasint,omitempty" json:"plan,omitempty" doc:"the plan that has the price"`
	PlanVersion uint64     `cbor:"8,keyasint,omitempty" json:"plan_version,omitempty" doc:"the version of that plan"`
	From        state.Time `cbor:"9,keyasint,omitempty" json:"from,omitzero" doc:"the start of the period that the line charges, refunds or adjusts"`
	Until       state.Time `cbor:"10,keyasint,omitempty" json:"until,omitzero" doc:"the end of that period, which is not part of it"`
	Price       int64      `cbor:"11,keyasint,omitempty" json:"price,omitempty" doc:"the amount of the price in the plan"`
	Per         int64      `cbor:"12,keyasint,omitempty" json:"per,omitempty" doc:"the quantity that costs price; default 1"`
	Interval    string     `cbor:"13,keyasint,omitempty" json:"interval,omitempty" doc:"year for a yearly price"`
	Days        int64      `cbor:"14,keyasint,omitempty" json:"days,omitempty" doc:"the days that a prorated line covers; absent for none"`
	OfDays      int64      `cbor:"15,keyasint,omitempty" json:"of_days,omitempty" doc:"the days of the month, or of the year for a yearly price; absent without proration"`
	Billed      int64      `cbor:"16,keyasint,omitempty" json:"billed,omitempty" doc:"for an adjustment, the quantity that had been billed for the period before it"`
}

// costOf returns the cost of a quantity by the price of a charge. For a metric of the application, the days have been applied to Included.
func (l *Line) costOf(quantity int64) int64 {
	p := Price{Amount: l.Price, Included: l.Included, Per: l.Per}
	if l.OfDays == 0 || isUsage(l.Metric) {
		return p.cost(quantity, 1, 1)
	}
	return p.cost(quantity, l.Days, l.OfDays)
}

// isUsage reports whether the metric of a price is one of the application.
func isUsage(metric string) bool { return metric != "" && !isPeak(metric) }

// cost returns the price of a quantity for some days of a month or a year, rounded half up; maxAmount+1 if it is higher than maxAmount.
func (p *Price) cost(quantity, days, ofDays int64) int64 {
	divisor := uint64(cmp.Or(p.Per, 1) * ofDays) // 53 and 9 bits, like the amount and its days
	hi, lo := bits.Mul64(uint64(p.Amount*days), uint64(max(quantity-p.Included, 0)))
	lo, carry := bits.Add64(lo, divisor/2, 0)
	hi += carry
	if hi >= divisor {
		return maxAmount + 1
	}
	cost, _ := bits.Div64(hi, lo, divisor)
	return int64(min(cost, maxAmount+1))
}

// share returns the part of a number for some days, rounded half up.
func share(n, days, ofDays int64) int64 { return (&Price{Amount: n}).cost(1, days, ofDays) }

// amountOf returns nil for a cost that is too high.
func amountOf(cost int64) *int64 {
	if cost > maxAmount {
		return nil
	}
	return &cost
}

// pricesDue returns the prices of a plan, without the yearly ones unless a year begins.
func pricesDue(plan *Plan, yearBegins bool) []Price {
	return slices.DeleteFunc(slices.Clone(plan.Prices), func(p Price) bool { return p.Interval == yearly && !yearBegins })
}

// chargesOf returns the charges of an invoice with all of their members, also for an invoice of feature level 11.
func chargesOf(v state.View, i *Invoice) (charges []Line) {
	if len(i.Lines) == 0 || i.Lines[0].Kind != "" {
		for _, l := range i.Lines {
			if l.Kind == Charge {
				l.Currency = cmp.Or(l.Currency, i.Currency)
				charges = append(charges, l)
			}
		}
		return charges
	}
	month, _ := parseMonth(i.Month)
	s := span{plan: planAt(v, i.Plan, month), from: month, until: month.Month(1)}
	for n, price := range pricesDue(s.plan, len(i.Lines) == len(s.plan.Prices)) {
		l := s.charge(price, i.Lines[n].Quantity)
		l.Currency = i.Currency
		charges = append(charges, l)
	}
	return charges
}
