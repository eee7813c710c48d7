package identity

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// PermitInput selects a principal and a cluster permission.
type PermitInput struct {
	ID         urn.ID        `json:"id" op:"path,id=principal" doc:"the principal"`
	Permission op.Permission `json:"permission" op:"required,enum=permission" doc:"the cluster permission"`
}

// Permit gives a cluster permission to a principal.
var Permit = op.NewCommand(Ops, op.Spec[PermitInput, Principal]{
	Name:    "permit",
	Summary: "Give a cluster permission to a principal.",
	Route:   "POST /v1/principals/{id}/permissions",
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.PrincipalInactive, fault.PreconditionFailed, fault.FeatureLevel, fault.StepUpRequired},
	Example: PermitInput{ID: "alice", Permission: op.ReadAudit},
	Result:  Example,
	Undo:    op.Reversible("principal.forbid"),
	Frozen:  op.ByOperator,
}, func(tx *op.Tx, in PermitInput) (Principal, error) {
	p, ok := Find(tx, in.ID)
	if !ok {
		return Principal{}, op.NotFound()
	}
	if f := cmp.Or(p.CheckOrdinary(), CheckGrantee(tx.View(), p.ID, "", op.NotFound())); f != nil {
		return Principal{}, f
	}
	if p.Lifecycle != Active {
		return Principal{}, fault.New(fault.PrincipalInactive, "the principal is not active; resume it before you give it permissions")
	}
	if slices.Contains(p.Permissions, in.Permission) {
		return *p, nil
	}
	if err := tx.RequireGrantable("update", op.Principal(in.ID), in.Permission); err != nil {
		return Principal{}, err
	}
	if f := role.CheckSupported(tx, in.Permission); f != nil {
		return Principal{}, f
	}
	before := *p
	p.Permissions = append(slices.Clone(p.Permissions), in.Permission)
	slices.Sort(p.Permissions)
	p.change(tx, "update", before, fault.Member{Name: "permission", Value: string(in.Permission)})
	return *p, nil
})

// ForbidInput selects a principal and a cluster permission.
type ForbidInput struct {
	ID         urn.ID        `json:"id" op:"path,id=principal" doc:"the principal"`
	Permission op.Permission `json:"permission" op:"path,enum=permission" doc:"the cluster permission"`
}

// Forbid removes a cluster permission from a principal.
var Forbid = op.NewCommand(Ops, op.Spec[ForbidInput, op.Nothing]{
	Name:    "forbid",
	Summary: "Remove a cluster permission from a principal.",
	Route:   "DELETE /v1/principals/{id}/permissions/{permission}",
	Access:  op.Holding("revoke", op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.PreconditionFailed},
	Example: ForbidInput{ID: "alice", Permission: op.ReadAudit},
	Undo:    op.Reversible("principal.permit"),
	Relief:  true,
	Frozen:  op.ByOperator,
}, func(tx *op.Tx, in ForbidInput) (op.Nothing, error) {
	p, ok := Find(tx, in.ID)
	if !ok {
		return op.Nothing{}, op.NotFound()
	}
	if !slices.Contains(p.Permissions, in.Permission) {
		return op.Nothing{}, nil
	}
	before := *p
	p.Permissions = slices.DeleteFunc(slices.Clone(p.Permissions), func(have op.Permission) bool { return have == in.Permission })
	if f := before.checkLastAdmin(tx, p); f != nil {
		return op.Nothing{}, f
	}
	p.change(tx, "update", before, fault.Member{Name: "permission", Value: string(in.Permission)})
	return op.Nothing{}, nil
})

// isPermanentAdmin reports whether the principal is active and a cluster administrator
// without expiry.
func (p *Principal) isPermanentAdmin() bool {
	return p.Lifecycle == Active && (slices.Contains(p.Permissions, op.Administer) || p.hasPermanentAdminRole())
}

// hasPermanentAdminRole reports whether the principal has the role admin without expiry.
func (p *Principal) hasPermanentAdminRole() bool {
	return slices.Contains(p.Assigned, Assignment{Role: role.Admin})
}

var lastAdmin = fault.Reason("this is the last cluster administrator who can act; give cluster.admin to another active principal first", "this is the last active cluster administrator; grant cluster.admin to another active principal first")

// checkLastAdmin returns a fault if replacing the principal by next would remove the last
// cluster administrator.
func (p *Principal) checkLastAdmin(v state.View, next *Principal) *fault.Fault {
	if !p.isPermanentAdmin() || next.isPermanentAdmin() {
		return nil
	}
	if HasOtherAdmin(v, p.ID) {
		return nil
	}
	return fault.New(fault.PreconditionFailed, "%s", lastAdmin)
}

// HasOtherAdmin reports whether a principal other than the given one can administer the
// cluster.
func HasOtherAdmin(v state.View, except urn.ID) bool {
	return state.Any(byPermission.Under(v, string(op.Administer)), func(p *Principal) bool { return p.ID != except && p.Lifecycle == Active })
}
