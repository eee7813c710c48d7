package mail

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Mail is a message that waits or has failed, without its address and text.
type Mail struct {
	ID          urn.ID          `json:"id" doc:"the ID, which is also the first part of the Message-ID"`
	Kind        string          `json:"kind" doc:"notification, digest, invitation, verify, known, reset, confirm_email, email_change, account_changed, webhook_disabled or erasure"`
	RecipientID urn.ID          `json:"recipient_id,omitempty" doc:"the recipient; absent if the address has no user yet"`
	Reference   string          `json:"reference" doc:"the notification, the period of the digest, or the kind of any other message"`
	Status      string          `json:"status" doc:"waiting, or dead if it is not retried automatically"`
	Reason      string          `json:"reason,omitempty" doc:"why it is dead: refused, expired, access-revoked or restored"`
	Attempt     int             `json:"attempt" doc:"the number of attempts since it was added or retried by hand"`
	CreatedAt   state.Time      `json:"created_at" doc:"when it was added"`
	DueAt       state.Time      `json:"due_at,omitempty" doc:"the time of the next attempt; absent if it is dead"`
	ExpiresAt   state.Time      `json:"expires_at,omitempty" doc:"the time from which it is not sent any more"`
	Error       *outbox.Failure `json:"error,omitempty" doc:"the last failure"`
}

// Columns implements op.Tabular.
func (Mail) Columns() []string {
	return []string{"id", "kind", "recipient_id", "status", "reason", "attempt", "due_at"}
}

// show returns a row as a message, and reports whether it is one that the caller can see.
func show(v *op.View, r *outbox.Row) (Mail, bool) {
	kind, _ := KindOf(r)
	return Mail{
		ID: r.ID, Kind: kind, RecipientID: cmp.Or(r.OwnerID, r.RecipientID), Reference: r.Reference, Status: r.Status, Reason: r.Reason,
		Attempt: r.Attempt, CreatedAt: r.CreatedAt, DueAt: r.DueAt, ExpiresAt: r.ExpiresAt, Error: r.Error,
	}, r.Kind == outbox.Mail && r.InOrg(v)
}

var example = Mail{
	ID: "out_01890a5d0c1e7000a000000000000062", Kind: Reset, RecipientID: sample.User, Reference: Reset,
	Status: outbox.Waiting, Attempt: 1, CreatedAt: sample.Time, DueAt: 1767225605000000, ExpiresAt: 1767312000000000,
	Error: &outbox.Failure{
		Code: outbox.Failed, Detail: "mail: the server replied to RCPT with 452 4.2.2", At: sample.Time, SMTPCode: 452, EnhancedStatus: "4.2.2",
	},
}

// ListInput selects messages.
type ListInput struct {
	Status      string `json:"status,omitempty" op:"query,enum=waiting|dead" doc:"only messages with this status"`
	Kind        string `json:"kind,omitempty" op:"query,enum=notification|digest|verify|known|reset|webhook_disabled|invitation|erasure|confirm_email|email_change|account_changed" doc:"only messages of this kind"`
	RecipientID urn.ID `json:"recipient_id,omitempty" op:"query,id=principal" doc:"only messages to this user"`
	op.Paging
}

// List returns the messages that were not sent.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Mail]]{
	Name:    "list",
	Summary: "List the e-mails that wait to be sent or have failed, oldest first.",
	Doc:     "Dead messages are listed for 30 days. Sent ones are in the audit trail. Addresses and texts are never shown.",
	Route:   "GET /v1/admin/mail",
	Access:  op.Holding("list", op.ReadUsers, op.Administer),
	Example: ListInput{Status: outbox.Waiting},
	Result:  op.NewPage([]Mail{example}, ""),
	Cursor:  []string{urn.PrefixOutbox},
}, func(v *op.View, in ListInput) (op.Page[Mail], error) {
	rows := outbox.Scan(v.Now, outbox.Mail, outbox.Mail, in.Status, urn.ID(in.Cursor))
	return op.PageOf(rows, in.Paging, func(r *outbox.Row) (Mail, bool) {
		m, ok := show(v, r)
		return m, ok && cmp.Or(in.Kind, m.Kind) == m.Kind && cmp.Or(in.RecipientID, m.RecipientID) == m.RecipientID
	}), nil
})

// IDInput names a message.
type IDInput struct {
	ID urn.ID `json:"id" op:"required,path,id=out" doc:"the message"`
}

// Get returns a message that was not sent.
var Get = op.NewQuery(Ops, op.Spec[IDInput, Mail]{
	Name:    "get",
	Summary: "Show an e-mail that waits or has failed, with the last reply of the mail server.",
	Route:   "GET /v1/admin/mail/{id}",
	Access:  op.Holding("read", op.ReadUsers, op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: IDInput{ID: example.ID},
	Result:  example,
}, find)

func find(v *op.View, in IDInput) (Mail, error) {
	if r, ok := outbox.Load(v.Now, in.ID); ok {
		if m, visible := show(v, r); visible {
			return m, nil
		}
	}
	return Mail{}, op.NotFound()
}

// Retry makes a dead message wait again.
var Retry = op.NewCommand(Ops, op.Spec[IDInput, Mail]{
	Name:    "retry",
	Since:   feature.MailManagement,
	Summary: "Send a dead e-mail again, with the same Message-ID.",
	Doc:     "The message is also tried if its address is suppressed. An expired message cannot be retried.",
	Route:   "POST /v1/admin/mail/{id}/retry",
	Access:  op.Holding("update", op.WriteUsers, op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.PreconditionFailed},
	Example: IDInput{ID: example.ID},
	Result:  example,
	Undo:    outbox.SentUndo,
}, func(tx *op.Tx, in IDInput) (Mail, error) {
	if _, err := find(tx.View(), in); err != nil {
		return Mail{}, err
	}
	if _, err := outbox.Requeue(tx, in.ID); err != nil {
		return Mail{}, err
	}
	return find(tx.View(), in)
})
