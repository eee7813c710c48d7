package invitation

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, rows, personal.Rows[Row]{
	Of: func(s *personal.Subject, r *Row) bool {
		return r.OrgID == s.ID || s.Is(r.UserID) || s.Had(r.Identifier.Login) || s.Erased(r.ID)
	},
	End: func(tx *op.Tx, r *Row) {
		if _, org, _ := find(tx, r.ID); r.ended(tx, org, tx.Time()).status == "" {
			r.finish(tx, actionRevoke, revokedByCaller(tx))
		}
	},
	Clear: func(r *Row) { r.Identifier = op.Identifier{} },
})

// waits reports whether an invitation is pending in the indexes by identifier, which omit the earlier states of an erased one.
func (r *Row) waits() bool { return r.Status == StatusPending && r.Identifier != op.Identifier{} }
