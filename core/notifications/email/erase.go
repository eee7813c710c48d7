package email

import (
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, table, personal.Rows[digests]{
	Of:    func(s *personal.Subject, r *digests) bool { return s.Is(r.PrincipalID) },
	Clear: func(r *digests) { r.Zone = "" },
})
