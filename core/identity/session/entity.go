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
var _ = op.NewRowEntity(Ops, op.RowEntity[Session]{
	Name: Entity, Prefixes: []string{urn.PrefixSession}, Find: find,
	State: func(_ state.View, s *Session) op.EntityState {
		return op.EntityState{Ended: s.RevokedAt != 0, State: s, Content: s.content()}
	},
	RowRights: func(_ state.View, s *Session) (see, revert []op.Right) {
		both := []op.Right{{Target: op.Principal(s.PrincipalID), Level: op.Own}, {Permission: op.Administer}}
		return both, both
	},
	Revert: revert,
})

var onlyTokensChanged = fault.Reason("the session is as it was, but for its tokens, which do not come back", "only the tokens of the session changed, and they cannot be restored")

// revert ends a session that did not exist at the earlier revision. Ended sessions are not
// restored.
func revert(tx *op.Tx, now, was *Session) error {
	switch {
	case was != nil && was.content() == now.content():
		return op.NothingToRevert(onlyTokensChanged)
	case was != nil:
		return fault.New(fault.PreconditionFailed, "%s", cannotRestore)
	case now.RevokedAt != 0:
		return op.NothingToRevert("the session has ended already")
	}
	now.close(tx, ByUser)
	return nil
}
