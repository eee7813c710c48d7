package template

import (
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, templates, personal.Rows[Template]{
	Of:    func(s *personal.Subject, r *Template) bool { return r.OrgID == s.ID },
	Clear: func(r *Template) { r.Parts = Parts{} },
	ID:    Template.id,
})
