package invitation

import (
	"sort"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// end describes when, how and by whom an invitation was ended. It is empty while the invitation
// is pending.
type end struct {
	status string
	at     state.Time
	// actor is the agent that acted for by, if any.
	by, actor urn.ID
}

// revokedByCaller returns the end of an invitation that the command revokes.
func revokedByCaller(tx *op.Tx) end {
	return end{status: StatusRevoked, at: tx.Time(), by: tx.Caller.ID, actor: tx.Delegate()}
}

// ended returns the effective end of the invitation at a time. Besides the stored end, it
// considers the expiry, the end of the organization, and the end or a lower role of the
// sender's membership. The earliest of them applies.
func (r *Row) ended(v state.View, org *tenancy.Header, at state.Time) end {
	if r.Status != StatusPending {
		return end{status: r.Status, at: r.TerminalAt, by: r.TerminalBy, actor: r.TerminalByActor}
	}
	state.Charge(v, 2*state.RecordWork)
	var first end
	also := func(e end) {
		if first.status == "" || e.at < first.at {
			first = e
		}
	}
	if at >= r.ExpiresAt {
		also(end{status: StatusExpired, at: r.ExpiresAt})
	}
	if org.Archived {
		also(end{status: StatusRevoked, at: org.EndedAt, by: org.EndedBy})
	}
	if e, lost := r.senderLost(v, org, at); lost {
		also(e)
	}
	return first
}

// EachOpen calls fn with the invitations to an organization that are pending at a time, until
// fn returns false.
func EachOpen(v state.View, org urn.ID, at state.Time, fn func(r *Row) bool) {
	for r := range byPending.Under(v, org) {
		if r.StatusAt(v, at) == StatusPending && !fn(r) {
			break
		}
	}
}

// StatusAt returns the effective status of the invitation at a time.
func (r *Row) StatusAt(v state.View, at state.Time) string {
	org, ok := tenancy.Find(v, r.OrgID)
	if !ok {
		return StatusRevoked
	}
	if e := r.ended(v, org, at); e.status != "" {
		return e.status
	}
	return StatusPending
}

// senderLost returns the change of the sender's membership after which they could not have sent
// the invitation.
func (r *Row) senderLost(v state.View, org *tenancy.Header, at state.Time) (e end, lost bool) {
	if r.Member == "" {
		return end{}, false
	}
	sent, ok := tenancy.FindMembership(v, r.Member)
	if !ok {
		return end{}, false
	}
	stay := rowsAfter(v, sent, r.Role)
	last := stay.last
	if i := sort.Search(len(stay.unable), func(i int) bool { return stay.unable[i].ID > sent.ID }); i < len(stay.unable) {
		last, lost = stay.unable[i], true
	}
	if lost {
		return end{status: StatusRevoked, at: last.CreatedAt}, true
	}
	m := last.EffectiveIn(v, org, at)
	e = end{status: StatusRevoked, at: m.UpdatedAt, by: m.RemovedBy, actor: m.RemovedByActor}
	if m.EndReason == tenancy.EndExpired {
		e.at = m.ExpiresAt // the row was stored later, when the expiry was marked
	}
	return e, m.Status == tenancy.StatusRevoked
}

// canInvite reports whether a member with one role can invite to another.
func canInvite(own, invited tenancy.Role) bool {
	return own.OnScope() >= op.Admin && invited.Rank() <= own.Rank()
}

// checkPending returns an error if the invitation has ended.
func (e end) checkPending() *fault.Fault {
	switch e.status {
	case "":
		return nil
	case StatusExpired:
		return fault.New(fault.InvitationExpired, "the invitation has expired")
	}
	return fault.New(fault.InvitationNotPending, "the invitation was %s", e.status).With("status", e.status)
}

// checkSender returns an error if the sender could not send the invitation now. Invitations from
// hosts that acted as themselves are exempt.
func (r *Row) checkSender(v *op.View, org *tenancy.Header) *fault.Fault {
	if r.Member == "" {
		return nil
	}
	d := v.Authorizer.Decide(v.Now, op.Request{
		Principal: r.InvitedBy, Action: actionCreate, Target: op.Scope(r.OrgID), Need: op.Admin, Time: v.Time, Environment: v.Trace.EnvironmentID,
	})
	m, ok := senderMembership(v.Now, org, r.InvitedBy, r.Role, v.Time)
	if d.Allowed && ok && m.Status == tenancy.StatusActive && canInvite(m.Role, r.Role) {
		return nil
	}
	return fault.New(fault.PermissionDenied, "the sender of this invitation can no longer invite; ask for a new one")
}
