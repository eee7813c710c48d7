package op

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// RowEntity declares an Entity that is stored in one row. Its functions receive the row instead of
// the id, and are not called if there is none.
type RowEntity[R any] struct {
	Name     string
	Since    feature.Gate
	Prefixes []string
	// Find returns the row with the given id.
	Find func(v state.View, id urn.ID) (*R, bool)
	// State is Entity.Load for a row. The type of the state is Name.
	State func(v state.View, row *R) EntityState
	// Rights is Entity.Rights. RowRights replaces it if the rights depend on the row.
	Rights    func(v state.View, id urn.ID) (see, revert []Right)
	RowRights func(v state.View, row *R) (see, revert []Right)
	// Revert is Entity.Revert for a row. was is nil if the row did not exist in the past.
	Revert func(tx *Tx, now, was *R) error
}

// NewRowEntity declares an entity and adds it to set.
func NewRowEntity[R any](set *Set, e RowEntity[R]) *Entity {
	return NewEntity(set, Entity{Name: e.Name, Since: e.Since, Prefixes: e.Prefixes, Load: e.load, Rights: e.rights, Revert: e.revert})
}

func (e *RowEntity[R]) load(v state.View, id urn.ID) (EntityState, bool) {
	row, ok := e.Find(v, id)
	if !ok {
		return EntityState{}, false
	}
	s := e.State(v, row)
	s.Type = e.Name
	return s, true
}

func (e *RowEntity[R]) rights(v state.View, id urn.ID) (see, revert []Right) {
	if e.Rights != nil {
		return e.Rights(v, id)
	}
	if row, ok := e.Find(v, id); ok {
		return e.RowRights(v, row)
	}
	return nil, nil
}

func (e *RowEntity[R]) revert(tx *Tx, id urn.ID, past state.View) error {
	now, ok := e.Find(tx, id)
	if !ok {
		return NotFound()
	}
	was, existed := e.Find(past, id)
	if !existed {
		was = nil
	}
	return e.Revert(tx, now, was)
}
