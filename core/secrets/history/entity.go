// Package history provides the past of secrets: their earlier states, rollbacks, and their reads in the audit trail.
package history

import (
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/offers"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Ops is secrets.Ops with the declarations of this package.
var Ops = offers.Ops

// managers returns the rights of the managers of the secret.
func managers(s *secrets.Row) []op.Right {
	rights := []op.Right{{Target: op.Principal(s.OwnerID), Level: op.Own, OrgID: s.OrgID}}
	if s.ScopeID != "" {
		rights = append(rights, op.Right{Target: op.Scope(s.ScopeID), Level: op.Admin})
	}
	return rights
}

var _ = op.NewEntity(Ops, op.Entity{
	Name: secrets.Entity, Since: secrets.Since, Prefixes: []string{secrets.Prefix},
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		s, ok := secrets.Find(v, id)
		if !ok {
			return op.EntityState{}, false
		}
		return op.EntityState{Type: secrets.Entity, ScopeID: s.ScopeID, OrgID: s.OrgID, Ended: s.Archived, State: s.State(), Content: s.Content}, true
	},
	Rights: func(v state.View, id urn.ID) (see, revert []op.Right) {
		if s, ok := secrets.Find(v, id); ok {
			return managers(s), managers(s)
		}
		return nil, nil
	},
	Revert: revertSecret,
})

// revertSecret restores the metadata and the policy. The owner, the scope, the versions and the references stay as they are.
func revertSecret(tx *op.Tx, id urn.ID, past state.View) error {
	s, err := secrets.FindManaged(tx.View(), "rollback", id)
	if err != nil {
		return err
	}
	content := s.Content
	content.Archived = true
	if was, existed := secrets.Find(past, id); existed {
		if content = was.Content; was.Acceptances != s.Acceptances {
			content.Rotation = s.Rotation // the earlier one is the giver's
		}
	}
	if reflect.DeepEqual(content, s.Content) {
		return op.NothingToRevert("the secret already has these settings")
	}
	return s.SetContent(tx, content)
}

var _ = op.NewEntity(Ops, op.Entity{
	Name: secrets.EntityRef, Since: secrets.Since, Prefixes: []string{secrets.PrefixRef},
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		r, ok := reference.Find(v, id)
		if !ok {
			return op.EntityState{}, false
		}
		s, _ := secrets.Find(v, r.SecretID)
		return op.EntityState{Type: secrets.EntityRef, ScopeID: s.ScopeID, OrgID: s.OrgID, Ended: r.RevokedAt != 0, State: secrets.RefState(r), Content: r.RevokedAt != 0}, true
	},
	Rights: func(v state.View, id urn.ID) (see, revert []op.Right) {
		r, ok := reference.Find(v, id)
		if !ok {
			return nil, nil
		}
		s, _ := secrets.Find(v, r.SecretID)
		rights := append(managers(s), op.Right{Target: op.Principal(r.GrantedBy), Level: op.Own}, op.Right{Target: op.Principal(r.HolderID), Level: op.Own})
		return rights, rights
	},
	Revert: func(tx *op.Tx, id urn.ID, past state.View) error {
		r, ok := reference.Find(tx, id)
		if !ok {
			return op.NotFound()
		}
		if _, existed := reference.Find(past, id); existed || !r.Revoke(tx) {
			return op.NothingToRevert("a rollback never restores a revoked reference")
		}
		return nil
	},
})

var classifications = []urn.ID{secrets.Standard, "sensitive", "critical"}

var _ = op.NewEntity(Ops, op.Entity{
	Name: secrets.EntityPolicy, Since: secrets.Since,
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		p := secrets.ClassPolicyOf(v, string(id))
		return op.EntityState{Type: secrets.EntityPolicy, State: p, Content: p}, slices.Contains(classifications, id)
	},
	Rights: func(state.View, urn.ID) (see, revert []op.Right) {
		administer := []op.Right{{Permission: op.Administer}}
		return administer, administer
	},
	Revert: func(tx *op.Tx, id urn.ID, past state.View) error {
		if !secrets.PutClassPolicy(tx, string(id), secrets.ClassPolicyOf(past, string(id)).Policy) {
			return op.NothingToRevert("the policy is as it was")
		}
		return nil
	},
})
