package record

import (
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
)

// OnErase declares how a record is erased with its organization, or with its owner if that manages it. clearTexts removes its
// texts except for the name. archive replaces SetStatus, unless it is nil.
func (s *Store[R]) OnErase(clearTexts func(r *R), archive func(tx *op.Tx, r *R)) personal.Table {
	return personal.Declare(s.Set, s.Table, personal.Rows[R]{
		Of: func(subject *personal.Subject, r *R) bool {
			f := s.kind.Fields(r)
			return f.OrgID == subject.ID || s.Manage&owned.Owner != 0 && subject.Owns(f.OwnerID, f.OrgID)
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
	})
}
