// Package exchange moves objects through connectors: batches and their receipts, imports, and the comparison of both sides.
package exchange

import (
	"errors"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops contains the operations on connectors, including the operations of this package.
var Ops = connector.Ops

// The directions of a batch.
const (
	Sent     = "sent"
	Received = "received"
)

// batch locates a batch and its receipt in the audit trail. The own statement is the body of its entry, and the partner's statement the
// attachment of the entry that recorded it. The row is deleted with the first of them.
type batch struct {
	ConnectorID urn.ID `cbor:"1,keyasint"`
	Direction   string `cbor:"2,keyasint"`
	Epoch       uint64 `cbor:"3,keyasint"`
	First       uint64 `cbor:"4,keyasint"`
	Last        uint64 `cbor:"5,keyasint"`
	// Sequence is the entry of the own batch or receipt.
	Sequence uint64     `cbor:"6,keyasint"`
	At       state.Time `cbor:"7,keyasint"`
	// Acknowledged is the entry that recorded the partner's receipt; 0 without one, and for received batches.
	Acknowledged uint64 `cbor:"8,keyasint,omitempty"`
}

func numberKey(id urn.ID, direction string, epoch, first uint64) key.Key {
	return state.Key(key.ConnectorReceipt, id, direction, epoch, first)
}

func entryKey(id urn.ID, sequence uint64) key.Key {
	return state.Key(key.ConnectorTraffic, id, sequence)
}

// Tables that discard history cannot have indexes, so the rows are stored in both orders.
var (
	byNumber = state.NewTable(state.Spec[batch]{
		Space: key.ConnectorReceipt,
		Key:   func(b *batch) key.Key { return numberKey(b.ConnectorID, b.Direction, b.Epoch, b.First) },
		Trail: true,
	})
	byEntry = state.NewTable(state.Spec[batch]{
		Space: key.ConnectorTraffic,
		Key:   func(b *batch) key.Key { return entryKey(b.ConnectorID, b.Sequence) },
		Trail: true,
	})
)

func (b *batch) put(tx *op.Tx) {
	byNumber.Insert(tx.Tx, b)
	byEntry.Insert(tx.Tx, b)
}

// ForgetBatch removes the rows of the batch or receipt whose audit entry loses its body.
func ForgetBatch(tx *op.Tx, e *chain.Entry) {
	if e.Action != wire.ActionBatch && e.Action != wire.ActionReceipt || !urn.IsValid(e.TargetID, urn.PrefixConnector) {
		return
	}
	if b, ok := byEntry.Get(tx, entryKey(e.TargetID, e.Sequence)); ok {
		byEntry.PutWithoutHistory(tx.Tx, entryKey(b.ConnectorID, b.Sequence), nil)
		byNumber.PutWithoutHistory(tx.Tx, numberKey(b.ConnectorID, b.Direction, b.Epoch, b.First), nil)
	}
}

// findBatch returns the batch that contains an item.
func findBatch(v state.View, id urn.ID, direction string, item wire.Mark) (*batch, bool) {
	b, ok := state.First(byNumber.Scan(v, state.Range{
		Prefix: state.Key(key.ConnectorReceipt, id, direction, item.Epoch), After: numberKey(id, direction, item.Epoch, item.Number+1), Reverse: true,
	}))
	if !ok || b.Last < item.Number {
		return nil, false
	}
	return b, true
}

// facts returns the range of the batch, for its entries.
func (b *batch) facts() []fault.Member {
	return []fault.Member{{Name: "epoch", Value: b.Epoch}, {Name: "first", Value: b.First}, {Name: "last", Value: b.Last}}
}

// attached returns the statement of the partner that an entry has recorded; false if it was compacted or pruned.
func attached(v state.View, sequence uint64) (*wire.Statement, bool) {
	body, ok := audit.BodyOf(v, sequence)
	if !ok {
		return nil, false
	}
	var s wire.Statement
	if err := state.Unmarshal(body.Attachment, &s); err != nil {
		panic(state.Damaged(err))
	}
	return &s, true
}

// parse decodes a stored body in the same way as when it was verified.
func parse[T any](text op.JSON) *T {
	var body T
	if !wire.Decode(string(text), &body) {
		panic(state.Damaged(errors.New("exchange: a stored body is invalid")))
	}
	return &body
}

// BatchAt returns the own batch with an entry; false if it was compacted or pruned.
func BatchAt(v state.View, sequence uint64) (*wire.Batch, bool) {
	body, ok := audit.BodyOf(v, sequence)
	if !ok {
		return nil, false
	}
	return parse[wire.Batch](body.Text), true
}

// outcomes counts the outcomes of a batch.
func outcomes(b *wire.Batch, r *wire.Receipt) connector.Counts {
	counts := connector.Counts{}
	for i := range b.Items {
		outcome, _ := r.Outcome(&b.Items[i])
		counts[outcome]++
	}
	return counts
}
