// Package mail is the queue of outgoing e-mail. A message is stored in the transaction that
// causes it, and deleted after a worker on the leader has sent it. Addresses and tokens are
// encrypted.
package mail

import (
	"strings"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Ops are the operations on mail.
var Ops = &op.Set{Noun: "mail", Group: "Delivery", Short: "Inspect pending e-mails and suppressed addresses", Doc: "The e-mails that wait to be " +
	"sent or have failed, and the addresses that a mail server refused."}

// The kinds of messages.
const (
	// Verify contains a link that verifies the address.
	Verify = "verify"
	// AccountExists is sent if an address that already has an account is registered again.
	AccountExists = "known"
	// Reset contains a link to choose a new password.
	Reset = "reset"
	// ConfirmEmail contains a link that confirms a new address. It is sent as EmailTaken, without the link, if another user has the address.
	ConfirmEmail = "confirm_email"
	EmailTaken   = "email_taken"
	// EmailChange informs the current address of a user that a new one was requested.
	EmailChange = "email_change"
	// AccountChanged informs a user that an administrator or a host has set the address or the password.
	AccountChanged = "account_changed"
	// WebhookDisabled informs the owner of a webhook that it receives no more events.
	WebhookDisabled = "webhook_disabled"
	// Erasure informs a user that the account will be erased.
	Erasure = "erasure"
	// Invitation contains a link that accepts an invitation to an organization.
	Invitation = "invitation"
	// Notification contains one notification, and Digest the notifications of a day. The kinds before Invitation are security mail.
	Notification = "notification"
	Digest       = "digest"
)

// Message is a message that was not sent yet.
type Message struct {
	ID   urn.ID `cbor:"1,keyasint"`
	Kind string `cbor:"2,keyasint"`
	// To is the address. Token is the token in the link, if there is one.
	To    op.Sealed `cbor:"3,keyasint"`
	Token op.Sealed `cbor:"4,keyasint,omitempty"`
	// Until is the time at which the message expires.
	Until state.Time `cbor:"5,keyasint"`
	// RecipientID is the user with the address, if there is one.
	RecipientID urn.ID `cbor:"-"`
}

// Row returns the message as a row of the outbox.
func (m *Message) Row() outbox.Row {
	return outbox.Row{
		ID: m.ID, Kind: outbox.Mail, Destination: outbox.Mail, Reference: m.Kind, ExpiresAt: m.Until, Body: []op.Sealed{m.Token, m.To},
	}
}

// Content is a decrypted message.
type Content struct {
	Kind, Token string
	// About is the record that a notice concerns.
	About string
	// To contains identifiers of the recipient. The first one that is an e-mail address gets the message.
	To []string
}

// ContentOf returns the content of a row, given its decrypted body.
func ContentOf(r *outbox.Row, body []string) Content {
	kind, about := KindOf(r)
	return Content{Kind: kind, About: about, Token: body[0], To: body[1:]}
}

// KindOf returns the kind of a message, and the rest of its reference.
func KindOf(r *outbox.Row) (kind, about string) {
	if strings.HasPrefix(r.Reference, urn.PrefixNotification+"_") {
		return Notification, r.Reference
	}
	kind, about, _ = strings.Cut(r.Reference, " ")
	return kind, about
}

// Enqueue adds a message to the queue.
func Enqueue(tx *op.Tx, m Message) {
	if feature.Outbox.Enabled(tx) {
		r := m.Row()
		if feature.MailManagement.Enabled(tx) {
			r.RecipientID = m.RecipientID
		}
		outbox.Add(tx, r)
		return
	}
	m.ID = tx.NewID(urn.PrefixNotification)
	messages.Insert(tx.Tx, &m)
}

const (
	noticeLifetime = 3 * state.Day
	maxIdentifiers = 16
)

// Notify adds a notice about a record for a principal, if the principal has a verified identifier. It requires the
// feature level of the outbox.
func Notify(tx *op.Tx, principal urn.ID, kind string, about urn.ID) {
	var to []op.Sealed
	identifier.Each(tx, principal, func(id op.Identifier) bool {
		if identifier.IsVerified(tx, id) {
			to = append(to, id.Sealed)
		}
		return len(to) < maxIdentifiers
	})
	if len(to) > 0 {
		outbox.Add(tx, outbox.Row{
			Kind: outbox.Mail, Destination: outbox.Mail, OwnerID: principal, Reference: kind + " " + string(about),
			ExpiresAt: tx.Time() + noticeLifetime, Body: append([]op.Sealed{""}, to...),
		})
	}
}

// Invite adds the message for an invitation to an organization. It waits in the queue of notifications, so that it never
// delays security mail.
func Invite(tx *op.Tx, id, org urn.ID, to op.Identifier, token op.Sealed, until state.Time) {
	tenant := outbox.TenantOf(tx, org)
	state.ChargeIfVisible(tx, func() (visible bool) { // the work must not show whether the address is registered
		recipient, _ := identifier.Holder(tx, to)
		outbox.Add(tx, outbox.Row{
			Kind: outbox.Mail, Destination: outbox.Mail, OrgID: org, RecipientID: recipient, Reference: Invitation + " " + string(id),
			ExpiresAt: min(until, tx.Time()+noticeLifetime), Body: []op.Sealed{token, to.Sealed}, Bulk: true, Tenant: tenant,
		})
		return false
	})
}
