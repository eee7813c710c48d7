package setting

import (
	"bytes"
	"encoding/hex"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

var _ = op.NewEntity(Ops, op.Entity{
	Name: Entity, Since: feature.ScopeSettings, Prefixes: []string{prefix}, Load: load, Redact: redact, Rights: rights,
	Revert: revert,
})

// audited returns the state for the digests of audit entries, with a commitment in place of the value.
func (s *Setting) audited() *Setting {
	sum := canon.Commit(s.Salt, s.Value)
	shown := *s
	shown.Value = canon.AppendString(nil, hex.EncodeToString(sum[:]))
	return &shown
}

func load(v state.View, id urn.ID) (op.EntityState, bool) {
	s, ok := byID.Find(v, string(id))
	if !ok {
		return op.EntityState{}, false
	}
	return op.EntityState{
		Type: Entity, ScopeID: s.ScopeID, Version: s.Version, Ended: s.Status == Deleted, State: *s, Audited: s.audited(), Content: string(s.Value),
	}, true
}

// redact removes the value for callers that see the history without being members, such as auditors.
func redact(v *op.View, _ urn.ID, shown any) any {
	s, _ := shown.(Setting)
	if !isMember(v, s.ScopeID) {
		s.Value = nil
	}
	return s
}

func rights(v state.View, id urn.ID) (see, revert []op.Right) {
	s, ok := byID.Find(v, string(id))
	if !ok {
		return nil, nil
	}
	scope := op.Scope(s.ScopeID)
	return []op.Right{{Target: scope, Level: op.Read, Member: true}}, []op.Right{{Target: scope, Level: op.Admin}}
}

var (
	errUnchanged = op.NothingToRevert(fault.Reason("setting-unchanged", "the setting already has this value"))
	scopeNotOpen = fault.Reason("setting-scope-not-active", "the scope or its organization is not active; restore it first")
	scopeIsFull  = fault.Reason("setting-limit-reached", "the scope already has the most settings; delete one first")
)

// revert writes a version with the earlier value, or deletes a setting that had none.
func revert(tx *op.Tx, id urn.ID, past state.View) error {
	s, ok := byID.Find(tx, string(id))
	if !ok {
		return op.NotFound()
	}
	value := state.OrZero(findActive(past, s.ScopeID, s.Key)).Value
	switch {
	case bytes.Equal(value, s.Value):
		return errUnchanged
	case tenancy.CheckOpenWithOrg(tx, s.ScopeID) != nil:
		return fault.New(fault.PreconditionFailed, "%s", scopeNotOpen)
	case !s.write(tx, value):
		return fault.New(fault.PreconditionFailed, "%s", scopeIsFull)
	}
	return nil
}

var _ = op.Declare(Ops, op.Freezing{Entity: Entity, Code: fault.PreconditionFailed})
