package billing

import (
	"slices"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// adjustment is the sum of the events that change the usage of another period. It is priced with the invoice of Month.
type adjustment struct {
	OrgID  urn.ID     `cbor:"1,keyasint"`
	Month  state.Time `cbor:"2,keyasint"`
	Metric string     `cbor:"3,keyasint"`
	// Period is the start of a period on a final invoice, or latestUsage.
	Period state.Time `cbor:"4,keyasint"`
	Amount int64      `cbor:"5,keyasint"`
}

// latestUsage is the period of the corrections that name no period with a final invoice.
const latestUsage state.Time = 0

var adjustments = state.TableOn(key.Declare(key.Space{ID: 0xE316, Layer: "billing", Name: "usage_adjustment", Volatile: true}),
	func(a *adjustment) []any { return []any{a.OrgID, a.Month, a.Metric, a.Period} })

func adjustmentOf(v state.View, org urn.ID, month state.Time, metric string, period state.Time) *adjustment {
	state.Charge(v, state.RecordWork)
	if a, ok := adjustments.Find(v, org, month, metric, period); ok {
		return a
	}
	return &adjustment{OrgID: org, Month: month, Metric: metric, Period: period}
}

// add stores the amount of an event. The month gets a deadline, since it may have no subscription.
func (a *adjustment) add(tx *op.Tx, amount int64) {
	a.Amount += amount
	adjustments.Put(tx.Tx, a)
	if !deadline.IsSet(tx, EntityInvoice, deadlineID(a.OrgID, a.Month)) {
		scheduleInvoice(tx, a.OrgID, a.Month)
	}
}

// billed is the usage of one metric in one period of an invoice, with the charges for it.
type billed struct {
	charges []Line
	// quantity includes the adjustments on other invoices.
	quantity int64
}

func (b *billed) from() state.Time { return b.charges[0].From }

// costOf returns the cost of a quantity by all prices.
func (b *billed) costOf(quantity int64) (cost int64) {
	for i := range b.charges {
		cost += b.charges[i].costOf(quantity)
	}
	return cost
}

// billedUsage has the periods of each metric, oldest first.
type billedUsage map[string][]*billed

// add adds the charges of an invoice that is later than the others.
func (u billedUsage) add(charges []Line) {
	for _, l := range charges {
		if !isUsage(l.Metric) {
			continue
		}
		if b, ok := u.find(l.Metric, l.From); ok {
			b.charges = append(b.charges, l)
		} else {
			u[l.Metric] = append(u[l.Metric], &billed{charges: []Line{l}, quantity: max(l.Quantity, 0)})
		}
	}
}

// upTo returns the periods of a metric that begin at or before a time.
func (u billedUsage) upTo(metric string, at state.Time) []*billed {
	n, _ := slices.BinarySearchFunc(u[metric], at+1, func(b *billed, t state.Time) int { return int(b.from() - t) })
	return u[metric][:n]
}

// within returns the periods of a metric that begin from one time until before another.
func (u billedUsage) within(metric string, from, until state.Time) []*billed {
	return u.upTo(metric, until-1)[len(u.upTo(metric, from-1)):]
}

func (u billedUsage) find(metric string, from state.Time) (*billed, bool) {
	all := u.upTo(metric, from)
	if len(all) == 0 || all[len(all)-1].from() != from {
		return nil, false
	}
	return all[len(all)-1], true
}

// isWholeMonth reports whether one subscription has paid for all usage of the month.
func (i *Invoice) isWholeMonth() bool { return i.Plan != "" && !i.Prorated }

// takesLateUsage reports whether the spans of a month add the late usage of a whole month to their own.
func takesLateUsage(spans []span, metric string) bool {
	return len(spans) == 1 && !spans[0].prorated && spans[0].plan.hasPrice(metric)
}

// lateEvents finds the adjustments for the events of one call whose months are closed.
type lateEvents struct {
	months map[state.Time]*closedMonth
	// current has the spans of the current month.
	current []span
}

type closedMonth struct {
	*Invoice
	usage billedUsage
}

func (l *lateEvents) closed(tx *op.Tx, org *tenancy.Header, month state.Time) *closedMonth {
	if l.months == nil {
		l.months, l.current = map[state.Time]*closedMonth{}, spansOf(tx, org, tx.Time().Month(0), tx.Time())
	}
	if l.months[month] == nil {
		i, _ := invoices.Find(tx, org.ID, formatMonth(month))
		state.Charge(tx, (1+len(i.Lines))*state.RecordWork)
		l.months[month] = &closedMonth{i, billedUsage{}}
		l.months[month].usage.add(chargesOf(tx, i))
	}
	return l.months[month]
}

var (
	lateCurrency = fault.Reason("usage-late-currency",
		"the month of at has a final invoice in another currency than the current one; omit at to charge the usage at the current prices")
	lateTooLarge = fault.Reason("usage-late-cost", "the month of at has a final invoice, at whose prices the usage would cost 2^53 or more; check the amount")
)

// place returns the placement of an event of a closed month, or the reason why it cannot be billed.
func (l *lateEvents) place(tx *op.Tx, org *tenancy.Header, e *UsageEvent) (_ placement, refusal string) {
	m := l.closed(tx, org, e.At.Month(0))
	period, ok := m.periodOf(tx, e)
	if !ok {
		return placement{at: e.At, use: e.Amount, inClosedMonth: true}, ""
	}
	a := adjustmentOf(tx, org.ID, tx.Time().Month(0), e.Metric, period)
	b, priced := m.usage.find(e.Metric, a.Period)
	switch {
	case !priced || e.Amount <= 0 || a.Amount+e.Amount <= 0:
	case m.isWholeMonth() && takesLateUsage(l.current, e.Metric):
	case len(l.current) > 0 && l.current[len(l.current)-1].plan.Currency != b.charges[0].Currency:
		return placement{}, lateCurrency
	case b.costOf(b.quantity+a.Amount+e.Amount) > maxAmount:
		return placement{}, lateTooLarge
	}
	p := placement{at: tx.Time(), adjustment: a}
	if m.isWholeMonth() { // late usage counts towards the current limits, and a correction frees no more than that
		p.use = max(a.Amount+e.Amount, 0) - max(a.Amount, 0)
	}
	return p, ""
}

// periodOf returns the start of the period that an event adjusts. An event for a time without a price adjusts none, unless it is a
// correction that exceeds the usage of that time.
func (m *closedMonth) periodOf(v state.View, e *UsageEvent) (period state.Time, ok bool) {
	from, until := bounds(Month, e.At)
	if m.isWholeMonth() {
		return from, true
	}
	period = latestUsage
	all, earlier := m.usage[e.Metric], m.usage.upTo(e.Metric, e.At)
	if len(earlier) < len(all) {
		until = all[len(earlier)].from()
		period = until
	}
	if len(earlier) > 0 {
		last := &earlier[len(earlier)-1].charges[0]
		period, from = last.From, last.Until
	}
	if e.At < from {
		return period, true
	}
	return period, e.Amount < 0 && quantityIn(v, m.OrgID, e.Metric, from, until) < -e.Amount
}
