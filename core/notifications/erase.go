package notifications

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, rows, personal.Rows[Row]{
	Of:  func(s *personal.Subject, r *Row) bool { return s.Is(r.RecipientID) || r.OrgID == s.ID },
	End: func(tx *op.Tx, r *Row) { inboxOf(tx, r.RecipientID).delete(tx, r) },
})

var _ = personal.Declare(Ops, preferences, personal.Rows[Preferences]{
	Of:    func(s *personal.Subject, r *Preferences) bool { return s.Is(r.PrincipalID) },
	Clear: func(r *Preferences) { r.Topics, r.Timezone, r.QuietHours = nil, "", nil },
})

// delete removes a notification of the inbox.
func (b *inbox) delete(tx *op.Tx, r *Row) {
	b.uncount(tx, r)
	rows.Delete(tx.Tx, r.key())
	if w := recentOf(tx, r.RecipientID, r.source()); w.Newest == r.Number {
		recents.Delete(tx.Tx, w.key())
	}
}
