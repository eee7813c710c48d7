// Package history provides the past of secrets: their earlier states, rollbacks, and their reads in the audit trail.
package history

import (
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/offers"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Ops is secrets.Ops with the declarations of this package.
var Ops = offers.Ops

// managers returns the rights of the managers of the secret.
func managers(v state.View, s *secrets.Row) (rights []op.Right) {
	if !s.Refused(v) {
		rights = append(rights, op.Right{Target: op.Principal(s.OwnerID), Level: op.Own, OrgID: s.OrgID})
	}
	if s.ScopeID != "" {
		rights = append(rights, op.Right{Target: op.Scope(s.ScopeID), Level: op.Admin})
	}
	return rights
}

var _ = op.NewRowEntity(Ops, op.RowEntity[secrets.Row]{
	Name: secrets.Entity, Since: feature.Secrets, Prefixes: []string{secrets.Prefix}, Find: secrets.Find,
	State: func(_ state.View, s *secrets.Row) op.EntityState {
		return op.EntityState{ScopeID: s.ScopeID, OrgID: s.OrgID, Ended: s.Archived, State: s.State(), Content: s.Content}
	},
	RowRights: func(v state.View, s *secrets.Row) (see, revert []op.Right) { return managers(v, s), managers(v, s) },
	Revert:    revertSecret,
})

var _ = op.Declare(Ops, temporal.OrgContent(func(v state.View, org *tenancy.Header) bool {
	return secrets.HasInOrg(v, org.ID, org.OwnerID)
}))

// revertSecret restores the metadata and the policy. The owner, the scope, the versions and the references stay as they are.
func revertSecret(tx *op.Tx, now, was *secrets.Row) error {
	s, err := secrets.FindManaged(tx.View(), "rollback", now.ID)
	if err != nil {
		return err
	}
	content := s.Content
	content.Archived = true
	if was != nil {
		content = was.Content
		if was.Acceptances != s.Acceptances {
			content.Rotation, content.RotationIn = s.Rotation, s.RotationIn // the earlier one is the giver's
		}
	}
	if reflect.DeepEqual(content, s.Content) {
		return op.NothingToRevert("the secret already has these settings")
	}
	return s.SetContent(tx, content)
}

var _ = op.NewRowEntity(Ops, op.RowEntity[reference.Row]{
	Name: secrets.EntityRef, Since: feature.Secrets, Prefixes: []string{secrets.PrefixRef}, Find: reference.Find,
	State: func(v state.View, r *reference.Row) op.EntityState {
		s, _ := secrets.Find(v, r.SecretID)
		return op.EntityState{ScopeID: s.ScopeID, OrgID: s.OrgID, Ended: r.RevokedAt != 0, State: secrets.RefState(r), Content: r.RevokedAt != 0}
	},
	RowRights: func(v state.View, r *reference.Row) (see, revert []op.Right) {
		s, _ := secrets.Find(v, r.SecretID)
		rights := append(managers(v, s), op.Right{Target: op.Principal(r.GrantedBy), Level: op.Own})
		if !r.Refused(v, 0) {
			rights = append(rights, op.Right{Target: op.Principal(r.HolderID), Level: op.Own})
		}
		return rights, rights
	},
	Revert: func(tx *op.Tx, r, was *reference.Row) error {
		if was != nil || !r.Revoke(tx) {
			return op.NothingToRevert("a rollback never restores a revoked reference")
		}
		return nil
	},
})

var classifications = []urn.ID{secrets.Standard, "sensitive", "critical"}

var _ = op.NewEntity(Ops, op.Entity{
	Name: secrets.EntityPolicy, Since: feature.Secrets,
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		p := secrets.ClassPolicyOf(v, string(id))
		return op.EntityState{Type: secrets.EntityPolicy, State: p, Content: p}, slices.Contains(classifications, id)
	},
	Rights: op.Holders([]op.Permission{op.Administer}, op.Administer),
	Revert: func(tx *op.Tx, id urn.ID, past state.View) error {
		if !secrets.PutClassPolicy(tx, string(id), secrets.ClassPolicyOf(past, string(id)).Policy) {
			return op.NothingToRevert("the policy is as it was")
		}
		return nil
	},
})

var _ = op.Declare(Ops, op.Freezing{Entity: secrets.Entity, Allows: op.IfEnded})

var _ = op.Declare(Ops, op.Freezing{Entity: secrets.EntityRef, Allows: op.IfEnded})
