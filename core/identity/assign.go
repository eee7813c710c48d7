package identity

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Assignment is a role of a principal.
type Assignment struct {
	Role      string     `cbor:"1,keyasint" json:"role" doc:"the role"`
	ExpiresAt state.Time `cbor:"2,keyasint,omitempty" json:"expires_at,omitzero" doc:"time at which the principal loses the role; never if absent"`
	// Provider is empty for roles that were assigned manually.
	Provider urn.ID `cbor:"3,keyasint,omitempty" json:"oidc_provider,omitempty" doc:"the OpenID Connect provider whose claims gave the role; each login there renews or removes it"`
}

func (a Assignment) live(at state.Time) bool { return a.ExpiresAt == 0 || at < a.ExpiresAt }

// maxAssigned is the maximum number of roles of a principal.
const maxAssigned = 32

// Entitlement lists the roles and the permissions of a principal.
type Entitlement struct {
	PrincipalID urn.ID          `json:"principal_id" doc:"the principal"`
	Roles       []Assignment    `json:"roles" doc:"the assigned roles, except user, which every principal has"`
	Permissions []op.Permission `json:"permissions" doc:"all cluster permissions of the principal, including the permissions of its roles"`
}

func (p *Principal) entitlement(v state.View, at state.Time) Entitlement {
	return Entitlement{
		PrincipalID: p.ID, Permissions: append([]op.Permission{}, p.PermissionsAt(v, at)...),
		Roles: slices.DeleteFunc(append([]Assignment{}, p.Assigned...), func(a Assignment) bool { return !a.live(at) }),
	}
}

// Roles returns the names of the principal's roles at a time: role.User first, then the
// assigned ones. Every principal with op.Administer has role.Admin, even if only the
// permission was assigned.
func (p *Principal) Roles(v state.View, at state.Time) []string {
	names := []string{role.User}
	if p.Holds(v, at, op.Administer) {
		names = append(names, role.Admin)
	}
	for _, a := range p.entitlement(v, at).Roles {
		if r, ok := role.Find(v, a.Role); ok && r.Lifecycle == role.Active && a.Role != role.Admin {
			names = append(names, a.Role)
		}
	}
	return names
}

// CheckCovered returns an op.AccessDenied error unless the caller is the principal or has
// all of its permissions. So a principal with more permissions than the caller cannot be
// changed.
func (p *Principal) CheckCovered(tx *op.Tx, action string) error {
	if p.ID == tx.Caller.ID {
		return nil
	}
	return tx.RequireAll(action, op.Principal(p.ID), p.PermissionsAt(tx, tx.Time())...)
}

// CheckDelegation returns an op.AccessDenied error unless the caller may create credentials
// for the principal or reactivate it, which delegates all permissions of the principal.
func (p *Principal) CheckDelegation(tx *op.Tx, action string) error {
	if err := p.CheckCovered(tx, action); err != nil || p.ID == tx.Caller.ID || !feature.LastingGrants.Enabled(tx) {
		return err
	}
	return tx.RequireGrantable(action, op.Principal(p.ID), p.PermissionsAt(tx, tx.Time())...)
}

// GiveRoleInput selects a principal and a role.
type GiveRoleInput struct {
	ID        urn.ID     `json:"id" op:"path,id=principal" doc:"the principal"`
	Name      string     `json:"name" op:"path,min=1,max=64,completes=cluster_role" doc:"the role"`
	ExpiresAt state.Time `json:"expires_at,omitzero" doc:"time at which the principal loses the role; never if absent"`
	Reason    string     `json:"reason,omitempty" op:"max=1024" doc:"reason for the assignment, recorded in the audit trail"`
}

// GiveRole assigns a role to a principal.
var GiveRole = op.NewCommand(Ops, op.Spec[GiveRoleInput, Entitlement]{
	Name:    "give_role",
	Since:   feature.Roles,
	Summary: "Assign a role to a principal.",
	Doc: "You can assign permissions that you have yourself; cluster administrators can assign all. If the principal already has the " +
		"role, its expiry is updated. If you use a session, it must have started, or passed multi-factor authentication, within the last 30 " +
		"minutes.",
	Route:   "PUT /v1/admin/users/{id}/roles/{name}",
	Access:  op.Holding("update", op.WriteRoles, op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.PrincipalInactive, fault.PreconditionFailed, fault.PastExpiration, fault.LimitExceeded, fault.StepUpRequired},
	Example: GiveRoleInput{ID: "alice", Name: "auditor", Reason: "the audit of this year"},
	Result:  exampleEntitlement,
	Undo:    op.Reversible("principal.revoke_role"),
	Frozen:  op.ByOperator,
}, func(tx *op.Tx, in GiveRoleInput) (Entitlement, error) {
	p, r, err := findAssignable(tx, "update", in.ID, in.Name)
	if err == nil {
		err = tx.RequireGrantable("update", op.Principal(in.ID), r.Permissions...)
	}
	switch {
	case err != nil:
		return Entitlement{}, err
	case p.CheckOrdinary() != nil:
		return Entitlement{}, p.CheckOrdinary()
	case p.OrgID != "":
		return Entitlement{}, CheckGrantee(tx.View(), p.ID, "", unknownAssignable())
	case p.Lifecycle != Active:
		return Entitlement{}, fault.New(fault.PrincipalInactive, "the principal is not active; resume it before you assign a role")
	case r.Lifecycle != role.Active || r.Name == role.User:
		return Entitlement{}, fault.New(fault.PreconditionFailed, "the role is archived, or every principal has it; choose another role")
	case in.ExpiresAt != 0 && in.ExpiresAt <= tx.Time():
		return Entitlement{}, fault.New(fault.PastExpiration, "expires_at is in the past; choose a later time").At(fault.Item{Pointer: "/expires_at", Code: "past", Detail: "must be later than now"})
	}
	given := Assignment{Role: in.Name, ExpiresAt: in.ExpiresAt}
	if slices.Contains(p.Assigned, given) {
		return p.entitlement(tx, tx.Time()), nil
	}
	before := *p
	p.Assigned = append(p.without(in.Name, tx.Time()), given)
	if len(p.Assigned) > maxAssigned {
		return Entitlement{}, fault.New(fault.LimitExceeded, "a principal can have at most %d roles; create one role with the permissions of several", maxAssigned)
	}
	p.sort()
	if f := before.checkLastAdmin(tx, p); f != nil {
		return Entitlement{}, f
	}
	tx.SetReason(in.Reason)
	p.change(tx, "update", before, fault.Member{Name: "role", Value: in.Name})
	return p.entitlement(tx, tx.Time()), nil
})

func (p *Principal) sort() {
	slices.SortFunc(p.Assigned, func(a, b Assignment) int { return strings.Compare(a.Role, b.Role) })
}

// without returns the roles of a principal except the named one and expired ones.
func (p *Principal) without(name string, at state.Time) []Assignment {
	return slices.DeleteFunc(slices.Clone(p.Assigned), func(a Assignment) bool { return a.Role == name || !a.live(at) })
}

// findAssignable returns a principal and a role. The caller must have all permissions of
// the role.
func findAssignable(tx *op.Tx, action string, id urn.ID, name string) (*Principal, *role.Role, error) {
	p, ok := Find(tx, id)
	if ok && p.Lifecycle == Active {
		op.EndProbe(tx)
	}
	r, known := role.Find(tx, name)
	if !ok || !known {
		return nil, nil, unknownAssignable()
	}
	return p, r, tx.RequireAll(action, op.Principal(id), r.Permissions...)
}

func unknownAssignable() *fault.Fault {
	return fault.New(fault.NotFound, "the principal or the role does not exist")
}

// RevokeRoleInput selects a principal and a role.
type RevokeRoleInput struct {
	ID     urn.ID `json:"id" op:"path,id=principal" doc:"the principal"`
	Name   string `json:"name" op:"path,min=1,max=64,completes=cluster_role" doc:"the role"`
	Reason string `json:"reason,omitempty" op:"query,max=1024" doc:"reason for the removal, recorded in the audit trail"`
}

// RevokeRole removes a role from a principal. From this revision on, no node accepts
// requests that need the role's permissions.
var RevokeRole = op.NewCommand(Ops, op.Spec[RevokeRoleInput, op.Nothing]{
	Name:    "revoke_role",
	Since:   feature.Roles,
	Summary: "Remove a role from a principal, with immediate effect on every node.",
	Doc:     "The sessions of the principal end too. The role admin of the last cluster administrator cannot be removed.",
	Route:   "DELETE /v1/admin/users/{id}/roles/{name}",
	Access:  op.Holding("revoke", op.WriteRoles, op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.PreconditionFailed},
	Example: RevokeRoleInput{ID: "alice", Name: "auditor", Reason: "the audit is over"},
	Undo:    op.Reversible("principal.give_role"),
	Relief:  true,
	Frozen:  op.ByOperator,
}, func(tx *op.Tx, in RevokeRoleInput) (op.Nothing, error) {
	p, _, err := findAssignable(tx, "revoke", in.ID, in.Name)
	if err != nil {
		return op.Nothing{}, err
	}
	before := *p
	if !slices.ContainsFunc(p.Assigned, func(a Assignment) bool { return a.Role == in.Name }) {
		return op.Nothing{}, nil
	}
	p.Assigned = p.without(in.Name, tx.Time())
	if f := before.checkLastAdmin(tx, p); f != nil {
		return op.Nothing{}, f
	}
	tx.SetReason(in.Reason)
	p.change(tx, "update", before, fault.Member{Name: "role", Value: in.Name})
	return op.Nothing{}, nil
})

// RolesOf returns the roles and permissions of a principal.
var RolesOf = op.NewQuery(Ops, op.Spec[GetInput, Entitlement]{
	Name:    "roles",
	Summary: "Show the roles of a principal and the permissions that it has through them.",
	Route:   "GET /v1/admin/users/{id}/roles",
	Access:  op.Holding("read", op.ReadRoles, op.WriteRoles, op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: GetInput{ID: "alice"},
	Result:  exampleEntitlement,
}, func(v *op.View, in GetInput) (Entitlement, error) {
	p, ok := Find(v, in.ID)
	if !ok {
		return Entitlement{}, op.NotFound()
	}
	return p.entitlement(v, v.At), nil
})

var exampleEntitlement = Entitlement{PrincipalID: "alice", Roles: []Assignment{{Role: "auditor"}}, Permissions: []op.Permission{op.ReadAudit, op.ReadUsers}}
