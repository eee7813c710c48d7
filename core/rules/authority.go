package rules

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A rule without a home belongs to the cluster: only cluster administrators can change and bind it.
// A rule whose home is a scope or an object can also be changed by the administrators of the scope
// or the owner of the object, and can only be bound there. A rule of an organization can also be
// bound to its connectors and environments.

// homeRight returns the access right that, besides cluster.admin, allows changes to the rule. It
// returns false if the rule has no home.
func (r *row) homeRight() (op.Right, bool) {
	switch {
	case r.ScopeID != "":
		return op.Right{Target: op.Scope(r.ScopeID), Level: op.Admin}, true
	case r.ObjectID != "":
		return op.Right{Target: op.Object(r.ObjectID), Level: op.Own}, true
	}
	return op.Right{}, false
}

// checkAuthority returns an error unless the caller may change the rule. A caller that may not read
// it either receives the same answer as for a missing rule.
func (r *row) checkAuthority(v *op.View, action string) error {
	if v.Caller.Holds(op.Administer) || r.ownedByCaller(v) || r.leftToCaller(v) {
		return nil
	}
	refused := op.DeniedAsNotFound(action, op.Target{Entity: Entity, ID: r.ID}, op.Decision{})
	if right, ok := r.homeRight(); ok {
		err := v.RequireLevel(action, right.Level, right.Target)
		if err == nil || r.readable(v) {
			return err
		}
	} else if r.readable(v) {
		refused.Fault = fault.New(fault.PermissionDenied, "changing rules of the cluster requires the permission cluster.admin")
		refused.Decision.Visible = true
	}
	return refused
}

// ownedByCaller reports whether the caller owns the organization that is the rule's home. Admins of
// the organization can also create rules there, but must not be able to lock out its owners.
func (r *row) ownedByCaller(v *op.View) bool {
	return ownsOrg(v, cmp.Or(r.retentionOrg(v.Now), r.ScopeID))
}

// byOrgOwner describes mayEndWhileFrozen for the reference.
const byOrgOwner = "for an owner of the organization, if its rule has a `reach` or can deny `lifecycle_change`"

// mayEndWhileFrozen reports whether the caller owns the organization in which a rule was created, and could be locked
// out by the rule. Ending any other rule would only widen access.
func mayEndWhileFrozen(tx *op.Tx, id urn.ID) bool {
	r, ok := find(tx, id)
	if !ok || !ownsOrg(tx.View(), r.ScopeID) {
		return false
	}

	actions := r.Body.When.values(attrAction)
	isForOrg := r.denies() && !r.has(attrPaths) && !r.has(attrWhen) && !r.has(attrObjectType) && !r.has(attrStage)

	return r.Body.WholeOrg || (isForOrg && (actions == nil || slices.Contains(actions, "lifecycle_change")))
}

// leftToCaller reports whether the caller owns an organization in which the rule's home is a discarded environment, or the object of a guest
// or a former member. Such a rule could otherwise keep the owners from removing objects for good.
func (r *row) leftToCaller(v *op.View) bool {
	if !feature.Oversight.Enabled(v.Now) {
		return false
	}
	if r.ObjectID != "" {
		return tenancy.OverseesObject(v, r.ObjectID)
	}
	home, ok := tenancy.Find(v.Now, r.ScopeID)
	return ok && home.Kind == tenancy.KindEnvironment && home.Archived && r.inOrg(v) && ownsOrg(v, home.ParentID)
}

// ownsOrg reports whether a scope is an organization in which the caller has the role owner.
func ownsOrg(v *op.View, scope urn.ID) bool {
	h, ok := tenancy.Find(v.Now, scope)
	if !ok || h.Kind != tenancy.KindOrg {
		return false
	}
	_, role, active := tenancy.OrgRank(v.Now, h, v.Caller.ID, v.Time)
	return active && role == tenancy.Owner
}

// findManaged returns a rule if the caller may change it.
func findManaged(tx *op.Tx, id urn.ID, action string) (*row, error) {
	r, ok := find(tx, id)
	if !ok || !r.inOrg(tx.View()) {
		return nil, system.MissingTarget(tx.View(), action, op.Target{Entity: Entity, ID: id})
	}
	if err := r.checkAuthority(tx.View(), action); err != nil {
		return r, err
	}
	refused := r.checkRetainer(tx.View(), r.retentionOrg(tx), true)
	return r, refused
}

// findEndable is findManaged for a command that only ends the effect of a rule.
func findEndable(tx *op.Tx, id urn.ID, action string) (*row, error) {
	if r, ok := find(tx, id); ok && r.overseenByCaller(tx.View()) {
		return r, nil
	}

	return findManaged(tx, id, action)
}

// readable reports whether the caller may read the rule: its administrators and auditors.
func (r *row) readable(v *op.View) bool {
	if maySeeAll(v) {
		return r.inOrg(v)
	}

	if r.leftToCaller(v) || r.overseenByCaller(v) {
		return true
	}

	right, ok := r.homeRight()
	if ok && v.Decide("read", right.Level, right.Target).Allowed {
		return true
	}

	// A rule can deny the owners everything, and they must still find it.
	mayBeLockedOut := r.Type == TypeRetention || !state.InCommand(v.Now)

	return ok && mayBeLockedOut && r.inOrg(v) && r.ownedByCaller(v)
}

// inOrg reports whether the rule is within the organization of the call.
func (r *row) inOrg(v *op.View) bool {
	right, _ := r.homeRight()
	return v.InOrg(right.Target)
}

func maySeeAll(v *op.View) bool {
	return v.Caller.Holds(op.Administer) || v.Caller.Holds(op.ReadAudit)
}

// findReadable returns a rule, as of the view, if the caller may read it.
func findReadable(v *op.View, id urn.ID) (*row, error) {
	r, ok := find(v, id)
	if !ok || !r.readable(v) {
		return nil, op.NotFound()
	}
	return r, nil
}

// checkTarget returns a fault if the rule can't be bound to the target.
func (r *row) checkTarget(v *op.View, t target) *fault.Fault {
	// The home is checked first, so that the answer reveals nothing about entities outside of it.
	switch {
	case r.ScopeID != "" && t.kind == TargetConnector && hasConnector(v, r.ScopeID, urn.ID(t.id)):
	case r.ScopeID != "" && t.kind == TargetEnvironment && hasEnvironment(v, r.ScopeID, urn.ID(t.id)):
	case r.ScopeID != "" && (t.kind != TargetScope || !within(v, urn.ID(t.id), r.ScopeID)):
		return fault.New(fault.ValidationFailed, "the rule belongs to a scope and can only be bound to that scope or one below it").With("scope_id", string(r.ScopeID))
	case r.ObjectID != "" && t != target{TargetObject, string(r.ObjectID)}:
		return fault.New(fault.ValidationFailed, "the rule belongs to an object and can only be bound to that object").With("object_id", string(r.ObjectID))
	case !t.exists(v):
		return op.NotFound()
	}
	return nil
}

// exists reports whether the target exists. Object types, environments and connectors may be
// created after the rules about them.
func (t target) exists(v *op.View) bool {
	switch t.kind {
	case TargetScope:
		_, ok := tenancy.Find(v, urn.ID(t.id))
		return ok && t.inOrg(v)
	case TargetPrincipal:
		_, ok := identity.Find(v, urn.ID(t.id))
		return ok
	case TargetObject:
		_, ok := objects.Find(v, urn.ID(t.id))
		return ok && t.inOrg(v)
	}
	return true
}

// check returns a fault if the target ID has the wrong form.
func (t target) check() *fault.Fault {
	ok := true
	switch t.kind {
	case TargetScope:
		ok = urn.IsValid(urn.ID(t.id), urn.PrefixScope, urn.PrefixOrg)
	case TargetPrincipal:
		_, f := urn.ParsePrincipal(t.id)
		ok = f == nil
	case TargetObject:
		ok = urn.IsValid(urn.ID(t.id), urn.PrefixObject)
	case TargetEnvironment:
		ok = urn.IsValid(urn.ID(t.id), urn.PrefixEnvironment)
	case TargetConnector:
		ok = urn.IsValid(urn.ID(t.id), urn.PrefixConnector)
	}
	if ok {
		return nil
	}
	return fault.InvalidAs("/target_id", "bad-target", "is not a valid ID for this target_type")
}

// within reports whether a scope equals top or is below it.
func within(v state.View, id, top urn.ID) bool {
	for id != top {
		h, ok := tenancy.Find(v, id)
		if !ok || h.ParentID == "" {
			return false
		}
		id = h.ParentID
	}
	return true
}

// hasEnvironment reports whether the scope of an environment equals top or is below it.
func hasEnvironment(v state.View, top, environment urn.ID) bool {
	home := objects.HomeOf(environment)
	return tenancy.IsEnvironment(v, home) && within(v, home, top)
}

// hasConnector reports whether a connector belongs to an organization.
func hasConnector(v state.View, org, connector urn.ID) bool {
	h, ok := tenancy.OutgoingOf(v, connector)
	return ok && h.ParentID == org
}

func controlsAccess(kind string) bool { return slices.Contains(policies, kind) }

// inOrg reports whether the target is within the organization of the call. Scopes and objects have the
// same names as targets and as entities.
func (t target) inOrg(v *op.View) bool { return v.InOrg(op.Target{Entity: t.kind, ID: urn.ID(t.id)}) }
