package tuple

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// DecodeRow implements state.RowDecoder. A count can read a row for each of its objects.
func (r *Row) DecodeRow(b []byte) bool {
	m := state.NewMemberReader(b)
	m.Fields(func(number uint64) {
		switch number {
		case 1:
			r.ID = urn.ID(m.Text())
		case 2:
			r.SubjectID = urn.ID(m.Text())
		case 3:
			r.Relation = m.Text()
		case 4:
			r.ObjectID = urn.ID(m.Text())
		case 5:
			r.CreatedAt = m.Time()
		case 6:
			r.CreatedBy = urn.ID(m.Text())
		case 7:
			r.Stay = urn.ID(m.Text())
		case 8:
			r.EndedAt = m.Time()
		case 9:
			r.EndedBy = urn.ID(m.Text())
		case 10:
			r.Version = m.Uint()
		case 11:
			r.Type = m.Text()
		case 12:
			r.OfferedBy = urn.ID(m.Text())
		case 13:
			r.Extends = m.True()
		default:
			m.Fail()
		}
	})

	return m.Done()
}
