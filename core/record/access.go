package record

import (
	"cmp"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Seen is the Access of an operation whose handler calls Get.
func (k *Info) Seen(action string) op.Access { return k.access(action, k.See) }

// Managed is the Access of an operation whose handler calls FindManaged or Archive.
func (k *Info) Managed(action string) op.Access { return k.access(action, k.Manage) }

// Changed is the Access of an operation whose handler calls FindOpen or Change.
func (k *Info) Changed(action string) op.Access {
	if k.Released != nil {
		return k.access(action, k.Manage, k.Released.ArchivedCode)
	}
	return k.access(action, k.Manage, fault.InvalidTransition, fault.ScopeFrozen, fault.OrgNotActive)
}

// Stopped is the Access of an operation whose handler calls FindStoppable, and has these further faults.
func (k *Info) Stopped(action string, more ...fault.Code) op.Access {
	faults := append([]fault.Code{fault.NotFound}, more...)
	if !k.ignoresRules() {
		faults = append(faults, fault.PermissionDenied)
	}
	return op.Anyone(action).InHandler(k.Manage.String()+"; without its content, cluster administrators", faults...)
}

func (k *Info) access(action string, roles owned.Roles, more ...fault.Code) op.Access {
	faults := []fault.Code{fault.NotFound}
	if !k.ignoresRules() {
		faults = append(faults, fault.PermissionDenied)
	}
	return op.Anyone(action).InHandler(roles.String(), append(faults, more...)...)
}

func (k *Info) ignoresRules() bool { return k.Released != nil && k.Released.IgnoresRules }

// Denied returns the error for an action on a record that the caller can see.
func (k *Info) Denied(action string, id urn.ID, f *fault.Fault) error {
	return &op.AccessDenied{Fault: f, Action: action, Target: op.Target{Entity: k.Entity, ID: id}, Decision: op.Decision{Visible: true}}
}

// require returns an error unless the caller has one of the roles. For a record that it cannot see, that is the error for an unknown ID.
func (k *Info) require(v *op.View, roles owned.Roles, action string, r owned.Record) error {
	right, ok := r.Right(v, roles)
	switch {
	case ok && (k.ignoresRules() || right.Target.Entity != op.EntityScope):
		return nil
	case ok:
		return v.RequireLevel(action, right.Level, right.Target)
	case roles != k.See && r.Allows(v, k.See):
		return k.Denied(action, r.ID, fault.New(fault.PermissionDenied, "only %s can change this %s; ask one of them", roles, k.Noun))
	}
	return k.missing(v, action, r.ID)
}

// requireScope returns an error if the caller has lost access to the scope of a record, or a rule on the scope denies the action.
// Ownership alone must not let it change what the members of a scope see.
func (k *Info) requireScope(v *op.View, action string, r owned.Record) error {
	switch {
	case k.Released != nil, r.ScopeID == "":
		return nil
	case r.Allows(v, owned.ScopeReader|owned.OrgOwner):
		return v.CheckRules(action, op.Scope(r.ScopeID))
	}
	return k.Denied(action, r.ID, fault.New(fault.PermissionDenied, "you have no access to the scope of this %s; you can only read or archive it", k.Noun))
}

func (k *Info) missing(v *op.View, action string, id urn.ID) error {
	return system.MissingTarget(v, action, op.Target{Entity: k.Entity, ID: id})
}

// checkOpen returns an error if a record cannot be changed.
func (k *Info) checkOpen(v state.View, f Fields) error {
	switch {
	case k.Released != nil && f.archived():
		return fault.New(k.Released.ArchivedCode, "%s", k.Released.ArchivedDetail)
	case f.archived():
		return fault.New(fault.InvalidTransition, "the %s is %s; create a new one, or roll back that change", k.Noun, *f.Status)
	case k.Released != nil:
		return nil
	case k.Ended != "":
		f.ScopeID = ""
	}
	return tenancy.CheckAllOpen(v, f.ScopeID, f.OrgID).ErrorOrNil()
}

// Manages reports whether the caller has a role of Kind.Manage for a record.
func (s *Store[R]) Manages(v *op.View, r *R) bool { return s.kind.Fields(r).Allows(v, s.Manage) }

func (s *Store[R]) findFor(v *op.View, roles owned.Roles, action string, id urn.ID) (*R, error) {
	r, ok := s.Find(v.Now, id)
	if !ok {
		return nil, s.missing(v, action, id)
	}
	return r, s.require(v, roles, action, s.kind.Fields(r).Record)
}

// Get returns a record as of the revision of the view, if the caller can see it now.
func (s *Store[R]) Get(v *op.View, id urn.ID) (none R, _ error) {
	if _, err := s.findFor(v, s.See, "read", id); err != nil {
		return none, err
	}
	r, ok := s.Find(v, id)
	if !ok {
		return none, op.NotFound()
	}
	return *r, nil
}

// FindManaged returns the current state of a record that the caller manages.
func (s *Store[R]) FindManaged(v *op.View, action string, id urn.ID) (*R, error) {
	r, err := s.findFor(v, s.Manage, action, id)
	if err != nil {
		return r, err
	}
	f := s.kind.Fields(r) // the owner of a record needs no level
	return r, cmp.Or(v.RequireAccepted(action, f.OrgID), v.RequireAccepted(action, f.ScopeID))
}

// FindStoppable is FindManaged for pausing, resuming and archiving, which cluster administrators can do for all records of a
// Stoppable kind. If manages is false, the answer must not contain the content.
func (s *Store[R]) FindStoppable(v *op.View, action string, id urn.ID) (r *R, manages bool, err error) {
	if r, ok := s.Find(v.Now, id); ok && s.kind.stopsAll(v) && !s.Manages(v, r) {
		return r, false, nil
	}
	r, err = s.FindManaged(v, action, id)
	return r, true, err
}

// stopsAll reports whether the caller can list and stop the records of all tenants.
func (k *Kind[R]) stopsAll(v *op.View) bool {
	return k.Stoppable && feature.OrgOwnerAccess.Enabled(v.Now) && v.OrgID() == "" && v.Caller.Holds(op.Administer)
}

// CheckOpen returns an error if a record is archived, or cannot be changed for another reason.
func (s *Store[R]) CheckOpen(v state.View, r *R) error { return s.checkOpen(v, s.kind.Fields(r)) }

// FindOpen is FindManaged for a record that can still be changed.
func (s *Store[R]) FindOpen(tx *op.Tx, action string, id urn.ID) (*R, error) {
	r, err := s.FindManaged(tx.View(), action, id)
	if err != nil {
		return nil, err
	}
	if err := s.checkOpen(tx, s.kind.Fields(r)); err != nil {
		return nil, err
	}
	return r, s.requireScope(tx.View(), action, s.kind.Fields(r).Record)
}
