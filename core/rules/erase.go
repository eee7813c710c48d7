package rules

import (
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, rows, personal.Rows[row]{
	Of:    func(s *personal.Subject, r *row) bool { return s.In(r.ScopeID) },
	Clear: func(r *row) { r.Name, r.Description = personal.Name, "" },
})

var _ = personal.Declare(Ops, versions, personal.Rows[version]{
	Of:    func(s *personal.Subject, r *version) bool { return s.Erased(r.RuleID) },
	Clear: func(r *version) { r.Reason = "" },
	Late:  true,
})
