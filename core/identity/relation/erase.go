package relation

import (
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, relationships, personal.Rows[Relationship]{
	Of:    func(s *personal.Subject, r *Relationship) bool { return s.Is(r.ParentID) || s.Is(r.ChildID) },
	Clear: func(r *Relationship) { r.Metadata = nil },
})
