package invitation

import (
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

var _ = op.NewDeadline(Ops, deadline.ForCommand(Expire, func(ids []urn.ID) ExpireInput { return ExpireInput{ids} }, expiries))

// expiries yields the times at which invitations expire, earliest first.
func expiries(v state.View, yield func(state.Time, string) bool) {
	for r := range byExpiry.Under(v) {
		if !yield(r.ExpiresAt, string(r.ID)) {
			break
		}
	}
}

// ExpireInput is the input of Expire.
type ExpireInput struct {
	IDs []urn.ID `json:"ids" op:"required,max=100,id=inv" doc:"IDs of the invitations, at most 100"`
}

// Expire marks invitations as expired and records it in the audit trail. It skips those that
// have not ended at the time of the command.
var Expire = op.NewCommand(Ops, op.Spec[ExpireInput, op.Nothing]{
	Name:    "expire",
	Summary: "Mark invitations as expired.",
	Access:  op.Internal(actionExpire),
	Example: ExpireInput{IDs: []urn.ID{exampleID}},
	Undo:    op.Final(fault.Reason("its time is over; send a new invitation", "the invitation has expired; send a new one")),
}, func(tx *op.Tx, in ExpireInput) (op.Nothing, error) {
	for _, id := range in.IDs {
		if r, org, ok := find(tx, id); ok {
			r.storeEnd(tx, org)
		}
	}
	return op.Nothing{}, nil
})

// storeEnd stores why an invitation ended if only readers derive it so far. It reports whether
// the invitation has ended.
func (r *Row) storeEnd(tx *op.Tx, org *tenancy.Header) bool {
	e := r.ended(tx, org, tx.Time())
	if e.status == "" || r.Status != StatusPending {
		return e.status != ""
	}
	action := actionRevoke
	if e.status == StatusExpired {
		action = actionExpire
	}
	r.finish(tx, action, e)
	return true
}
