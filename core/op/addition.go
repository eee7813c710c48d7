package op

import (
	"iter"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Additions describes records that principals add to an entity, and lose when it ends, such as the files of an object. A strict
// rollback does not end an entity with the additions of others. The layer that owns the records adds it with Declare.
type Additions struct {
	// Entity is the name of the entity that receives the records.
	Entity string
	// Reason is the conflict that the caller gets; see fault.Reason.
	Reason string
	// Find reports whether an entity has such a record of another principal. It reads rows with AnyAddition.
	Find func(s *AdditionSearch, id urn.ID) bool
}

// AdditionSearch is a search for the records that others have added to an entity after its creation.
type AdditionSearch struct {
	*Tx
	// Before is the state before the creation, or before the restore of an entity that had ended.
	Before state.View
	// Creator is the actor of that change. An agent and its user are different actors.
	Creator urn.ID
	// Restores reports whether the same rollback brings back a deleted object.
	Restores func(object urn.ID) bool
	// MaxWork is the value of Tx.Work at which the search gives up.
	MaxWork int64
}

// Exhausted reports whether the search has given up. It has then reported an addition, since there may be one.
func (s *AdditionSearch) Exhausted() bool { return s.Work() > s.MaxWork }

// AnyAddition reports whether one of the rows is an addition of another principal, or the search gives up. It charges each row.
func AnyAddition[R any](s *AdditionSearch, rows iter.Seq[*R], isAddition func(*R) bool) bool {
	return state.Any(rows, func(row *R) bool {
		state.Charge(s.Tx, state.RecordWork)
		return s.Exhausted() || isAddition(row)
	})
}
