package tenancy

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// DecodeRow implements state.RowDecoder. A query can read thousands of memberships.
func (m *Membership) DecodeRow(b []byte) bool {
	r := state.NewMemberReader(b)
	r.Fields(func(number uint64) {
		switch number {
		case 1:
			m.ID = urn.ID(r.Text())
		case 2:
			m.ScopeID = urn.ID(r.Text())
		case 3:
			m.PrincipalID = urn.ID(r.Text())
		case 4:
			m.Role = Role(r.Text())
		case 5:
			m.Status = r.Text()
		case 6:
			m.Replaces = urn.ID(r.Text())
		case 7:
			m.GrantedBy = urn.ID(r.Text())
		case 8:
			m.GrantedAt = r.Time()
		case 9:
			m.RemovedBy = urn.ID(r.Text())
		case 10:
			m.EndReason = r.Text()
		case 11:
			m.ExpiresAt = r.Time()
		case 12:
			m.CreatedAt = r.Time()
		case 13:
			m.UpdatedAt = r.Time()
		case 14:
			m.Version = r.Uint()
		case 15:
			m.Above = make([]urn.ID, r.Array())
			for i := range m.Above {
				m.Above[i] = urn.ID(r.Text())
			}
		case 16:
			m.Root = urn.ID(r.Text())
		case 17:
			m.Since = r.Time()
		case 18:
			m.TupleID = urn.ID(r.Text())
		case 19:
			m.TupleAt = r.Time()
		case 21:
			m.Extends = r.True()
		case 22:
			m.OfferedBy = urn.ID(r.Text())
		default:
			r.Fail()
		}
	})
	return r.Done()
}

// DecodeRow implements state.RowDecoder.
func (p *Projection) DecodeRow(b []byte) bool {
	r := state.NewMemberReader(b)
	r.Fields(func(number uint64) {
		switch number {
		case 1:
			p.ID = urn.ID(r.Text())
		case 2:
			p.ScopeID = urn.ID(r.Text())
		case 3:
			p.ObjectID = urn.ID(r.Text())
		case 4:
			p.Level = decodeLevel(&r)
		case 5:
			p.Status = r.Text()
		case 6:
			p.ProjectedAt = r.Time()
		case 7:
			p.ProjectedBy = urn.ID(r.Text())
		case 8:
			p.RevokedAt = r.Time()
		case 9:
			p.RevokedBy = urn.ID(r.Text())
		case 10:
			p.Version = r.Uint()
		case 11:
			p.ObjectType = r.Text()
		case 12:
			p.Outgoing = r.True()
		case 13:
			p.Published = r.True()
		case 14:
			p.Moderated = r.True()
		case 15:
			p.ConnectorID = urn.ID(r.Text())
		case 20:
			p.ProjectedByActor = urn.ID(r.Text())
		case 21:
			p.RevokedByActor = urn.ID(r.Text())
		default:
			r.Fail()
		}
	})

	return r.Done()
}

func decodeLevel(r *state.MemberReader) op.Level {
	level := r.Uint()
	if level > uint64(op.Own) {
		r.Fail()
	}
	return op.Level(level)
}
