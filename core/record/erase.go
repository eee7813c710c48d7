package record

import (
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
)

// OnErase declares how a record is erased with its organization, with its owner if that manages it, and else with a private scope.
// clearTexts removes its texts except for the name, and clearRest is personal.Rows.ClearRest. archive replaces SetStatus, unless it is nil.
func (s *Store[R]) OnErase(clearTexts, clearRest func(r *R), archive func(tx *op.Tx, r *R)) personal.Table {
	return personal.Declare(s.Set, s.Table, personal.Rows[R]{
		Of: func(subject *personal.Subject, r *R) bool {
			f := s.kind.Fields(r)
			if s.Manage&owned.Owner != 0 {
				return subject.Owns(f.OwnerID, f.OrgID)
			}
			return f.OrgID == subject.ID || subject.HasScope(f.ScopeID)
		},
		End: func(tx *op.Tx, r *R) {
			switch {
			case s.kind.Fields(r).archived() || s.Ended != "":
			case archive != nil:
				archive(tx, r)
			default:
				s.SetStatus(tx, "archive", r, Archived)
			}
		},
		Clear: func(r *R) {
			*s.kind.Fields(r).Name = personal.Name
			clearTexts(r)
		},
		ClearRest: clearRest,
	})
}
