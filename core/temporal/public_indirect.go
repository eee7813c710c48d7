package temporal

import (
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

// Some changes give the public more to read only if other objects are public. A search for those objects has no bound,
// and the caller may not see them. So all modes make these changes, and warn.

var (
	publicReinstated = fault.Reason("rollback-public-reinstated", "the rollback reinstates an organization; if it has "+
		"public scopes, the public reads them again")
	publicUnrecorded = fault.Reason("rollback-public-unrecorded", "the rollback ends a strict read policy; if it "+
		"covered public objects, callers without a credential can now read them")
	publicInherits = fault.Reason("rollback-public-inherits", "the rollback restores a reference with inherit; if its "+
		"targets are public, the public reads their referrers too")
)

// indirectAccess is the state of one entity that decides whether public access reaches further objects.
type indirectAccess struct {
	isSuspended, isStrict bool
	// path and targetType describe a contract's reference with inherit.
	path, targetType string
}

// indirectAccess returns that state for an organization, a read policy or a contract.
func (t target) indirectAccess(v state.View) (a indirectAccess) {
	switch t.entity.Name {
	case op.EntityScope:
		h, ok := tenancy.Find(v, t.id)
		a.isSuspended = ok && h.Kind == tenancy.KindOrg && h.Suspended
	case reads.EntityPolicy:
		known, _ := t.entity.Load(v, t.id)
		p, ok := known.State.(*reads.Policy)
		a.isStrict = ok && p.Mode == reads.Strict
	case contract.Entity:
		for _, o := range state.OrZero(contract.Find(v, t.id)).Openings() {
			if o.TargetType != "" {
				a = indirectAccess{path: o.To, targetType: o.TargetType}
			}
		}
	}

	return a
}

// warningFor returns the warning for a change from the state before; empty if the change cannot widen public access.
func (a indirectAccess) warningFor(before indirectAccess) string {
	switch {
	case before.isSuspended && !a.isSuspended:
		return publicReinstated
	case before.isStrict && !a.isStrict:
		return publicUnrecorded
	case a.targetType != "" && a != before:
		return publicInherits
	}

	return ""
}
