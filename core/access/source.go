package access

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// source iterates over object IDs in order: objects that the principal owns, objects shared into
// one scope or created in one environment, imports of one connector, or objects of the principal's tuples.
type source struct {
	rows interface {
		Next() bool
		Key() key.Key
		Close()
	}
	// reached and shared are set for shared objects, shared alone for those that a connector sends,
	// reached alone for the objects of an environment, tuples for objects reached by tuples, and imports to the reasons for imports. For owned objects all are nil.
	imports []op.Reason
	reached *reachedScope
	shared  *state.Rows[tenancy.Projection]
	tuples  *state.Rows[tuple.Row]
	// granted is set for the objects of a contract's grant.
	granted *grantedSource
	// group is the subject of the tuples, unless that is the principal.
	group relation.Group
	// id is the current object. typ is its type, if the order requires it.
	id  urn.ID
	typ string
}

// next advances to the next object. At the end it closes the source and returns false.
func (s *source) next(g op.ObjectQuery) bool {
	if !s.rows.Next() {
		s.rows.Close()
		return false
	}
	k := s.rows.Key()
	if s.tuples != nil {
		s.id, s.typ = tuple.ObjectAt(k, g)
		if !g.ByType {
			s.typ = ""
		}
		return true
	}
	s.id = state.TailID(urn.PrefixObject, k)
	if g.ByType {
		s.typ = s.typeIn(k)
	}
	return true
}

func (s *source) owned() bool {
	return s.shared == nil && s.tuples == nil && s.imports == nil && s.reached == nil && s.granted == nil
}

// addReasons appends the access that the current row grants to its object.
func (s *source) addReasons(why []op.Reason, h *objects.Header, v state.View, g *op.ObjectQuery) []op.Reason {
	switch {
	case s.granted != nil:
		return s.granted.addReasons(why, h, v, g)
	case s.group.ID != "" && !s.tuples.Row().Extends:
		return why
	case s.tuples != nil:
		return addTupleReason(why, tuple.Holding{Row: s.tuples.Row(), PrincipalID: g.Principal, Group: s.group}, v, g.Time, false, false)
	case s.imports != nil && h.Lifecycle == objects.Tombstoned:
		return why
	case s.imports != nil:
		return append(why, s.imports...)
	case s.shared == nil && h.Lifecycle == objects.Tombstoned:
		return why
	case s.shared == nil:
		return s.reached.addHomeReasons(why, h, g.Principal, false)
	case s.reached == nil:
		return addOutgoingReason(why, ownerCut(v, h, s.shared.Row(), g.Time), h, s.shared.Row(), false)
	}
	return s.reached.addReasons(why, h, s.shared.Row(), false)
}

// typeIn returns the object type from an index key.
func (s *source) typeIn(k key.Key) string {
	if s.granted != nil {
		return s.granted.Type
	}
	if s.shared == nil {
		return objects.OwnedType(k)
	}
	_, d := key.Decode(k)
	d.Fixed16()
	return d.String()
}

// sources implements heap.Interface in the order of the query. For the same object, the source of
// owned objects comes first.
type sources struct {
	list  []*source
	query op.ObjectQuery
}

func (s *sources) Len() int { return len(s.list) }

func (s *sources) Less(i, j int) bool {
	a, b := s.list[i], s.list[j]
	order := cmp.Or(strings.Compare(a.typ, b.typ), strings.Compare(string(a.id), string(b.id)))
	if s.query.Reverse {
		order = -order
	}
	return order < 0 || order == 0 && a.owned() && !b.owned()
}

func (s *sources) Swap(i, j int) { s.list[i], s.list[j] = s.list[j], s.list[i] }

func (s *sources) Push(x any) { s.list = append(s.list, x.(*source)) }

func (s *sources) Pop() any {
	last := s.list[len(s.list)-1]
	s.list = s.list[:len(s.list)-1]
	return last
}
