package record

import (
	"cmp"
	"reflect"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// content returns pointers to the fields that a rollback restores.
func (k *Kind[R]) content(r *R) []any {
	f := k.Fields(r)
	if k.Content == nil {
		return []any{f.Name, f.Status}
	}
	return append(k.Content(r), f.Name, f.Status)
}

func (s *Store[R]) load(v state.View, id urn.ID) (op.EntityState, bool) {
	r, ok := s.Find(v, id)
	if !ok {
		return op.EntityState{}, false
	}
	f := s.kind.Fields(r)
	return op.EntityState{Type: s.Entity, ScopeID: f.ScopeID, OrgID: f.OrgID, Version: *f.Version, Ended: f.archived(), State: s.kind.stateOf(r), Content: s.kind.content(r)}, true
}

// freezing lets a rollback only archive a record of a frozen organization.
func (k *Info) freezing() op.Freezing {
	f := op.Freezing{Entity: k.Entity, Allows: op.IfEnded}
	if k.Released == nil {
		f.Code = fault.PreconditionFailed
	}

	return f
}

func (s *Store[R]) redact(v *op.View, id urn.ID, past any) any {
	if s.kind.Redact == nil {
		return past
	}
	current, _ := s.Find(v.Now, id)
	return s.kind.Redact(v, current, past)
}

func (s *Store[R]) rights(v state.View, id urn.ID) (see, revert []op.Right) {
	r, ok := s.Find(v, id)
	if !ok {
		return nil, nil
	}
	f := s.kind.Fields(r)
	return f.Rights(v, s.See), f.Rights(v, s.Rollback)
}

// revert restores the content that a record has in past, or archives the record if it did not exist.
func (s *Store[R]) revert(tx *op.Tx, id urn.ID, past state.View) error {
	r, ok := s.Find(tx, id)
	if !ok {
		return op.NotFound()
	}

	was, existed := s.Find(past, id)
	if !existed {
		was = nil
	}

	return s.restore(tx, r, was)
}

// restore gives a record the content of another row, or archives it if that is nil.
func (s *Store[R]) restore(tx *op.Tx, r, was *R) error {
	before := *r
	switch {
	case was == nil:
		*s.kind.Fields(r).Status = cmp.Or(s.Ended, Archived)
	case s.Manage&owned.Owner != 0 && s.kind.Fields(was).OwnerID != s.kind.Fields(r).OwnerID:
		// The content can have the credentials of that owner.
		return fault.New(fault.PreconditionFailed, "it had another owner then, whose settings cannot be restored; update it instead")
	default:
		copyFields(s.kind.content(r), s.kind.content(was))
	}

	if s.onRollback != nil {
		if err := s.onRollback(tx, r, &before); err != nil {
			return err
		}
	}
	switch f := s.kind.Fields(r); {
	case reflect.DeepEqual(r, &before) && s.Released != nil:
		return s.Released.Unchanged
	case reflect.DeepEqual(r, &before):
		return unchanged
	case f.archived():
	case s.checkOpen(tx, f) != nil:
		return fault.New(fault.PreconditionFailed, "%s", notOpen)
	case !tx.Caller.Holds(op.Administer):
		if err := s.requireScope(tx.View(), "rollback", f.Record); err != nil {
			return err
		}
	}

	if s.CheckRoom(tx, r, &before) != nil {
		return fault.New(fault.PreconditionFailed, "%s", noRoom)
	}
	s.put(tx, r, &before)
	return nil
}

var (
	unchanged = op.NothingToRevert(fault.Reason("record-unchanged", "the record already has this content"))
	noRoom    = fault.Reason("record-limit-reached", "the owner or the scope already has the most records of this kind; archive one first")
	notOpen   = fault.Reason("record-scope-not-active", "the scope or the organization of the record is not active; restore it first")
)

// copyFields assigns the values behind the pointers in from to the fields behind the pointers in to.
func copyFields(to, from []any) {
	for i := range to {
		reflect.ValueOf(to[i]).Elem().Set(reflect.ValueOf(from[i]).Elem())
	}
}
