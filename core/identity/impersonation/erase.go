package impersonation

import (
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, records, personal.Rows[Record]{
	Of:    func(s *personal.Subject, r *Record) bool { return s.Is(r.UserID) || s.Is(r.ActorID) },
	Clear: func(r *Record) { r.Reason, r.Ticket, r.Address, r.Agent = "", "", "", "" },
})
