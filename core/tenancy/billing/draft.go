package billing

import (
	"slices"

	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
)

// draft computes the lines of one month, except its balances.
type draft struct {
	*book
	month       state.Time
	spans       []span
	adjustments []*adjustment
	// quantities has the usage of each metric by span, and differences the adjustments of other periods.
	quantities  map[string][]int64
	differences map[*billed]int64
	earlier     *history
}

// newDraft returns false for a month without a subscription and without adjustments.
func (b *book) newDraft(month state.Time) (*draft, bool) {
	newest, _ := state.Newest(b.v)
	d := &draft{book: b, month: month, spans: spansOf(b.v, b.org, month, b.now), adjustments: slices.Collect(adjustments.Under(newest, b.org.ID, month))}
	state.Charge(b.v, (1+len(d.adjustments))*state.RecordWork)
	return d, len(d.spans)+len(d.adjustments) > 0
}

// history reads the other invoices when they are first needed, which most months never do.
func (d *draft) history() *history {
	if d.earlier == nil {
		d.earlier = d.historyOf(d.month)
	}
	return d.earlier
}

// lines returns the charges, refunds and adjustments. Each one has its currency.
func (d *draft) lines() []Line {
	d.quantities, d.differences = map[string][]int64{}, map[*billed]int64{}
	metrics := d.metrics()
	for _, metric := range metrics {
		d.count(metric)
	}
	lines := []Line{}
	for n := range d.spans {
		lines = append(lines, d.charges(n)...)
	}
	if len(d.spans) > 0 { // later ones began in this month
		lines = append(lines, d.refunds(&d.spans[0])...)
	}
	if len(d.differences) == 0 {
		return lines
	}
	for _, metric := range metrics {
		for _, b := range d.history().usage[metric] {
			if difference := d.differences[b]; difference != 0 {
				lines = append(lines, b.adjustedBy(difference))
			}
		}
	}
	return lines
}

// metrics returns the metrics of the application that have a price or an adjustment, sorted.
func (d *draft) metrics() (all []string) {
	for _, s := range d.spans {
		for _, p := range s.plan.Prices {
			if isUsage(p.Metric) {
				all = append(all, p.Metric)
			}
		}
	}
	for _, a := range d.adjustments {
		all = append(all, a.Metric)
	}
	return slicesx.SortUnique(all)
}

// count sets the quantities and the differences of a metric.
func (d *draft) count(metric string) {
	excess := d.readUsage(metric)
	for _, a := range d.adjustments {
		switch {
		case a.Metric != metric:
		case a.Period == latestUsage:
			excess -= a.Amount
		default:
			d.adjust(a)
		}
	}
	if excess > 0 {
		excess = d.takeBack(d.history().usage[metric], excess)
	}
	own := d.quantities[metric]
	for n := len(own) - 1; n >= 0; n-- {
		if d.spans[n].plan.hasPrice(metric) {
			taken := min(own[n], excess)
			own[n], excess = own[n]-taken, excess-taken
		}
	}
}

// readUsage sets the quantities of a metric. A negative one lowers the time before it, which may have no subscription. It returns
// the amount that is left at the start of the month.
func (d *draft) readUsage(metric string) (excess int64) {
	until := d.month.Month(1)
	readFrom := func(from state.Time) int64 {
		if from == until {
			return 0
		}
		quantity := quantityIn(d.v, d.org.ID, metric, from, until) - excess
		excess, until = max(-quantity, 0), from
		return max(quantity, 0)
	}
	d.quantities[metric] = make([]int64, len(d.spans))
	for n, s := range slices.Backward(d.spans) {
		readFrom(s.until)
		d.quantities[metric][n] = readFrom(s.from)
	}
	readFrom(d.month)
	return excess
}

// adjust applies the late events of one period.
func (d *draft) adjust(a *adjustment) {
	h := d.history()
	b, priced := h.usage.find(a.Metric, a.Period)
	switch {
	case a.Amount < 0:
		d.correct(a)
	case slices.Contains(h.wholeMonths, a.Period) && takesLateUsage(d.spans, a.Metric):
		d.quantities[a.Metric][0] += a.Amount
	case priced:
		d.differences[b] += a.Amount
	}
}

// correct applies a negative adjustment where its usage was charged: to the month that has taken late usage of its period, then to
// that period and the earlier ones of its month, and then to the later ones.
func (d *draft) correct(a *adjustment) {
	usage := d.history().usage
	month, next := bounds(Month, a.Period)
	late := min(d.lateUsageTaken(a), -a.Amount)
	d.takeBack(usage.within(a.Metric, next, d.month), late)
	rest := d.takeBack(usage.within(a.Metric, month, a.Period+1), -a.Amount-late)
	d.takeBack(usage.within(a.Metric, a.Period+1, next), rest)
}

// lateUsageTaken returns the late usage of an adjusted period that the month after it has charged as its own. By maxAge, that is
// the only month between the period and the draft.
func (d *draft) lateUsageTaken(a *adjustment) int64 {
	h, next := d.history(), a.Period.Month(1)
	_, priced := h.usage.find(a.Metric, next)
	if !priced || !slices.Contains(h.wholeMonths, a.Period) || !slices.Contains(h.wholeMonths, next) {
		return 0
	}
	newest, _ := state.Newest(d.v)
	return max(adjustmentOf(newest, d.org.ID, next, a.Metric, a.Period).Amount, 0)
}

// takeBack subtracts an amount from periods, newest first, and returns the part that exceeds their usage.
func (d *draft) takeBack(from []*billed, amount int64) int64 {
	for _, b := range slices.Backward(from) {
		taken := min(b.quantity+d.differences[b], amount)
		d.differences[b] -= taken
		amount -= taken
	}
	return amount
}

// adjustedBy returns the line for a change of the quantity: the new cost of the period less the cost so far.
func (b *billed) adjustedBy(difference int64) Line {
	charge := &b.charges[0]
	l := Line{
		Kind: Adjustment, Metric: charge.Metric, Quantity: difference, Billed: b.quantity, Currency: charge.Currency,
		Plan: charge.Plan, PlanVersion: charge.PlanVersion, From: charge.From, Until: charge.Until,
	}
	if len(b.charges) == 1 {
		l.Included, l.Price, l.Per = charge.Included, charge.Price, charge.Per
	}
	if before, after := b.costOf(b.quantity), b.costOf(b.quantity+difference); max(before, after) <= maxAmount {
		l.Amount = new(after - before)
	}
	return l
}

// charges returns the lines for the prices of a span.
func (d *draft) charges(n int) (lines []Line) {
	s := &d.spans[n]
	for _, price := range pricesDue(s.plan, s.yearIn(d.month) == d.month) {
		state.Charge(d.v, state.RecordWork)
		var l Line
		if isUsage(price.Metric) {
			l = s.charge(price, d.quantities[price.Metric][n])
		} else {
			l = s.charge(price, quantityIn(d.v, d.org.ID, price.Metric, s.from, s.until))
		}
		l.Currency = s.plan.Currency
		lines = append(lines, l)
	}
	return lines
}

// refunds returns the unused days of the yearly prices that a subscription has paid, if it ends in a prorated month.
func (d *draft) refunds(s *span) (lines []Line) {
	year := s.yearIn(d.month)
	if !s.ends || year == d.month {
		return nil
	}
	h, end := d.history(), year.Month(12)
	ofThisYear := func(l Line) bool { return l.Plan == s.plan.Name && l.Until == end }
	if s.endDay == end || slices.ContainsFunc(h.refunds, ofThisYear) { // a rollback can restore a subscription after its refund
		return nil
	}
	for _, l := range h.years {
		if ofThisYear(l) {
			l.Kind, l.From, l.Days, l.OfDays = Refund, s.endDay, days(s.endDay, end), days(year, end)
			l.Amount = new(-l.costOf(1))
			lines = append(lines, l)
		}
	}
	return lines
}
