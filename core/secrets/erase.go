package secrets

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/secrets/reference"
)

var _ = personal.Declare(Ops, secrets, personal.Rows[Row]{
	Of:        func(s *personal.Subject, r *Row) bool { return s.Has(r.ID, r.OwnerID, r.OrgID) },
	End:       func(tx *op.Tx, r *Row) { End(tx, r) },
	Clear:     func(r *Row) { r.Name, r.Description = "", "" },
	ClearRest: func(r *Row) { r.Rotation = nil },
})

var _ = personal.Declare(Ops, versions, personal.Rows[Version]{
	Of: func(s *personal.Subject, r *Version) bool { return s.Erased(r.SecretID) },
	End: func(tx *op.Tx, r *Version) {
		if s, ok := Find(tx, r.SecretID); ok && r.State != Destroyed {
			s.DestroyVersion(tx, r)
			tx.Record(s.Record(ActionDestroy, r.Fact()))
		}
	},
	Clear:     func(r *Version) { r.Reason = "" },
	ClearRest: func(r *Version) { r.Slot = "" },
	Late:      true,
})

var _ = reference.DeclareErasure(Ops)
