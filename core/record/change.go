package record

import (
	"cmp"
	"iter"
	"reflect"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// Create stores a new record of the caller. Of its Header, only Name and ScopeID must be set.
func (s *Store[R]) Create(tx *op.Tx, r R) (none R, _ error) {
	if err := s.begin(tx, any(&r).(hasHeader).header()); err != nil {
		return none, err
	}
	return s.Commit(tx, "create", &r, nil)
}

// begin completes and checks the header of a new record.
func (k *Info) begin(tx *op.Tx, h *Header) (err error) {
	switch {
	case h.ScopeID != "":
		if err := tx.RequireLevel("create", op.Admin, op.Scope(h.ScopeID)); err != nil {
			return err
		}
		scope, _ := tenancy.Find(tx, h.ScopeID)
		h.ScopeID = scope.ID
		h.OrgID, _ = tenancy.OrgOf(tx, scope.ID)
	case k.Manage&owned.Owner == 0:
		return fault.Invalid("/scope_id", "is required")
	default:
		if h.OrgID, err = tx.OrgOfNew(); err != nil {
			return err
		}
	}
	h.ID, h.OwnerID, h.Status, h.CreatedAt = tx.NewID(k.Prefix), tx.Caller.ID, Active, tx.Time()
	return k.checkOpen(tx, h.fields())
}

// Change applies a function to a record that the caller manages, if it is open and has the version in If-Match. The function must
// replace slices and maps instead of changing their elements, which the stored row shares.
func (s *Store[R]) Change(tx *op.Tx, action string, id urn.ID, change func(*R) error) (none R, _ error) {
	r, err := s.FindOpen(tx, action, id)
	if err != nil {
		return none, err
	}
	if f := tx.CheckVersion(*s.kind.Fields(r).Version, 0); f != nil {
		return none, f
	}
	before := *r
	if err := change(r); err != nil {
		return none, err
	}
	transition := [2]string{*s.kind.Fields(&before).Status, *s.kind.Fields(r).Status}
	return s.Commit(tx, cmp.Or(s.kind.Transitions[transition], action), r, &before)
}

// Transfer gives a record of an organization another owner. change sets the owner, and removes the credentials of the former one.
func (s *Store[R]) Transfer(tx *op.Tx, id urn.ID, in owned.TransferInput, change func(r *R, owner urn.ID) error) (none R, _ error) {
	r, err := s.FindManaged(tx.View(), owned.ActionTransfer, id)
	if err != nil {
		return none, err
	}
	before := *r
	owner, err := in.NewOwner(tx, s.kind.Fields(r).Record)
	if err == nil {
		err = s.checkOpen(tx, s.kind.Fields(r))
	}
	if err == nil {
		err = change(r, owner)
	}
	if err != nil {
		return none, err
	}
	return s.Commit(tx, owned.ActionTransfer, r, &before)
}

// Archive archives a record that the caller manages, unless it is archived already.
func (s *Store[R]) Archive(tx *op.Tx, id urn.ID) (none R, _ error) {
	r, err := s.FindManaged(tx.View(), "archive", id)
	if err != nil {
		return none, err
	}
	s.SetStatus(tx, "archive", r, Archived)
	return *r, nil
}

// SetStatus saves a record with another status.
func (s *Store[R]) SetStatus(tx *op.Tx, action string, r *R, status string) {
	before := *r
	*s.kind.Fields(r).Status = status
	s.Save(tx, action, r, &before)
}

// Commit is Save for a change that can exceed the limits of the kind.
func (s *Store[R]) Commit(tx *op.Tx, action string, r, before *R) (none R, _ error) {
	if f := s.CheckRoom(tx, r, before); f != nil {
		return none, f
	}
	s.Save(tx, action, r, before)
	return *r, nil
}

// Save writes the next version of a record and its audit entry, unless it equals before. before is nil for a new record.
func (s *Store[R]) Save(tx *op.Tx, action string, r, before *R, facts ...fault.Member) {
	if reflect.DeepEqual(r, before) {
		return
	}
	s.put(tx, r, before)
	entry := s.Entry(action, r, facts...)
	entry.After = s.kind.stateOf(r)
	if before != nil {
		entry.Before = s.kind.stateOf(before)
	}
	tx.Record(entry)
}

// Entry returns an audit entry about a record, without its states.
func (s *Store[R]) Entry(action string, r *R, facts ...fault.Member) op.Record {
	f := s.kind.Fields(r)
	if f.OrgID != "" && (s.Released == nil || !s.Released.OmitsOrg) {
		facts = append(facts, fault.Member{Name: "org_id", Value: string(f.OrgID)})
	}
	return op.Record{Action: action, Entity: s.Entity, TargetID: f.ID, ScopeID: f.ScopeID, Metadata: facts}
}

func (k *Kind[R]) stateOf(r *R) any {
	if k.State != nil {
		return k.State(r)
	}
	return new(*r)
}

func (s *Store[R]) put(tx *op.Tx, r, before *R) {
	f := s.kind.Fields(r)
	*f.Version++
	if f.UpdatedAt != nil {
		*f.UpdatedAt = tx.Time()
	}
	if f.Revision != nil {
		*f.Revision = tx.Revision()
	}
	if s.kind.Limit != nil && f.Indexed {
		if is, was := s.kind.account(r), s.kind.account(before); is != was {
			s.kind.Limit.Add(tx, was, -1)
			s.kind.Limit.Add(tx, is, 1)
		}
	}
	s.Table.Put(tx.Tx, r)
	if s.onWrite != nil {
		s.onWrite(tx, r, before)
	}
}

// account returns the owner and the organization for which a record counts; none if it is nil or archived.
func (k *Kind[R]) account(r *R) growth.Account {
	if r == nil || k.Fields(r).archived() {
		return growth.Account{}
	}
	return growth.Account{Owner: k.Fields(r).OwnerID, Org: k.Fields(r).OrgID}
}

// ActiveIn returns the records of a scope that are not archived. For an empty ID, it returns the records without a scope.
func (s *Store[R]) ActiveIn(v state.View, scope urn.ID) iter.Seq[*R] {
	return s.active.Under(v, activeIn(scope)...)
}

// CheckRoom returns a fault if a record is new to its owner or its scope, and they cannot have another one.
func (s *Store[R]) CheckRoom(tx *op.Tx, r, before *R) *fault.Fault {
	is, was := s.kind.Fields(r), owned.Record{}
	if before != nil && !s.kind.Fields(before).archived() {
		was = s.kind.Fields(before).Record
	}
	perOwner := s.PerOwner
	if s.kind.Limit != nil && perOwner > 0 {
		perOwner = cmp.Or(int(s.kind.Limit.OfOwner(tx)), perOwner)
	}
	switch {
	case is.archived():
		return nil
	case perOwner > 0 && is.OwnerID != was.OwnerID && s.ownerIsFull(tx, is.OwnerID, perOwner):
		return fault.New(fault.LimitExceeded, "a principal can have at most %d %s that are not %s", perOwner, s.Noun+"s", cmp.Or(s.Ended, Archived))
	case s.PerScope > 0 && is.ScopeID != "" && is.ScopeID != was.ScopeID && countUnder(s.active, tx, activeIn(is.ScopeID), s.PerScope) == s.PerScope:
		return fault.New(fault.LimitExceeded, "a scope can have at most %d %s; archive one first", s.PerScope, s.Noun+"s")
	case s.kind.Limit == nil:
		return nil
	}
	var toOwner, toOrg int64
	if perOwner == 0 && is.OwnerID != was.OwnerID {
		toOwner = 1
	}
	if is.OrgID != was.OrgID {
		toOrg = 1
	}
	return s.kind.Limit.CheckEach(tx, tx.Time(), s.kind.account(r), toOwner, toOrg)
}

// countUnder returns the number of keys with a prefix in an index, up to a limit.
func countUnder[R any](index *state.Index[R], v state.View, parts []any, limit int) int {
	return index.Open(v, state.After("", index.Space, parts...)).Count(v, limit)
}

// ownerIsFull is owned.Full. It reads the records only if there are enough of them.
func (s *Store[R]) ownerIsFull(tx *op.Tx, owner urn.ID, limit int) bool {
	enough := min(limit, op.PageScan)
	if countUnder(s.active, tx, activeOf(owner), enough) < enough {
		return false
	}
	return owned.Full(tx.View(), s.active.Under(tx, activeOf(owner)...), limit, func(r *R) owned.Record {
		state.Charge(tx, state.RecordWork)
		return s.kind.Fields(r).Record
	})
}
