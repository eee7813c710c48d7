package setting

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, settings, personal.Rows[Setting]{
	Of: func(s *personal.Subject, r *Setting) bool { return s.In(r.ScopeID) },
	Clear: func(r *Setting) {
		r.Salt = [32]byte{}
		if r.Value != nil {
			r.Value = op.Value("false") // valid for a flag too
		}
	},
})
