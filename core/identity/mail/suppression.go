package mail

import (
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Suppression is an address that a mail server refused permanently.
type Suppression struct {
	ID             urn.ID     `cbor:"2,keyasint" json:"id" doc:"the ID of the first message that was refused"`
	Address        *op.Sealed `cbor:"3,keyasint" json:"address" doc:"the address; null if it can no longer be decrypted"`
	RecipientID    urn.ID     `cbor:"-" json:"recipient_id,omitempty" doc:"the user with the address, if there is one"`
	SMTPCode       int        `cbor:"4,keyasint" json:"smtp_code" doc:"the reply code of the mail server"`
	EnhancedStatus string     `cbor:"5,keyasint,omitempty" json:"enhanced_status,omitempty" doc:"the enhanced status code of the mail server"`
	CreatedAt      state.Time `cbor:"6,keyasint" json:"created_at" doc:"when the address was refused"`
	// Login is the digest of the address as an identifier.
	Login op.Digest `cbor:"1,keyasint" json:"-"`
}

var (
	suppressionsByID = state.IndexOn(key.MailSuppressionID, func(s *Suppression) []any { return []any{s.ID} })
	suppressions     = state.TableOn(key.MailSuppression, func(s *Suppression) []any { return []any{string(s.Login[:])} }, suppressionsByID)
)

// IsSuppressed reports whether a mail server has refused an address permanently.
func IsSuppressed(v state.View, address op.Identifier) bool { return isSuppressed(v, address.Login) }

func isSuppressed(v state.View, login op.Digest) bool {
	_, ok := suppressions.Find(v, string(login[:]))
	return ok
}

func findSuppression(v state.View, id urn.ID) (*Suppression, bool) {
	return state.First(suppressionsByID.Under(v, id))
}

const (
	unownedDeadline = "mail_suppression"
	// keepUnowned is how long an address without a user stays suppressed: 30 days. Registrations need no credential, so
	// the table would otherwise grow without limit.
	keepUnowned = 30 * state.Day
)

// suppress stores the address of a refused message. A retried message can have gone to another address than before.
func suppress(tx *op.Tx, id urn.ID, reply outbox.Reply) {
	address := reply.Unknown
	if isSuppressed(tx, address.Login) {
		return
	}
	if _, taken := findSuppression(tx, id); taken {
		id = tx.NewID(urn.PrefixOutbox)
	}
	suppressions.Insert(tx.Tx, &Suppression{
		ID: id, Login: address.Login, Address: &address.Sealed, SMTPCode: reply.Code, EnhancedStatus: reply.Status, CreatedAt: tx.Time(),
	})
	deadline.Set(tx, unownedDeadline, string(id), tx.Time()+keepUnowned)
}

func (s *Suppression) delete(tx *op.Tx) {
	suppressions.Delete(tx.Tx, suppressions.Key(string(s.Login[:])))
	deadline.Set(tx, unownedDeadline, string(s.ID), 0)
}

var _ = op.NewDeadline(Ops, op.Deadline{Kind: unownedDeadline, Handle: func(tx *op.Tx, id string) error {
	if s, ok := findSuppression(tx, urn.ID(id)); ok {
		if _, owned := identifier.Holder(tx, op.Identifier{Login: s.Login}); !owned {
			s.delete(tx)
		}
	}
	return nil
}})

// LiftSuppression deletes the suppression of an address that was proved to receive e-mail.
func LiftSuppression(tx *op.Tx, login op.Digest) {
	if s, ok := suppressions.Find(tx, string(login[:])); ok {
		s.delete(tx)
	}
}

// SuppressionsInput selects a page.
type SuppressionsInput struct{ op.Paging }

var exampleAddress op.Sealed = "alice@example.com"

// Suppressions lists the suppressed addresses.
var Suppressions = op.NewQuery(Ops, op.Spec[SuppressionsInput, op.Page[Suppression]]{
	Name:    "suppressions",
	Summary: "List the addresses that a mail server refused permanently.",
	Doc:     "These addresses receive only security mail, such as password resets. Verifying an address again removes it from the list.",
	Route:   "GET /v1/admin/mail/suppressions",
	Access:  op.Holding("list", op.ReadUsers, op.Administer),
	Result: op.NewPage([]Suppression{{
		ID: example.ID, Address: &exampleAddress, RecipientID: example.RecipientID, SMTPCode: 550, EnhancedStatus: "5.1.1", CreatedAt: example.CreatedAt,
	}}, ""),
	Cursor: []string{urn.PrefixOutbox},
}, func(v *op.View, in SuppressionsInput) (op.Page[Suppression], error) {
	show := func(stored *Suppression) (Suppression, bool) {
		s := *stored
		s.RecipientID, _ = identifier.Holder(v.Now, op.Identifier{Login: s.Login})
		return s, true
	}
	rows := suppressionsByID.After(v.Now, urn.ID(in.Cursor))
	page := op.PageOf(rows, in.Paging, show)
	v.AuditContentRead(op.Record{Action: "read", Entity: "operation", TargetID: "mail.suppressions", Items: uint64(len(page.Items))})
	return page, nil
})

// UnsuppressInput names a suppression.
type UnsuppressInput struct {
	ID urn.ID `json:"id" op:"required,path,id=out" doc:"the suppression"`
}

// Unsuppress removes a suppression.
var Unsuppress = op.NewCommand(Ops, op.Spec[UnsuppressInput, op.Nothing]{
	Name:    "unsuppress",
	Since:   feature.MailManagement,
	Summary: "Send notifications to a suppressed address again.",
	Route:   "DELETE /v1/admin/mail/suppressions/{id}",
	Access:  op.Holding("delete", op.WriteUsers, op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: UnsuppressInput{ID: example.ID},
	Undo:    op.Final("the address is suppressed again when a mail server refuses it"),
}, func(tx *op.Tx, in UnsuppressInput) (op.Nothing, error) {
	s, ok := findSuppression(tx, in.ID)
	if !ok {
		return op.Nothing{}, op.NotFound()
	}
	s.delete(tx)
	tx.Record(op.Record{Action: "delete", Entity: "mail", TargetID: s.ID})
	return op.Nothing{}, nil
})
