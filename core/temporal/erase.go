package temporal

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Rollbacks, reversals, personal.Rows[reversal]{
	Of: func(s *personal.Subject, r *reversal) bool {
		return feature.ScopeErasure.Enabled(s.View) && (s.Erased(r.ID) || s.HasObject(r.ID))
	},
	Clear: func(r *reversal) { r.Reason = "" },
	Late:  true,
})
