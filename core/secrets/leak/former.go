package leak

import (
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/values"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// formerlyConcerns is concerns below feature.ScopedLeakScan, where a secret applies to the whole tenant of its owner.
// The caller also counts as a member of org, if that is set.
func formerlyConcerns(v *op.View, s *secrets.Row, number uint64, org urn.ID) bool {
	version, ok := s.FindVersion(v, number)
	if !ok || v.Caller.ID == "" {
		return false
	}
	if s.OwnerID == v.Caller.ID || s.Visible(v) || values.HasRead(v, v.Caller.ID, s.ID, version.First()) {
		return true
	}
	if s.ScopeID != "" && tenancy.IsMemberOf(v, s.ScopeID, v.Caller.ID, v.Time) {
		return true
	}
	// The principal that stored the value counts too, because it can make any other one the owner.
	return reaches(v, s, s.OwnerID, org) && (version.CreatedBy == s.OwnerID || reaches(v, s, version.CreatedBy, org))
}

// reaches reports whether a secret would apply to the tenant of the caller if a principal owned it.
func reaches(v *op.View, s *secrets.Row, principal, org urn.ID) bool {
	owner, ok := identity.Find(v, principal)
	if !ok || owner.Holds(v, v.Time, op.Administer) {
		return ok
	}
	ours, theirs := orgsOf(v, v.Caller.ID), []urn.ID{s.OrgID}
	if org != "" {
		ours = append(ours, org)
	}
	if s.OrgID == "" {
		theirs = orgsOf(v, principal)
	}
	if len(ours)+len(theirs) == 0 {
		// Principals that an operator created form one tenant. Those that registered themselves are strangers.
		creator, ok := identity.Find(v, owner.CreatedBy)
		return owner.CreatedBy == op.System || ok && len(creator.PermissionsAt(v, v.Time)) > 0
	}
	return slices.ContainsFunc(ours, func(id urn.ID) bool { return slices.Contains(theirs, id) })
}

// maxOrgs bounds the organizations of one principal that reaches compares.
const maxOrgs = 100

func orgsOf(v *op.View, principal urn.ID) (all []urn.ID) {
	subject := tenancy.SubjectOf(v.Now, principal)
	subject.EachOrg(v.Now, v.Time, func(org *tenancy.Header, _ tenancy.Role) bool {
		all = append(all, org.ID)
		return len(all) < maxOrgs
	})
	return all
}
