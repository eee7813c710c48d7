package tenancy

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// byEnvironment lists the memberships of a principal in environments, so that a search for them skips all other scopes.
var byEnvironment = state.IndexOn(key.Declare(key.Space{ID: 0xE205, Layer: "environments", Name: "environment_member"}), func(m *Membership) []any {
	return state.If(m.InEnvironment && m.Status != StatusRevoked, string(m.PrincipalID), m.ScopeID, m.ID)
})

// IsEnvironment reports whether a scope belongs to an environment.
func IsEnvironment(v state.View, scope urn.ID) bool {
	h, ok := Find(v, scope)
	return ok && h.Kind == KindEnvironment
}

// InEnvironments returns the memberships of the subject in environments, without revoked ones.
func (s *Subject) InEnvironments(v state.View) (held []Holding) {
	for m := range state.ChargeLeftovers(v, byEnvironment.After(v, "", string(s.ID))) {
		held = append(held, Holding{Membership: m, SubjectID: s.ID})
	}
	for i, g := range s.Groups {
		if len(s.index.scopes[i]) == 0 {
			continue
		}
		state.Charge(v, state.RecordWork)
		for m := range byEnvironment.After(v, "", string(g.ID)) {
			state.Charge(v, state.RecordWork)
			if m.Extends {
				held = append(held, s.heldBy(m, g))
			}
		}
	}
	return held
}

// CreateEnvironmentScope stores the scope of a new environment, with the caller as its owner. ID, ParentID and the attributes must be set.
func CreateEnvironmentScope(tx *op.Tx, h Header) *fault.Fault {
	h.Kind, h.OwnerID, h.CreatedAt, h.Version = KindEnvironment, tx.Caller.ID, tx.Time(), 1
	if h.ParentID != "" {
		h.Depth = 1
	}
	if f := h.create(tx); f != nil {
		return f
	}
	grant(tx, h.ID, tx.Caller.ID, Owner, 0)
	return nil
}

// SetEnvironmentScope gives the scope of an environment the attributes and flags of to. The audit entry is about the environment.
func SetEnvironmentScope(tx *op.Tx, to Header) {
	h, ok := Find(tx, to.ID)
	if !ok || h.Name == to.Name && h.Description == to.Description && bytes.Equal(h.Metadata, to.Metadata) && h.Frozen == to.Frozen && h.Archived == to.Archived {
		return
	}
	h.Name, h.Description, h.Metadata, h.Frozen, h.Archived = to.Name, to.Description, to.Metadata, to.Frozen, to.Archived
	h.put(tx)
}

// FindEnvironment returns the scope of an environment on which the caller has a level by a role. Any other scope is not found.
func FindEnvironment(v *op.View, action string, need op.Level, scope urn.ID) (*Header, error) {
	h, ok := Find(v.Now, scope)
	byRole := func(way op.Reason) bool { return way.Via != op.ViaPermission }
	d := v.Decide(action, need, op.Scope(scope))
	switch {
	case !ok || h.Kind != KindEnvironment || !slices.ContainsFunc(d.Reasons, byRole):
		return nil, system.MissingTarget(v, action, op.Scope(scope))
	case d.Allowed:
		return h, nil
	}
	return h, v.RequireLevel(action, need, op.Scope(scope))
}

// environmentError returns the error for something that the scope of an environment does not allow; nil for other scopes.
func (h *Header) environmentError(detail string) *fault.Fault {
	if h.Kind != KindEnvironment {
		return nil
	}
	return fault.New(fault.PreconditionFailed, "the scope belongs to an environment; %s", detail).
		With("environment_id", string(h.ID.WithPrefix(urn.PrefixEnvironment)))
}

var errFollowsEnvironment = op.NothingToRevert(fault.Reason("scope-follows-environment", "the scope follows its environment; roll back the change of the environment"))
