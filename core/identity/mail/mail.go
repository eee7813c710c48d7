// Package mail is the queue of outgoing e-mail. A message is stored in the transaction that
// causes it, and deleted after a worker on the leader has sent it. Addresses and tokens are
// encrypted.
package mail

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on mail.
var Ops = &op.Set{Noun: "mail", Doc: "Account e-mails, for example to verify an address or to reset a password."}

// The kinds of messages.
const (
	// Verify contains a link that verifies the address.
	Verify = "verify"
	// AccountExists is sent if an address that already has an account is registered again.
	AccountExists = "known"
	// Reset contains a link to choose a new password.
	Reset = "reset"
	// WebhookDisabled informs the owner of a webhook that it receives no more events.
	WebhookDisabled = "webhook_disabled"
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
	// About is the record that a notice concerns.
	About urn.ID `cbor:"-"`
}

var messages = state.NewTable(state.Spec[Message]{
	Space: key.Mail,
	Key:   func(m *Message) key.Key { return state.Key(key.Mail, m.ID) },
})

// Enqueue adds a message to the queue.
func Enqueue(tx *op.Tx, m Message) {
	m.ID = tx.NewID(urn.PrefixNotification)
	messages.Insert(tx.Tx, &m)
}

// noticeLifetime is three days.
const noticeLifetime = state.Time(3 * 24 * 3600 * 1e6)

// Notify adds a message about a record for a principal, if the principal has a verified identifier.
func Notify(tx *op.Tx, principal urn.ID, kind string, about urn.ID) {
	var to op.Sealed
	identifier.Each(tx, principal, func(id op.Identifier) bool {
		if identifier.IsVerified(tx, id) {
			to = id.Sealed
		}
		return to == ""
	})
	if to != "" {
		Enqueue(tx, Message{Kind: kind, To: to, About: about, Until: tx.Time() + noticeLifetime})
	}
}

// Pending returns up to limit messages, oldest first, except those for which skip returns
// true.
func Pending(v state.View, limit int, skip func(m *Message) bool) (found []*Message) {
	messages.Scan(v, state.Range{Prefix: state.Key(key.Mail)}).Each(func(m *Message) bool {
		if !skip(m) {
			found = append(found, m)
		}
		return len(found) < limit
	})
	return found
}

// The outcomes of a message.
const (
	Sent    = "sent"
	Refused = "refused"
	Expired = "expired"
)

// DoneInput contains the outcome of a message.
type DoneInput struct {
	ID      urn.ID `json:"id" op:"required,id=ntf" doc:"the message"`
	Outcome string `json:"outcome" op:"required,enum=sent|refused|expired" doc:"sent: a mail server accepted it; refused: it was rejected permanently; expired: it was not sent in time"`
}

// Done records the outcome of a message and deletes it.
var Done = op.NewCommand(Ops, op.Spec[DoneInput, op.Nothing]{
	Name:    "done",
	Since:   3,
	Summary: "Record the outcome of a message.",
	Access:  op.Internal[DoneInput]("notify"),
	Example: DoneInput{ID: "ntf_01890a5d0c1e7000a000000000000061", Outcome: Sent},
	Undo:    op.Final("what was sent was sent"),
}, func(tx *op.Tx, in DoneInput) (op.Nothing, error) {
	k := state.Key(key.Mail, in.ID)
	m, ok := messages.Get(tx, k)
	if !ok {
		return op.Nothing{}, nil // already recorded
	}
	messages.Delete(tx.Tx, k)
	tx.Record(op.Record{
		Action: "notify", Entity: "mail", TargetID: m.ID,
		Metadata: []fault.Member{{Name: "kind", Value: m.Kind}, {Name: "outcome", Value: in.Outcome}},
	})
	return op.Nothing{}, nil
})
