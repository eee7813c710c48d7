package identity

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// providerRoleFor is the lifetime of a role that was assigned through the claims of an
// identity provider. A login renews it after half of that time, so the role lasts longer
// than the session, which ends after 30 days.
const providerRoleFor = 60 * state.Day

// ApplyProviderRoles assigns the roles that a principal has according to the claims of an
// identity provider, and removes those that it had before through the same provider. Other
// roles stay unchanged. It reports whether a role was removed.
func (p *Principal) ApplyProviderRoles(tx *op.Tx, provider urn.ID, roles []string) (reduced bool) {
	now, before := tx.Time(), *p
	var added, removed []string
	p.Assigned = slices.DeleteFunc(slices.Clone(p.Assigned), func(a Assignment) bool {
		remove := a.live(now) && a.Provider == provider && !slices.Contains(roles, a.Role)
		if remove {
			removed = append(removed, a.Role)
		}
		return remove || !a.live(now)
	})
	for _, name := range roles {
		i := slices.IndexFunc(p.Assigned, func(a Assignment) bool { return a.Role == name })
		switch {
		case i < 0 && len(p.Assigned) < maxAssigned:
			p.Assigned = append(p.Assigned, Assignment{Role: name, ExpiresAt: now + providerRoleFor, Provider: provider})
		case i >= 0 && p.Assigned[i].Provider == provider && p.Assigned[i].ExpiresAt < now+providerRoleFor/2:
			p.Assigned[i].ExpiresAt = now + providerRoleFor
		default:
			continue
		}
		added = append(added, name)
	}
	if added == nil && removed == nil {
		return false
	}
	p.sort()
	facts := []fault.Member{{Name: "oidc_provider", Value: string(provider)}}
	if added != nil {
		facts = append(facts, fault.Member{Name: "roles_given", Value: strings.Join(added, " ")})
	}
	if removed != nil {
		facts = append(facts, fault.Member{Name: "roles_taken", Value: strings.Join(removed, " ")})
	}
	p.change(tx, "update", before, facts...)
	return removed != nil
}

// CanGrant reports whether the principal may assign a role to others at a time: it needs
// all permissions of the role, or op.Administer, permanently.
func (p *Principal) CanGrant(v state.View, at state.Time, name string) bool {
	r, ok := role.Find(v, name)
	if !ok || r.Lifecycle != role.Active || r.Name == role.User || p.Lifecycle != Active {
		return false
	}
	held, passing := p.PermissionsAt(v, at), p.TemporaryPermissions(v, at)
	keeps := func(needed op.Permission) bool {
		return slices.Contains(held, needed) && !slices.Contains(passing, needed)
	}
	return keeps(op.Administer) || !slices.ContainsFunc(r.Permissions, func(needed op.Permission) bool { return !keeps(needed) })
}
