package invitation

import (
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// An organization mails at most maxMailed invitations in mailPeriod, which begins with the first of them.
const (
	maxMailed  = 500
	mailPeriod = state.Day
)

// mailCount counts the invitations that an organization has mailed in the current period.
type mailCount struct {
	OrgID urn.ID     `cbor:"1,keyasint"`
	Count uint64     `cbor:"2,keyasint"`
	Until state.Time `cbor:"3,keyasint"`
}

var mailCounts = state.TableOn(key.InvitationMailCount, func(c *mailCount) []any { return []any{c.OrgID} })

// send adds the e-mail with the sealed token to the outbox.
func (r *Row) send(tx *op.Tx, org *tenancy.Header, token op.Sealed) error {
	if !org.MaySend && tx.Caller.Host == "" && !tx.Caller.Holds(op.ActAsHost) {
		return &op.AccessDenied{
			Fault: fault.New(fault.PermissionDenied, "the organization is not allowed to send e-mail; omit send and deliver the token yourself, "+
				"or ask a cluster administrator to set may_send with org.update"),
			Action: actionCreate, Target: op.Scope(org.ID), Decision: op.Decision{Visible: true},
		}
	}
	c, ok := mailCounts.Find(tx, org.ID)
	if !ok || tx.Time() >= c.Until {
		c = &mailCount{OrgID: org.ID, Until: tx.Time() + mailPeriod}
	}
	if c.Count >= maxMailed {
		return fault.New(fault.RateLimited, "the organization has mailed %d invitations within a day; retry later, or omit send and deliver the token yourself", maxMailed).
			With("limit", int64(maxMailed)).With("retry_after", int64((c.Until-tx.Time())/state.Second+1))
	}
	c.Count++
	mailCounts.Put(tx.Tx, c)
	mail.Invite(tx, r.ID, org.ID, r.Identifier, token, r.ExpiresAt)
	return nil
}

// Mail contains the texts of the e-mail for an invitation. Users have chosen the names.
type Mail struct {
	OrgName, SenderName string
	Role                tenancy.Role
	ExpiresAt           state.Time
}

// MailOf returns the texts for a message of the kind mail.Invitation. It returns false if the message must not be sent:
// the invitation has ended, its organization is suspended, its address is suppressed, or the user with that address has blocked the sender.
func MailOf(v *op.View, message *outbox.Row) (Mail, bool) {
	_, id := mail.KindOf(message)
	r, o, ok := find(v, urn.ID(id))
	if !ok || o.Suspended || r.ended(v, o, v.Time).status != "" || !message.Retried && mail.IsSuppressed(v, r.Identifier) {
		return Mail{}, false
	}
	if invitee, known := identifier.Holder(v, r.Identifier); known && consent.Blocks(v, invitee, r.InvitedBy) {
		return Mail{}, false
	}
	m := Mail{OrgName: o.Name, Role: r.Role, ExpiresAt: r.ExpiresAt}
	if sender, ok := identity.Find(v, r.InvitedBy); ok && sender.Kind == identity.KindUser {
		m.SenderName = sender.DisplayName
	}
	return m, true
}
