package rules

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, rows, personal.Rows[row]{
	Of: func(s *personal.Subject, r *row) bool {
		return s.In(r.ScopeID) || (r.ObjectID != "" && feature.ScopeErasure.Enabled(s.View) && s.HasObject(r.ObjectID))
	},
	End: func(tx *op.Tx, r *row) {
		if feature.ScopeErasure.Enabled(tx) && r.Lifecycle != Archived {
			_ = r.archive(tx) // it only refuses callers other than the cluster
		}
	},
	Clear: func(r *row) { r.Name, r.Description = personal.Name, "" },
	// Without its conditions a rule would match everything, so its earlier states are archived too.
	ClearRest: func(r *row) {
		r.Lifecycle = Archived
		r.Body.clearConditions()
	},
})

var _ = personal.Declare(Ops, versions, personal.Rows[version]{
	Of:        func(s *personal.Subject, r *version) bool { return s.Erased(r.RuleID) },
	Clear:     func(r *version) { r.Reason = "" },
	ClearRest: func(r *version) { r.Body.clearConditions() },
	Late:      true,
})

func (b *body) clearConditions() {
	b.When = nil
	b.Other = nil
	b.Hide = nil
	b.Quota = nil
	b.Message = ""
}
