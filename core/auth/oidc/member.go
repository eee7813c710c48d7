package oidc

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/urn"
)

var roleTooHigh = fault.Reason("your role is higher than that of the administrator who configured the identity provider; use another login method, or ask an owner to configure it again", "your role is higher than the role of the administrator who configured the identity provider; use another login method, or ask an owner to configure it again")

// joinsOrg reports whether the user has yet to join the organization of the provider. It
// returns an error if the user must not log in with this provider: the operator of the provider
// can impersonate its users, so none of them may have a higher role than the administrator who
// configured it, or any permission in the cluster.
func (a *login) joinsOrg(v *op.View) (bool, *fault.Fault) {
	org, _ := tenancy.Find(v, a.Name)
	if a.user == "" {
		return true, a.checkJoin(v, org)
	}
	if privileged(v, a.user) {
		return false, privilegedUser()
	}
	var tooHigh bool
	state.AsLeftovers(v, func() { // the number of teams must not prevent a login
		role := roleOf(v, org, a.user)
		tooHigh = role != "" && !org.CanAssign(v, a.ChangedBy, role)
	})
	m, in := tenancy.Current(v, org, a.user, v.Time)
	switch {
	case tooHigh:
		return false, fault.New(fault.PermissionDenied, "%s", roleTooHigh)
	case !in && a.invitation == "" && len(tenancy.Held(v, org.ID, a.user)) > 0:
		return false, fault.New(fault.PermissionDenied, "you are no longer a member of the organization; ask for an invitation")
	case !in:
		return true, a.checkJoin(v, org)
	case m.Status != tenancy.StatusActive:
		return false, fault.New(fault.PermissionDenied, "your membership of the organization is %s; ask an administrator of the organization", m.Status)
	case a.invitation != "" && a.JIT != jitOff && !m.IsAccepted(v, v.Time):
		return true, a.checkJoin(v, org)
	}
	return false, nil
}

// roleOf returns the highest role of a user in an organization. Unlike tenancy.OrgRank, it includes the roles that a login
// policy withholds until the login has accepted the membership.
func roleOf(v *op.View, org *tenancy.Header, user urn.ID) tenancy.Role {
	var roles []tenancy.Role
	s := tenancy.SubjectOf(v, user)
	for _, h := range s.Held(v, org.ID) {
		if h.EffectiveIn(v, org, v.Time).Status == tenancy.StatusActive {
			roles = append(roles, h.Role)
		}
	}
	return tenancy.Highest(roles)
}

// checkJoin returns an error if the user cannot become a member of the organization.
func (a *login) checkJoin(v *op.View, org *tenancy.Header) *fault.Fault {
	role := a.Role
	if a.invitation != "" {
		var to urn.ID
		to, role = invitation.To(v, a.invitation)
		if to != org.ID {
			return fault.New(fault.IdentifierMismatch, "the invitation is for another organization than the identity provider")
		}
	}
	// The operator of the provider can claim the invited address.
	switch {
	case a.invitation != "" && (!org.CanAssign(v, a.ChangedBy, role) || !invitation.CanGrant(v, a.ChangedBy, a.invitation)):
		return fault.New(fault.PermissionDenied, "the invitation grants more than the administrator who configured the identity provider can; accept it with another login method, or ask an owner to configure the provider again")
	case !org.CanAssign(v, a.ChangedBy, role):
		return fault.New(fault.PermissionDenied, "the administrator who configured the identity provider can no longer add members; ask an owner of the organization to configure it again")
	}
	return org.CheckWritable()
}

// addMember adds the user to the organization of the provider.
func (a *login) addMember(tx *op.Tx) error {
	if !isOrg(a.Name) {
		return nil
	}
	org, _ := tenancy.Find(tx, a.Name)
	_, f := tenancy.Join(tx, org, a.user, a.Role, a.ChangedBy, 0)
	return f.ErrorOrNil()
}

// acceptOffer accepts the user's membership in the organization of the provider. An offer alone gives the provider no
// user: the user has linked the provider, or a cluster administrator has approved it for the user's address.
func (a *login) acceptOffer(tx *op.Tx) {
	if !isOrg(a.Name) {
		return
	}
	org, _ := tenancy.Find(tx, a.Name)
	if m, ok := tenancy.Current(tx, org, a.user, tx.Time()); ok {
		m.Accept(tx)
	}
}

// rolesFor returns the roles that the provider's configuration assigns to the values of the
// claim.
func (p *Provider) rolesFor(values []string) (roles []string) {
	for _, g := range p.Roles {
		if slices.Contains(values, g.Value) && !slices.Contains(roles, g.Role) {
			roles = append(roles, g.Role)
		}
	}
	return roles
}

// assignRoles gives the user the roles from the claims and removes those that earlier claims
// granted. It skips roles that the administrator who configured the provider cannot grant now.
func (a *login) assignRoles(tx *op.Tx, roles []string) {
	if isOrg(a.Name) {
		org, _ := tenancy.Find(tx, a.Name)
		var given []tenancy.Role
		for _, r := range roles {
			if r := tenancy.Role(r); org.CanAssign(tx.View(), a.ChangedBy, r) {
				given = append(given, r)
			}
		}
		if m, ok := tenancy.Current(tx, org, a.user, tx.Time()); ok {
			tenancy.ApplyClaims(tx, org, m, tenancy.Highest(given))
		}
		return
	}
	by, ok := identity.Find(tx, a.ChangedBy)
	managed := managedByOrg(tx, a.user)
	roles = slices.DeleteFunc(slices.Clone(roles), func(r string) bool { return !ok || managed || !by.CanGrant(tx, tx.Time(), r) })
	if principal, ok := identity.Find(tx, a.user); ok && principal.ApplyProviderRoles(tx, a.Name, roles) {
		session.End(tx, a.user, "", session.ByAdmin)
	}
}

var linkedToOrg = fault.Reason("this user logs in by the provider of an organization, and whoever runs that could do all that you give; have the user unlink it first", "this user logs in through an organization's identity provider, whose operator could use these permissions; ask the user to unlink the provider first")

// CheckNotManaged returns an error if a user logs in with the provider of an organization. Its operator would otherwise obtain the roles
// and permissions that the user has in the cluster.
func CheckNotManaged(tx *op.Tx, user urn.ID) error {
	if managedByOrg(tx, user) {
		return fault.New(fault.PreconditionFailed, "%s", linkedToOrg)
	}
	return nil
}

// managedByOrg reports whether a user logs in with the provider of an organization.
func managedByOrg(v state.View, user urn.ID) bool {
	return state.Any(linksOf(v, user), func(l *link) bool { return isOrg(l.Provider) })
}

// privileged reports whether a user has a role or permission in the cluster.
func privileged(v *op.View, user urn.ID) bool {
	p, ok := identity.Find(v, user)
	return ok && (len(p.Roles(v, v.Time)) > 1 || len(p.PermissionsAt(v, v.Time)) > 0)
}

func privilegedUser() *fault.Fault {
	return fault.New(fault.PermissionDenied, "users with a role or permission in the cluster cannot log in with an organization's identity provider; use another login method")
}
