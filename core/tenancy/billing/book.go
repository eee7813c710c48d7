package billing

import (
	"slices"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

// lookBack is the number of earlier months that a correction can reach. A yearly price was due in one of them.
const lookBack = 12

// book computes the drafts of an organization in order. Each one builds on the final invoices and on the drafts before it.
type book struct {
	v   state.View
	org *tenancy.Header
	now state.Time
	// drafts are those without an error, oldest first, and balances the amounts that the last invoice has carried forward.
	drafts   []*Invoice
	balances []balance
}

func newBook(v state.View, org *tenancy.Header, now state.Time) *book {
	return &book{v: v, org: org, now: now, balances: balancesOf(v, org.ID)}
}

// draftUpTo returns the draft of an open month. It first adds the open months since the last final invoice.
func (b *book) draftUpTo(month state.Time) (*Invoice, bool) {
	last, ok := b.newDraft(month)
	if !ok {
		return nil, false
	}
	first := month
	for first > max(month.Month(-lookBack), b.org.CreatedAt) && !isClosed(b.v, b.org.ID, first.Month(-1)) {
		first = first.Month(-1)
	}
	for m := first; m < month; m = m.Month(1) {
		if d, ok := b.newDraft(m); ok {
			b.add(d)
		}
	}
	return b.add(last)
}

// add completes a draft. A month without a subscription has no invoice if its adjustments have no lines.
func (b *book) add(d *draft) (*Invoice, bool) {
	i := &Invoice{OrgID: b.org.ID, Month: formatMonth(d.month), Status: Draft, Lines: d.lines()}
	switch {
	case len(d.spans) > 0:
		last := d.spans[len(d.spans)-1]
		i.Plan, i.PlanVersion, i.Currency, i.Prorated = last.plan.Name, last.plan.Version, last.plan.Currency, last.prorated
	case len(i.Lines) == 0:
		return nil, false
	default: // only the currency of the invoice can be collected
		owed := slices.IndexFunc(i.Lines, func(l Line) bool { return l.Quantity > 0 })
		i.Currency = i.Lines[max(owed, 0)].Currency
	}
	balances := i.settle(b.balances)
	if i.Total != nil {
		b.drafts, b.balances = append(b.drafts, i), balances
	}
	return i, true
}

// history contains the charges of other invoices that a draft can adjust or refund.
type history struct {
	usage billedUsage
	// years has the charges of yearly prices, refunds their refunds, and wholeMonths the months for which isWholeMonth is true.
	years, refunds []Line
	wholeMonths    []state.Time
}

// historyOf reads the invoices from lookBack months before a month on. Later months are final only after an error or a rollback.
func (b *book) historyOf(month state.Time) *history {
	r := state.Range{Prefix: invoices.Key(b.org.ID), After: invoices.Key(b.org.ID, formatMonth(month.Month(-lookBack-1)))}
	all := append(slices.Collect(invoices.Scan(b.v, r)), b.drafts...)
	h := &history{usage: billedUsage{}}
	for _, i := range all {
		state.Charge(b.v, (1+len(i.Lines))*state.RecordWork)
		start, _ := parseMonth(i.Month)
		if start > month {
			continue
		}
		charges := chargesOf(b.v, i)
		h.usage.add(charges)
		h.years = append(h.years, slices.DeleteFunc(charges, func(l Line) bool { return l.Interval != yearly })...)
		if i.isWholeMonth() {
			h.wholeMonths = append(h.wholeMonths, start)
		}
	}
	for _, i := range all {
		for _, l := range i.Lines {
			if adjusted, ok := h.usage.find(l.Metric, l.From); ok && l.Kind == Adjustment {
				adjusted.quantity += l.Quantity
			}
			if l.Kind == Refund {
				h.refunds = append(h.refunds, l)
			}
		}
	}
	return h
}
