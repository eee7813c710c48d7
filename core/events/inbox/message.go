package inbox

import (
	"encoding/hex"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// remembered is how long repeated messages are recognized.
const remembered = state.Day

// message is a message that a source has received.
type message struct {
	// ID consists of the source and the digest of the sender's ID.
	ID        string     `cbor:"1,keyasint"`
	EventID   urn.ID     `cbor:"2,keyasint"`
	ExpiresAt state.Time `cbor:"3,keyasint"`
}

var messages = state.TableOn(key.InboxMessage, func(m *message) []any { return []any{m.ID} })

var messageExpiry = op.NewDeadline(Ops, op.Deadline{Kind: "inbox_message", Handle: func(tx *op.Tx, id string) error {
	messages.Delete(tx.Tx, messages.Key(id))
	return nil
}})

func messageID(source urn.ID, digest op.Digest) string {
	return string(source) + "/" + hex.EncodeToString(digest[:16])
}

// received returns the event of a message that was received recently.
func received(v state.View, now state.Time, id string) (event urn.ID, ok bool) {
	if m, ok := messages.Find(v, id); ok && now < m.ExpiresAt {
		return m.EventID, true
	}
	return "", false
}

// once returns the event of a message. It calls add only if the source has not received the message recently.
func once(tx *op.Tx, source urn.ID, digest op.Digest, add func() urn.ID) Receipt {
	id := messageID(source, digest)
	if event, ok := received(tx, tx.Time(), id); ok {
		return Receipt{EventID: event, Duplicate: true}
	}
	m := &message{ID: id, EventID: add(), ExpiresAt: tx.Time() + remembered}
	messages.Put(tx.Tx, m)
	deadline.Set(tx, messageExpiry.Kind, id, m.ExpiresAt)
	return Receipt{EventID: m.EventID}
}
