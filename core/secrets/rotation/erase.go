package rotation

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/secrets"
)

var _ = personal.Declare(secrets.Ops, rows, personal.Rows[row]{
	Of: func(s *personal.Subject, r *row) bool {
		return feature.ScopeErasure.Enabled(s.View) && s.Erased(r.SecretID)
	},
	Clear: func(r *row) { r.Slot = "" },
	Late:  true,
})
