package temporal

import (
	"slices"

	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

// Some changes give the public more to read only if other objects are public. A search for those objects has no bound,
// and the caller may not see them. So all modes make these changes, and warn.

var (
	publicReinstated = fault.Reason("rollback-public-reinstated", "the rollback reinstates an organization; if it has "+
		"public scopes, the public reads them again")
	publicUnrecorded = fault.Reason("rollback-public-unrecorded", "the rollback ends a strict read policy; if it "+
		"covered public objects, callers without a credential may now read them")
	publicInherits = fault.Reason("rollback-public-inherits", "the rollback restores a reference with inherit, or "+
		"renames a field of that or of a public grant; the public may now read further objects of the type")
)

// indirectAccess is the state of one entity that decides whether public access reaches further objects.
type indirectAccess struct {
	isSuspended bool
	// isStrict describes the mode of a read policy, and actsStrict the mode that applies in place of the default.
	isStrict, actsStrict bool
	// openings and renamed describe a contract.
	openings []contract.Opening
	renamed  rename.Fields
}

// indirectAccess returns that state for an organization, a read policy or a contract.
func (t target) indirectAccess(v state.View) (a indirectAccess) {
	switch t.entity.Name {
	case op.EntityScope:
		h, ok := tenancy.Find(v, t.id)
		a.isSuspended = ok && h.Kind == tenancy.KindOrg && h.Suspended
	case reads.EntityPolicy:
		own, applied := reads.ModesOf(v, t.id)
		a.isStrict = own == reads.Strict
		a.actsStrict = applied == reads.Strict
	case contract.Entity:
		c := state.OrZero(contract.Find(v, t.id))
		a.openings = c.Openings()
		a.renamed = c.RenamedFields
	}

	return a
}

// indirectWarning returns the warning for the change of an entity; empty if the change cannot widen public access.
func (t target) indirectWarning(v state.View, before indirectAccess) string {
	now := t.indirectAccess(v)
	opensMore := func(o contract.Opening) bool {
		readsOthers := o.ReadsOtherPaths(before.renamed, now.renamed)
		if o.TargetType == "" { // checkPublicAccess compares the grants themselves
			return readsOthers && isPublicScope(v, o.ScopeID)
		}

		return readsOthers || !slices.ContainsFunc(before.openings, func(was contract.Opening) bool {
			return o.Continues(&was, before.renamed, now.renamed)
		})
	}

	switch {
	case before.isSuspended && !now.isSuspended:
		return publicReinstated
	case before.isStrict && !now.isStrict, before.actsStrict && !now.actsStrict:
		return publicUnrecorded
	case slices.ContainsFunc(now.openings, opensMore):
		return publicInherits
	}

	return ""
}
