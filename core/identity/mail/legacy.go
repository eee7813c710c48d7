package mail

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// messages is the queue below the feature level of the outbox.
var messages = state.TableOn(key.Mail, func(m *Message) []any { return []any{m.ID} })

// CountPending returns the number of messages that Pending can return.
func CountPending(v state.View) int {
	return messages.Open(v, state.Range{Prefix: state.Key(key.Mail)}).Len()
}

// Pending returns up to limit messages from before the outbox, oldest first, except those for
// which skip returns true.
func Pending(v state.View, limit int, skip func(m *Message) bool) []*Message {
	return state.Take(state.Where(messages.Under(v), func(m *Message) bool { return !skip(m) }), limit)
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
	Since:   feature.Accounts,
	Summary: "Record the outcome of a message.",
	Access:  op.Internal("notify"),
	Example: DoneInput{ID: "ntf_01890a5d0c1e7000a000000000000061", Outcome: Sent},
	Undo:    outbox.SentUndo,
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
