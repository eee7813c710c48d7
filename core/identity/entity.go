package identity

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// content is the part of a principal that a rollback restores.
type content struct {
	DisplayName string          `json:"display_name"`
	Lifecycle   string          `json:"lifecycle"`
	Permissions []op.Permission `json:"permissions,omitempty"`
	Metadata    op.JSON         `json:"metadata,omitempty"`
	Assigned    []Assignment    `json:"assigned_roles,omitempty"`
}

func (p *Principal) content() content {
	return content{p.DisplayName, p.Lifecycle, p.Permissions, p.Metadata, p.Assigned}
}

// The history of principals. A principal can read its own; rollbacks require a
// cluster administrator, since they can restore permissions, or an admin of the principal's organization.
var _ = op.NewRowEntity(Ops, op.RowEntity[Principal]{
	Name: op.EntityPrincipal, Prefixes: []string{"principal"}, Find: Find,
	State: func(_ state.View, p *Principal) op.EntityState {
		return op.EntityState{ScopeID: p.OrgID, Version: p.Version, Ended: p.Lifecycle == Archived, State: p, Content: p.content()}
	},
	Rights: func(v state.View, id urn.ID) (see, revert []op.Right) {
		administer := op.Right{Permission: op.Administer}
		if org := OrgOf(v, id); org != "" {
			revert = []op.Right{{Target: op.Scope(org), Level: op.Admin}}
		}
		self := op.Right{Target: op.Principal(UserOf(v, id)), Level: op.Own}
		if self.Target.ID != id {
			revert = []op.Right{self}
		}
		return []op.Right{self, administer}, append(revert, administer)
	},
	Revert: revert,
})

// revert restores the earlier state of a principal, or archives it if it did not exist. The
// last cluster administrator cannot be removed this way, and the callbacks of other packages
// run as for the corresponding operations.
func revert(tx *op.Tx, now, was *Principal) error {
	if f := now.CheckOrdinary(); f != nil && (was != nil || !now.IsAgent()) { // an agent can only end
		return f
	}
	next := *now
	if was != nil {
		next.DisplayName, next.Permissions, next.Metadata, next.Assigned = was.DisplayName, was.Permissions, was.Metadata, was.Assigned
		next.setLifecycle(was.Lifecycle, tx.Time())
	} else {
		next.setLifecycle(Archived, tx.Time())
	}
	if now.equals(&next) {
		return op.NothingToRevert("the principal is already as it was")
	}
	if f := now.checkLastAdmin(tx, &next); f != nil {
		return f
	}
	if now.Lifecycle != Active && next.Lifecycle == Active {
		if err := next.CheckDelegation(tx, "rollback"); err != nil {
			return err
		}
	}
	next.write(tx)
	if err := next.checkRegained(tx, now); err != nil {
		return err
	}
	switch {
	case now.Lifecycle == Archived && next.Lifecycle != Archived:
		if f := next.admit(tx); f != nil {
			return f
		}
	case now.Lifecycle != Archived && next.Lifecycle == Archived:
		return tx.RunCallbacks(Archive.Operation, ArchiveInput{ID: now.ID})
	case now.Lifecycle == Active && next.Lifecycle == Suspended:
		return tx.RunCallbacks(Suspend.Operation, LifecycleInput{ID: now.ID})
	}
	for _, p := range now.Permissions {
		if slices.Contains(next.Permissions, p) {
			continue
		}
		if err := tx.RunCallbacks(Forbid.Operation, ForbidInput{ID: now.ID, Permission: p}); err != nil {
			return err
		}
	}
	for _, a := range now.Assigned {
		if slices.Contains(next.Assigned, a) {
			continue
		}
		if err := tx.RunCallbacks(RevokeRole.Operation, RevokeRoleInput{ID: now.ID, Name: a.Role}); err != nil {
			return err
		}
	}
	return nil
}

// checkRegained checks the permissions and roles that a rollback restores, as if they were
// assigned now.
func (p *Principal) checkRegained(tx *op.Tx, before *Principal) error {
	for _, held := range p.Permissions {
		if slices.Contains(before.Permissions, held) {
			continue
		}
		if err := tx.RequireGrantable("rollback", op.Principal(p.ID), held); err != nil {
			return err
		}
		if err := tx.RunCallbacks(Permit.Operation, PermitInput{ID: p.ID, Permission: held}); err != nil {
			return err
		}
	}
	for _, a := range p.Assigned {
		if slices.Contains(before.Assigned, a) {
			continue
		}
		if err := tx.RequireGrantable("rollback", op.Principal(p.ID), role.AddPermissions(tx, a.Role, nil)...); err != nil {
			return err
		}
		if err := tx.RunCallbacks(GiveRole.Operation, GiveRoleInput{ID: p.ID, Name: a.Role, ExpiresAt: a.ExpiresAt}); err != nil {
			return err
		}
	}
	return nil
}

// equals reports whether two principals have the same content.
func (p *Principal) equals(q *Principal) bool {
	return p.DisplayName == q.DisplayName && p.Lifecycle == q.Lifecycle &&
		slices.Equal(p.Permissions, q.Permissions) && slices.Equal(p.Assigned, q.Assigned) && bytes.Equal(p.Metadata, q.Metadata)
}

var _ = op.Declare(Ops, op.Freezing{
	Entity: op.EntityPrincipal,
	Allows: func(tx *op.Tx, _, after *op.EntityState) bool { return after.Ended || tx.Caller.Holds(op.Administer) },
})
