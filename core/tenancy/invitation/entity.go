package invitation

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// content is the part of an invitation that a rollback compares. It does not include the
// invitee's reply, which cannot be reverted.
type content struct {
	Revoked bool `json:"revoked"`
}

func (r *Row) content() content { return content{r.Status == StatusRevoked} }

// Invitations have a history. The identifier in it stays sealed.
var _ = op.NewEntity(Ops, op.Entity{
	Name: Entity, Prefixes: []string{urn.PrefixInvitation},
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		r, o, ok := find(v, id)
		if !ok {
			return op.EntityState{}, false
		}
		return op.EntityState{
			Type: Entity, ScopeID: r.OrgID, Version: r.Version, Ended: r.Status == StatusRevoked,
			State: r.shown(v, o, 0), Audited: r, Content: r.content(),
		}, true
	},
	Rights: func(v state.View, id urn.ID) (see, revert []op.Right) {
		r, _, ok := find(v, id)
		if !ok {
			return nil, nil
		}
		lead := op.Right{Target: op.Scope(r.OrgID), Level: op.Admin}
		sender := op.Right{Target: op.Principal(r.InvitedBy), Level: op.Own}
		return []op.Right{lead, sender, {Permission: op.Administer}}, []op.Right{lead, sender}
	},
	Revert: revert,
})

var onlyAnswered = fault.Reason("the invitation is as it was, but for its answer, which stays", "only the answer to the invitation changed, and it cannot be rolled back")

// revert revokes an invitation that did not exist at the target time. The end of an invitation
// cannot be reverted.
func revert(tx *op.Tx, id urn.ID, past state.View) error {
	r, o, ok := find(tx, id)
	if !ok {
		return op.NotFound()
	}
	was, _, there := find(past, id)
	switch {
	case there && was.content() == r.content():
		return op.NothingToRevert(onlyAnswered)
	case there:
		return fault.New(fault.PreconditionFailed, "%s", staysRevoked)
	case r.ended(tx, o, tx.Time()).status != "":
		return op.NothingToRevert("the invitation has ended")
	}
	r.Status, r.TerminalAt, r.TerminalBy = StatusRevoked, tx.Time(), tx.Caller.ID
	r.Version++
	rows.Put(tx.Tx, r)
	return nil
}

var _ = op.Declare(Ops, op.Freezing{Entity: Entity, Allows: op.IfEnded})
