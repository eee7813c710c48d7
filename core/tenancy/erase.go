package tenancy

import (
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, headers, personal.Rows[Header]{
	Of:    func(s *personal.Subject, r *Header) bool { return s.In(r.ID) },
	Clear: func(r *Header) { r.Name, r.Slug, r.Description, r.Metadata = personal.Name, "", "", nil },
})
