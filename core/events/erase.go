package events

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/tenancy"
)

var _ = personal.Declare(Ops, stored, personal.Rows[dataRow]{
	Of: func(s *personal.Subject, r *dataRow) bool {
		sequence, found := SequenceOf(s.View, r.ID)
		if !found {
			return false
		}
		e, _ := audit.EntryAt(s.View, sequence)
		org, _ := tenancy.OrgOf(s.View, e.ScopeID)
		return s.Owns(e.ActorID, org)
	},
	End: func(tx *op.Tx, r *dataRow) {
		_ = dataExpiry.Handle(tx, string(r.ID)) // it cannot fail
		deadline.Set(tx, dataExpiry.Kind, string(r.ID), 0)
	},
})
