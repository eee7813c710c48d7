package contract

import (
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, contracts, personal.Rows[Contract]{
	Of:    func(s *personal.Subject, r *Contract) bool { return r.OrgID == s.ID },
	Clear: func(r *Contract) { r.Description = "" },
})

var _ = personal.Declare(Ops, versions, personal.Rows[Contract]{
	Of:    func(s *personal.Subject, r *Contract) bool { return r.OrgID == s.ID },
	Clear: func(r *Contract) { r.Description = "" },
})
