package share

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

func typeOf(object urn.ID) string {
	kind, _, _ := strings.Cut(string(object), "_")
	return kind
}

// textOf returns the ID of an object as replies show it: a UUID for types of the application.
func textOf(object urn.ID) urn.ID {
	if urn.IsKnownPrefix(typeOf(object)) {
		return object
	}
	_, uuid, _ := urn.DecodeAny(object) // valid, because it was parsed when the link was created
	return urn.ID(uuid)
}

// target returns the object as a target of access decisions. It returns false for types of the
// application.
func target(object urn.ID) (op.Target, bool) {
	switch typeOf(object) {
	case urn.PrefixObject:
		return op.Object(object), true
	case urn.PrefixOrg, urn.PrefixScope:
		return op.Scope(object), true
	}
	return op.Target{}, false
}

// inEffect reports whether grants on an object are in effect: the object is not deleted, and its
// scope and those above are active. For types of the application, it returns true.
func inEffect(v state.View, object urn.ID) bool {
	t, known := target(object)
	switch {
	case !known:
		return true
	case t.Entity == op.EntityObject:
		h, ok := objects.Find(v, object)
		return ok && h.Lifecycle == objects.Active && (h.OrgID == "" || inEffect(v, h.OrgID))
	}
	for h := range tenancy.Lineage(v, object) {
		if !h.Shares() || h.ParentID == "" {
			return h.Shares()
		}
	}
	return false
}

// isBacked reports whether the share link is still backed by its creator, who must be active and
// able to create it now. Otherwise, a removed member could keep access through it.
func (r *row) isBacked(v *op.View) bool {
	asOf := *v
	asOf.Now, asOf.Time = v.View, v.At
	return inEffect(v, r.Object) && checkCreate(&asOf, r.CreatedBy, r.Object, r.Relation) == nil
}

// checkCreate returns an error if a principal cannot create a share link with the relation. For a
// scope, the relation owner requires an owner.
func checkCreate(v *op.View, principal, object urn.ID, relation string) error {
	if err := tuple.CheckManage(v, principal, ActionCreate, object, relation); err != nil {
		return err
	}
	t, _ := target(object)
	if t.Entity != op.EntityScope || relation != string(tenancy.Owner) {
		return nil
	}
	r := op.Request{Principal: principal, Action: ActionCreate, Target: t, Need: op.Own, Time: v.Time, Environment: v.Trace.EnvironmentID}
	d := v.Authorizer.Decide(v.Now, r)
	if d.Allowed {
		return nil
	}
	return &op.AccessDenied{
		Fault:  fault.New(fault.RoleHierarchy, "only an owner can share with the relation owner"),
		Action: ActionCreate, Target: t, Decision: op.Decision{Visible: true, Level: d.Level},
	}
}

// findManaged returns a share link that the caller can see and revoke.
func findManaged(v *op.View, action string, id urn.ID) (*row, error) {
	r, ok := find(v, id)
	if !ok || !tuple.InOrg(v, r.Object) {
		return nil, system.MissingTarget(v, action, op.Target{Entity: EntityShare, ID: id})
	}
	err := r.checkManage(v, action)
	return r, err
}

// checkManage returns a not-found error unless the caller created the share link, can create one
// for its object, or is a cluster administrator.
func (r *row) checkManage(v *op.View, action string) error {
	if v.Caller.ID == r.CreatedBy || v.Caller.Holds(op.Administer) || tuple.CheckManage(v, v.Caller.ID, action, r.Object, "") == nil {
		return nil
	}
	return op.DeniedAsNotFound(action, op.Target{Entity: EntityShare, ID: r.ID}, op.Decision{})
}
