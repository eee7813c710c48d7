package billing

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The statuses of an invoice.
const (
	Draft = "draft"
	Final = "final"
)

// Invoice prices one month of an organization. Only final ones are stored.
type Invoice struct {
	OrgID       urn.ID     `cbor:"1,keyasint" json:"org_id" doc:"the organization"`
	Month       string     `cbor:"2,keyasint" json:"month" op:"identifies" doc:"the month in UTC, such as 2027-01"`
	Status      string     `cbor:"3,keyasint" json:"status" doc:"draft or final; charge only final invoices"`
	Plan        string     `cbor:"4,keyasint" json:"plan" doc:"the last plan that the organization had in the month; empty if it had none, and the invoice has only adjustments"`
	PlanVersion uint64     `cbor:"5,keyasint" json:"plan_version" doc:"the version of that plan that has the prices"`
	Currency    string     `cbor:"6,keyasint" json:"currency" doc:"the ISO 4217 code"`
	Lines       []Line     `cbor:"7,keyasint" json:"lines" op:"show=kind?|metric?|plan?|quantity|included|amount|currency?|days?|from?|until?" doc:"the prices that are due, by subscription and in the order of the plan; then refunds, adjustments and balances"`
	Total       *int64     `cbor:"8,keyasint" json:"total" doc:"the sum of the lines in minor units, which is never negative; null if there is an error"`
	Error       string     `cbor:"-" json:"error,omitempty" doc:"why the invoice cannot become final"`
	FinalizedAt state.Time `cbor:"9,keyasint" json:"finalized_at,omitzero" doc:"when it became final"`
	Prorated    bool       `cbor:"10,keyasint,omitempty" json:"prorated,omitempty" doc:"whether each subscription of the month pays for its own time"`
	Credit      int64      `cbor:"11,keyasint,omitempty" json:"remaining_credit,omitempty" doc:"the credit in this currency that is left for later invoices"`
}

// Columns implements op.Tabular.
func (Invoice) Columns() []string {
	return []string{"month", "status", "plan", "total", "currency", "remaining_credit?"}
}

var invoices = state.TableOn(key.Declare(key.Space{ID: 0xE30D, Layer: "billing", Name: "invoice"}), func(i *Invoice) []any { return []any{i.OrgID, i.Month} })

func formatMonth(t state.Time) string { return t.String()[:len("2006-01")] }

// parseMonth returns the start of a month in the form of formatMonth.
func parseMonth(text string) (state.Time, bool) {
	t, f := state.ParseTime(text + "-01T00:00:00Z")
	return t.Month(0), f == nil
}

// isClosed reports whether the month of a time has a final invoice.
func isClosed(v state.View, org urn.ID, at state.Time) bool {
	return invoices.Has(v, invoices.Key(org, formatMonth(at)))
}

// invoiceOf returns the final invoice of a month, or else its draft at a time. A month without a subscription and without
// adjustments has none.
func invoiceOf(v state.View, org *tenancy.Header, month, now state.Time) (*Invoice, bool) {
	if final, ok := invoices.Find(v, org.ID, formatMonth(month)); ok {
		return final, true
	}
	if month > now {
		return nil, false
	}
	if !feature.Proration.Enabled(v) {
		return plainDraft(v, org, month, now)
	}
	return newBook(v, org, now).draftUpTo(month)
}

// plainDraft returns a draft of the feature levels before feature.Proration: the last plan of a month prices all of its
// usage.
func plainDraft(v state.View, org *tenancy.Header, month, now state.Time) (*Invoice, bool) {
	p, ok := lastIn(v, org, month, min(month.Month(1), now+1))
	if !ok {
		return nil, false
	}
	plan, total := p.termsIn(v, month), int64(0)
	i := &Invoice{OrgID: org.ID, Month: formatMonth(month), Status: Draft, Plan: plan.Name, PlanVersion: plan.Version, Currency: plan.Currency, Lines: []Line{}}
	for _, price := range pricesDue(plan, p.yearIn(month) == month) {
		line := Line{Metric: price.Metric, Quantity: quantityIn(v, org.ID, price.Metric, month, month.Month(1)), Included: price.Included}
		cost := price.cost(line.Quantity, 1, 1)
		total += cost
		line.Amount = amountOf(cost)
		i.Lines = append(i.Lines, line)
	}
	i.Total = amountOf(total)
	if i.Total == nil {
		i.Error = totalTooLarge
	}
	return i, true
}

const totalTooLarge = "the total is 2^53 or more; within 35 days after the month, a negative event for it can correct its usage"

const currentMonth = "current"

// InvoiceInput names an invoice.
type InvoiceInput struct {
	OrgInput
	Month string `json:"month" op:"path,segment" doc:"a month in UTC, such as 2027-01, or current"`
}

var exampleInvoice = Invoice{
	OrgID: sample.Org, Month: "2026-01", Status: Draft, Plan: examplePlan.Name, PlanVersion: 1, Currency: "EUR", Total: new(int64(1000)),
	Lines: []Line{exampleLine(examplePlan.Prices[0], 1), exampleLine(examplePlan.Prices[1], 150)},
}

func exampleLine(price Price, quantity int64) Line {
	month, _ := parseMonth("2026-01")
	s := span{plan: &examplePlan, from: month, until: month.Month(1)}
	return s.charge(price, quantity)
}

// GetInvoice returns the invoice of a month.
var GetInvoice = op.NewQuery(Invoices, op.Spec[InvoiceInput, Invoice]{
	Name: "get", Summary: "Show the invoice of an organization for a month.", Route: "GET /v1/orgs/{id}/invoices/{month}",
	Doc:    "A month in which the organization had no subscription has no invoice, unless it has adjustments of earlier months. A draft of an earlier state has the current quantities, which have no history.",
	Access: forReaders("read", InvoiceInput.target), Faults: []fault.Code{fault.NotFound},
	Example: InvoiceInput{OrgInput{sample.Org}, currentMonth}, Result: exampleInvoice,
	Validate: func(in *InvoiceInput) *fault.Fault {
		if _, ok := parseMonth(in.Month); !ok && !strings.EqualFold(in.Month, currentMonth) {
			return fault.Invalid("/month", "must be a year and a month such as 2027-01, or current")
		}
		return nil
	},
}, func(v *op.View, in InvoiceInput) (Invoice, error) {
	org, err := findOrg(v, in.ID)
	if err != nil {
		return Invoice{}, err
	}
	month, ok := parseMonth(in.Month)
	if !ok {
		month = v.At.Month(0)
	}
	i, ok := invoiceOf(v, org, month, v.At)
	if !ok {
		return Invoice{}, fault.New(fault.NotFound, "the organization has had no subscription in %s, so that month has no invoice; see subscription.list", formatMonth(month))
	}
	return *i, nil
})

// ListInvoices lists the invoices of an organization.
var ListInvoices = op.NewQuery(Invoices, op.Spec[ListInput, op.Page[Invoice]]{
	Name: "list", Summary: "List the invoices of an organization, newest first, including drafts.", Route: "GET /v1/orgs/{id}/invoices",
	Access: forReaders("read", ListInput.target), Faults: []fault.Code{fault.NotFound, fault.InvalidCursor}, Cost: 5,
	Example: ListInput{OrgInput: OrgInput{sample.Org}}, Result: op.NewPage([]Invoice{exampleInvoice}, ""),
}, func(v *op.View, in ListInput) (op.Page[Invoice], error) {
	org, err := findOrg(v, in.ID)
	if err != nil {
		return op.Page[Invoice]{}, err
	}
	last, ok := parseMonth(cmp.Or(in.Cursor, formatMonth(v.At.Month(1))))
	if !ok {
		return op.Page[Invoice]{}, op.ForeignCursor()
	}
	page := op.PageBuilder[Invoice]{Paging: in.Paging}
	for month := last.Month(-1); month >= org.CreatedAt.Month(0); month = month.Month(-1) {
		if i, ok := invoiceOf(v, org, month, v.At); ok && !page.Add(*i, true, op.Cursor(i.Month)) {
			break
		}
	}
	return page.Page(), nil
})
