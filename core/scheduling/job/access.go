package job

import (
	"cmp"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// OriginFaults are the codes that OriginOf returns.
func OriginFaults() []fault.Code {
	return []fault.Code{fault.NotFound, fault.PermissionDenied, fault.ScopeFrozen, fault.OrgNotActive, fault.StepUpRequired}
}

// OriginOf returns the origin of the jobs that the caller creates. The caller must have the write level on the scope, if there
// is one, and its credential must include the grant.
func OriginOf(tx *op.Tx, d *Definition, scope urn.ID) (Origin, error) {
	o := Origin{OwnerID: tx.Caller.ID, ScopeID: scope}
	var err error
	if scope == "" {
		o.OrgID, err = tx.OrgOfNew()
	} else if err = tx.RequireLevel(actionCreate, op.Write, op.Scope(scope)); err == nil {
		o.OrgID, _ = tenancy.OrgOf(tx, scope)
	}
	if err != nil {
		return o, err
	}
	if f := tenancy.CheckAllOpen(tx, scope, o.OrgID); f != nil {
		return o, f
	}
	if len(d.Grant) == 0 {
		return o, nil
	}
	if !tx.Caller.Covers(d.Grant) {
		f := apikey.ExceedsScopes(&tx.Caller, fault.PermissionDenied, d.Grant)
		return o, &op.AccessDenied{Fault: f, Action: actionCreate, Target: op.Principal(o.OwnerID), Decision: op.Decision{Visible: true}}
	}
	if err := apikey.RefuseLeased(tx, actionCreate, op.Principal(o.OwnerID)); err != nil {
		return o, err
	}
	o.Restrictions = new(apikey.RestrictionsOf(tx))
	o.Restrictions.GrantedAt = tx.Time()
	return o, session.StepUp(tx) // as for any other key
}

// MayRun reports whether an owner is active, and still has access to the scope and the organization of a job. A frozen scope
// accepts no new jobs, but its jobs run. The caller of the view is irrelevant.
func MayRun(v *op.View, o *Origin) bool {
	if !identity.IsActive(v.Now, o.OwnerID) {
		return false
	}
	for _, id := range [...]urn.ID{o.ScopeID, o.OrgID} {
		if h, ok := tenancy.Find(v.Now, id); ok && !h.Shares() {
			return false
		}
	}
	if o.ScopeID != "" {
		r := op.Request{Principal: o.OwnerID, Action: actionCreate, Target: op.Scope(o.ScopeID), Need: op.Write, Time: v.Time, Brief: true}
		return v.Authorizer.Decide(v.Now, r).Allowed
	}
	return o.OrgID == "" || v.Authorizer.Belongs(v.Now, o.OwnerID, o.OrgID, v.Time)
}

// OwnerArchived reports whether a principal is archived.
func OwnerArchived(v state.View, owner urn.ID) bool {
	p, ok := identity.Find(v, owner)
	return ok && p.Lifecycle == identity.Archived
}

// Visible reports whether the caller may see a job: as its manager, or with the permission job.work.
func Visible(v *op.View, owner, scope, org urn.ID) bool {
	return inOrg(v, org) && v.Caller.Holds(op.WorkJobs) || owned.Record{OwnerID: owner, ScopeID: scope, OrgID: org}.Allows(v, owned.Managers)
}

func (j *row) owned() owned.Record {
	return owned.Record{OwnerID: j.OwnerID, ScopeID: j.ScopeID, OrgID: j.OrgID}
}

func (j *row) visible(v *op.View) bool { return j != nil && Visible(v, j.OwnerID, j.ScopeID, j.OrgID) }

// inOrg reports whether the call reaches the jobs of an organization, or those without one.
func inOrg(v *op.View, org urn.ID) bool {
	return v.OrgID() == "" || v.OrgID() == cmp.Or(org, op.Personal)
}

// findVisible returns a job that the caller may see. Others do not exist for it.
func findVisible(v *op.View, s *store, action string, id urn.ID) (*row, error) {
	if j := s.job(id); j.visible(v) {
		return j, nil
	}
	return nil, op.DeniedAsNotFound(action, op.Target{Entity: Entity, ID: id}, op.Decision{})
}
