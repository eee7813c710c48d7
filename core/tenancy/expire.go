package tenancy

import (
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Memberships are the operations on memberships.
var Memberships = &op.Set{Noun: "membership", Group: "Identity", Short: "Change, suspend and end memberships", InOrgs: true, Doc: "Memberships " +
	"define which principals belong to a scope, with which role and until when. On the command line, ORGANIZATION/MEMBER, such as acme/Bob, " +
	"can replace the ID of a membership."}

var _ = op.NewDeadline(Memberships, deadline.ForCommand(Expire, func(ids []urn.ID) ExpireInput { return ExpireInput{ids} }, expiries))

// expiries yields the times at which memberships expire, earliest first.
func expiries(v state.View, yield func(state.Time, string) bool) {
	for r := range byExpiry.Under(v) {
		if !yield(r.ExpiresAt, string(r.ID)) {
			break
		}
	}
}

// ExpireInput is the input of Expire.
type ExpireInput struct {
	IDs []urn.ID `json:"ids" op:"required,max=100,id=mem" doc:"IDs of the memberships, at most 100"`
}

// Expire marks memberships as expired and records it in the audit trail. It skips those that
// have not expired at the time of the command, or have already ended.
var Expire = op.NewCommand(Memberships, op.Spec[ExpireInput, op.Nothing]{
	Name:    "expire",
	Summary: "Mark memberships as expired.",
	Access:  op.Internal("revoke"),
	Example: ExpireInput{IDs: []urn.ID{exampleMember.ID}},
	Undo:    op.Final(fault.Reason("its time is over; add the member again", "the membership has expired; add the member again")),
}, func(tx *op.Tx, in ExpireInput) (op.Nothing, error) {
	for _, id := range in.IDs {
		m, ok := FindMembership(tx, id)
		if !ok || m.Status == StatusRevoked || !m.expired(tx.Time()) {
			continue
		}
		m.expire(tx)
	}
	return op.Nothing{}, nil
})

// expire stores the end of an expired membership. In an organization, an earlier event may have
// ended it; then that is stored.
func (m *Membership) expire(tx *op.Tx) {
	before, e := *m, ending{reason: EndExpired}
	if scope, _ := Find(tx, m.ScopeID); scope.Kind == KindOrg {
		e = m.endIn(tx, scope, tx.Time())
	}
	m.Status, m.EndReason, m.RemovedBy = StatusRevoked, e.reason, e.by
	m.save(tx, "revoke", &before, fault.Member{Name: "reason", Value: e.reason})
}
