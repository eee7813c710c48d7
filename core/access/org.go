package access

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Belongs implements op.Authorizer.
func (Authorizer) Belongs(v state.View, principal, org urn.ID, at state.Time) (belongs bool) {
	state.ChargeIfVisible(v, func() bool {
		h, ok := tenancy.Find(v, org)
		belongs = ok && tenancy.Belongs(v, h, principal, at)
		return belongs
	})
	return belongs
}

// InOrg implements op.Authorizer.
func (Authorizer) InOrg(v state.View, target op.Target, org urn.ID) bool {
	if target.Entity == op.EntityCredential {
		c, ok := apikey.FindAny(v, target.ID)
		return ok && c.OrgID == org
	}
	return inOrg(v, target, org)
}

// inOrg reports whether an object, a scope or a membership exists in an organization. It returns true
// for other targets, and if org is empty.
func inOrg(v state.View, target op.Target, org urn.ID) bool {
	if org == "" || target.ID == "" {
		return true
	}
	if org == op.Personal {
		org = ""
	}
	scope := target.ID
	switch target.Entity {
	case op.EntityObject:
		h, ok := objects.Find(v, target.ID)
		return ok && h.OrgID == org
	case op.EntityScope:
	case tenancy.EntityMembership:
		m, ok := tenancy.FindMembership(v, target.ID)
		if !ok {
			return false
		}
		scope = m.ScopeID
	default:
		return true
	}
	of, ok := tenancy.OrgOf(v, scope)
	return ok && of == org
}

// OrgOfNew implements op.Authorizer. Without a name, it is the organization of the only accepted
// membership, if it owns the objects of its members.
func (Authorizer) OrgOfNew(v state.View, principal, named urn.ID, at state.Time) (urn.ID, *fault.Fault) {
	org, ok := (*tenancy.Header)(nil), false
	switch named {
	case op.Personal:
	case "":
		org, ok = tenancy.OnlyOrg(v, principal, at)
		ok = ok && org.OwnsObjects
	default:
		org, ok = tenancy.Find(v, named)
		if !ok || !tenancy.Belongs(v, org, principal, at) {
			return "", op.NotFound()
		}
	}

	switch {
	case ok:
		return org.ID, org.CheckWritable()
	case system.LimitsOf(v).RequireOrg:
		const detail = "the cluster requires an organization for this; send its id in the header Weir-Org"
		return "", fault.New(fault.TenantContextMissing, "%s", detail).At(fault.Item{Header: "Weir-Org", Code: "required", Detail: detail})
	}

	return "", nil
}

// orgCut returns the reason why ownership and projections grant a principal nothing on the objects of
// an organization, or "". Tuples count for objects of every organization that is active or frozen:
// their reason is cutOutside then.
func orgCut(v state.View, org, principal urn.ID, at state.Time) string {
	if org == "" {
		return ""
	}

	if !state.IsBulk(v) {
		return findOrgCut(v, org, principal, at)
	}

	return state.OncePerCommand(v, orgCutKey{org, principal, at}, func(v state.View) string {
		return findOrgCut(v, org, principal, at)
	})
}

// orgCutKey has the arguments of orgCut.
type orgCutKey struct {
	org, principal urn.ID
	at             state.Time
}

func findOrgCut(v state.View, org, principal urn.ID, at state.Time) string {
	h, ok := tenancy.Find(v, org)
	switch {
	case !ok || h.Archived:
		return cutArchived
	case h.Suspended:
		return cutSuspended
	case !tenancy.Belongs(v, h, principal, at):
		return cutOutside
	}
	return ""
}

// applyCut removes the reasons that do not count because of orgCut. For an explanation it keeps them
// without their level.
func applyCut(why []op.Reason, cut string, explain bool) []op.Reason {
	if cut == "" {
		return why
	}
	kept := why[:0]
	for _, way := range why {
		forMembers := way.Via == op.ViaOwnership || way.Via == op.ViaMembership || way.Via == op.ViaHierarchy ||
			way.Via == op.ViaGrant
		if way.Level > op.None && (forMembers || cut != cutOutside) {
			way.Level, way.Cut = op.None, cut
		}
		if explain || way.Level > op.None {
			kept = append(kept, way)
		}
	}
	return kept
}

// changesObject reports whether a request would change an object or grant access to it. Ending a
// share does not count.
func changesObject(r *op.Request) bool {
	if r.Target.Entity != op.EntityObject || r.Need <= op.Read {
		return false
	}
	switch r.Action {
	case "read", "list", "access_check", "revoke":
		return false
	}
	return true
}

// isFrozen reports whether a request would change an object of a frozen organization.
func isFrozen(v state.View, r *op.Request) bool {
	if !changesObject(r) {
		return false
	}
	h, ok := objects.Find(v, r.Target.ID)
	if !ok || h.OrgID == "" {
		return false
	}
	org, ok := tenancy.Find(v, h.OrgID)
	return ok && org.Frozen
}
