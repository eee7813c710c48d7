package billing

import (
	"strings"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// grace is the time after a month, and after cluster.resume, in which late events can still arrive.
const grace = 72 * state.Hour

// Each open month of an organization has its own deadline, so an invoice with an error delays no other.
func setDeadline(tx *op.Tx, org urn.ID, month, at state.Time) {
	deadline.Set(tx, EntityInvoice, deadlineID(org, month), at)
}

func deadlineID(org urn.ID, month state.Time) string { return string(org) + "/" + formatMonth(month) }

func scheduleInvoice(tx *op.Tx, org urn.ID, month state.Time) {
	setDeadline(tx, org, month, month.Month(1)+grace)
}

// scheduleInvoice sets the deadline of the first month of a subscription. Each month then sets the deadline of the next one.
func (p *period) scheduleInvoice(tx *op.Tx) {
	if p.Plan != "" {
		scheduleInvoice(tx, p.OrgID, p.EffectiveAt)
	}
}

var _ = op.NewDeadline(Invoices, op.Deadline{Kind: EntityInvoice, Handle: func(tx *op.Tx, id string) error {
	orgID, name, _ := strings.Cut(id, "/")
	month, _ := parseMonth(name)
	org, err := findOrg(tx, urn.ID(orgID))
	if err != nil {
		return err
	}
	s, _ := system.Load(tx)
	earliest := s.ResumedAt + grace
	if s.Paused {
		earliest = tx.Time() + grace
	}
	if earliest > tx.Time() {
		setDeadline(tx, org.ID, month, earliest)
		return nil
	}
	if _, goesOn := lastIn(tx, org, month.Month(1), month.Month(2)); goesOn {
		scheduleInvoice(tx, org.ID, month.Month(1))
	}
	if closeMonth(tx, org, month) && tx.Time() <= month.Month(1)+maxAge { // a correction is still possible
		setDeadline(tx, org.ID, month, tx.Time()+state.Hour)
	}
	return nil
}})

// closeMonth makes the draft of a month final, after the earlier drafts on which it builds. It reports whether an error prevents that.
func closeMonth(tx *op.Tx, org *tenancy.Header, month state.Time) (hasError bool) {
	if isClosed(tx, org.ID, month) {
		return false
	}

	if !feature.Proration.Enabled(tx) {
		i, ok := plainDraft(tx, org, month, tx.Time())
		if ok && i.Total != nil {
			i.finalize(tx)
		}
		return ok && i.Total == nil
	}

	b := newBook(tx, org, tx.Time())
	i, ok := b.draftUpTo(month)
	for _, draft := range b.drafts {
		draft.finalize(tx)
	}

	if len(b.drafts) > 0 {
		saveBalances(tx, org.ID, b.balances)
	}

	return ok && i.Total == nil
}

// finalize stores a draft, which closes its month.
func (i *Invoice) finalize(tx *op.Tx) {
	i.Status, i.FinalizedAt = Final, tx.Time()
	invoices.Insert(tx.Tx, i)
	tx.Record(op.Record{Action: ActionFinalize, Entity: EntityInvoice, TargetID: i.OrgID, ScopeID: i.OrgID, Metadata: []fault.Member{
		{Name: "month", Value: i.Month}, {Name: "total", Value: *i.Total}, {Name: "currency", Value: i.Currency}, {Name: "plan", Value: i.Plan},
	}})
}
