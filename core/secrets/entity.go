package secrets

import (
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// history is a secret in its history and in the digests of audit entries.
type history struct {
	Metadata
	Policy Policy `json:"policy,omitzero"`
}

func (s *Row) state() history { return history{s.metadata(), s.Policy} }

// managers returns the rights of the managers of the secret.
func (s *Row) managers() []op.Right {
	rights := []op.Right{{Target: op.Principal(s.OwnerID), Level: op.Own}}
	if s.ScopeID != "" {
		rights = append(rights, op.Right{Target: op.Scope(s.ScopeID), Level: op.Admin})
	}
	return rights
}

var _ = op.NewEntity(Ops, op.Entity{
	Name: Entity, Since: Since, Prefixes: []string{Prefix},
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		s, ok := Find(v, id)
		if !ok {
			return op.EntityState{}, false
		}
		return op.EntityState{Type: Entity, ScopeID: s.ScopeID, OrgID: s.OrgID, Ended: s.Archived, State: s.state(), Content: s.Content}, true
	},
	Rights: func(v state.View, id urn.ID) (see, revert []op.Right) {
		if s, ok := Find(v, id); ok {
			return s.managers(), s.managers()
		}
		return nil, nil
	},
	Revert: revertSecret,
})

// revertSecret restores the metadata and the policy. The owner, the versions and the references stay as they are.
func revertSecret(tx *op.Tx, id urn.ID, past state.View) error {
	s, err := FindManaged(tx.View(), "rollback", id)
	if err != nil {
		return err
	}
	before := s.Content
	s.Archived = true
	if was, existed := Find(past, id); existed {
		s.Content = was.Content
	}
	if reflect.DeepEqual(s.Content, before) {
		return op.NothingToRevert("the secret already has these settings")
	}
	if f := s.checkNameFree(tx); f != nil {
		return fault.New(fault.PreconditionFailed, "the owner has another active secret with this name; archive that one first")
	}
	if s.Archived && !before.Archived {
		s.LastArchived = newCutoff(tx)
	}
	s.put(tx)
	return nil
}

var _ = op.NewEntity(Ops, op.Entity{
	Name: EntityRef, Since: Since, Prefixes: []string{PrefixRef},
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		r, ok := FindRef(v, id)
		if !ok {
			return op.EntityState{}, false
		}
		s := r.secret(v)
		return op.EntityState{Type: EntityRef, ScopeID: s.ScopeID, OrgID: s.OrgID, Ended: r.RevokedAt != 0, State: r.state(), Content: r.RevokedAt != 0}, true
	},
	Rights: func(v state.View, id urn.ID) (see, revert []op.Right) {
		r, ok := FindRef(v, id)
		if !ok {
			return nil, nil
		}
		rights := append(r.secret(v).managers(), op.Right{Target: op.Principal(r.GrantedBy), Level: op.Own}, op.Right{Target: op.Principal(r.HolderID), Level: op.Own})
		return rights, rights
	},
	Revert: func(tx *op.Tx, id urn.ID, past state.View) error {
		r, ok := FindRef(tx, id)
		if !ok {
			return op.NotFound()
		}
		if _, existed := FindRef(past, id); existed || !r.revoke(tx) {
			return op.NothingToRevert("a rollback never restores a revoked reference")
		}
		return nil
	},
})

var classifications = []urn.ID{Standard, "sensitive", "critical"}

var _ = op.NewEntity(Ops, op.Entity{
	Name: EntityPolicy, Since: Since,
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		p := showClassPolicy(v, string(id))
		return op.EntityState{Type: EntityPolicy, State: p, Content: p}, slices.Contains(classifications, id)
	},
	Rights: func(state.View, urn.ID) (see, revert []op.Right) {
		administer := []op.Right{{Permission: op.Administer}}
		return administer, administer
	},
	Revert: func(tx *op.Tx, id urn.ID, past state.View) error {
		if !putClassPolicy(tx, string(id), policyOf(past, string(id))) {
			return op.NothingToRevert("the policy is as it was")
		}
		return nil
	},
})
