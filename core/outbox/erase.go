package outbox

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
)

// The deliveries of a webhook are deleted when it is archived.
var _ = personal.Declare(Ops, rows, personal.Rows[Row]{
	Of: func(s *personal.Subject, r *Row) bool {
		return r.Kind == Mail && (s.Is(r.RecipientID) || s.Is(r.OwnerID) || r.OrgID == s.ID || slices.ContainsFunc(r.Body, s.IsAddress))
	},
	End: func(tx *op.Tx, r *Row) { Delete(tx, r.ID) },
})
