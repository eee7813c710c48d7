package session

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// content is the part of a session that a rollback compares. Tokens are not included, since
// they are never restored.
type content struct {
	Revoked bool `json:"revoked"`
}

func (s *Session) content() content { return content{s.RevokedAt != 0} }

// The history of sessions, for their principal and cluster administrators.
var _ = op.NewEntity(Ops, op.Entity{
	Name: Entity, Prefixes: []string{urn.PrefixSession},
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		s, ok := find(v, id)
		if !ok {
			return op.EntityState{}, false
		}
		return op.EntityState{Type: Entity, Ended: s.RevokedAt != 0, State: s, Content: s.content()}, true
	},
	Rights: func(v state.View, id urn.ID) (see, revert []op.Right) {
		s, ok := find(v, id)
		if !ok {
			return nil, nil
		}
		both := []op.Right{{Target: op.Principal(s.PrincipalID), Level: op.Own}, {Permission: op.Administer}}
		return both, both
	},
	Revert: revert,
})

var onlyTokensChanged = fault.Reason("the session is as it was, but for its tokens, which do not come back", "only the tokens of the session changed, and they cannot be restored")

// revert ends a session that did not exist at the earlier revision. Ended sessions are not
// restored.
func revert(tx *op.Tx, id urn.ID, past state.View) error {
	now, ok := find(tx, id)
	if !ok {
		return op.NotFound()
	}
	was, there := find(past, id)
	switch {
	case there && was.content() == now.content():
		return op.NothingToRevert(onlyTokensChanged)
	case there:
		return fault.New(fault.PreconditionFailed, "%s", cannotRestore)
	case now.RevokedAt != 0:
		return op.NothingToRevert("the session has ended already")
	}
	now.close(tx, ByUser)
	return nil
}
