package exchange

import (
	"cmp"
	"iter"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// receipt returns the receipt of a batch; false if it has none yet, or none any more.
func (b *batch) receipt(v state.View) (*wire.Receipt, bool) {
	sequence := b.Sequence
	if b.Direction == Sent {
		sequence = b.Acknowledged
	}
	body, ok := audit.BodyOf(v, sequence)
	if !ok {
		return nil, false
	}
	return parse[wire.Receipt](body.Text), true
}

// newestFirst returns the batches of a connector before an entry; all if that is 0.
func newestFirst(v state.View, id urn.ID, before uint64) iter.Seq[*batch] {
	r := state.Range{Prefix: state.Key(key.ConnectorTraffic, id), Reverse: true}
	if before != 0 {
		r.After = entryKey(id, before)
	}
	return byEntry.Scan(v, r)
}

// ReceiptsInput selects receipts.
type ReceiptsInput struct {
	connector.PageInput
	Direction string `json:"direction,omitempty" op:"query,enum=sent|received" doc:"sent, the default, lists the partner's receipts for your batches; received lists your own"`
}

// BatchReceipt is a receipt in lists.
type BatchReceipt struct {
	Epoch      uint64           `json:"epoch" doc:"the epoch of the batch"`
	First      uint64           `json:"first" doc:"its first item"`
	Last       uint64           `json:"last" doc:"its last item"`
	At         state.Time       `json:"at" doc:"when the batch was committed or received"`
	Batch      string           `json:"batch" doc:"the hash of the batch's audit entry"`
	Sequence   uint64           `json:"sequence" doc:"the audit entry of this cluster that recorded the receipt"`
	Exceptions []wire.Exception `json:"exceptions" doc:"the items that were neither applied nor withdrawn"`
}

// Columns implements op.Tabular.
func (BatchReceipt) Columns() []string { return []string{"epoch", "first", "last", "at", "sequence"} }

// Receipts lists the receipts of a connector.
var Receipts = op.NewQuery(Ops, op.Spec[ReceiptsInput, op.Page[BatchReceipt]]{
	Name:    "receipts",
	Summary: "List the receipts of a connector, newest first.",
	Route:   "GET /v1/connectors/{id}/receipts",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.InvalidCursor},
	Example: ReceiptsInput{PageInput: connector.PageInput{ID: connector.ExampleID}},
	Result: op.NewPage([]BatchReceipt{{
		Epoch: 1, First: 918, Last: 919, At: sample.Time, Batch: wire.Digest(""), Sequence: 42, Exceptions: []wire.Exception{},
	}}, ""),
}, func(v *op.View, in ReceiptsInput) (op.Page[BatchReceipt], error) {
	c, before, err := in.Open(v)
	if err != nil {
		return op.Page[BatchReceipt]{}, err
	}
	show := func(b *batch) (BatchReceipt, bool) {
		if b.Direction != cmp.Or(in.Direction, Sent) {
			return BatchReceipt{}, false
		}
		r, ok := b.receipt(v.Now)
		if !ok {
			return BatchReceipt{}, false
		}
		return BatchReceipt{b.Epoch, b.First, b.Last, b.At, r.Batch, cmp.Or(b.Acknowledged, b.Sequence), append([]wire.Exception{}, r.Exceptions...)}, true
	}
	return op.PageBy(newestFirst(v.Now, c.ID, before), in.Paging, show, func(b *batch) op.Cursor { return op.CursorOf(b.Sequence) }), nil
})

// ReceiptInput selects an item.
type ReceiptInput struct {
	ID        urn.ID `json:"id" op:"path,id=con" doc:"ID of the connector"`
	Epoch     uint64 `json:"epoch" op:"path,min=1" doc:"the epoch"`
	Number    uint64 `json:"number" op:"path,min=1" doc:"the number of any item of the batch"`
	Direction string `json:"direction,omitempty" op:"query,enum=sent|received" doc:"sent, the default, returns the partner's receipt; received returns its batch"`
}

// GetReceipt returns what the partner has signed about an item.
var GetReceipt = op.NewQuery(Ops, op.Spec[ReceiptInput, wire.Statement]{
	Name:    "receipt",
	Summary: "Get the partner's statement about an item, as a file that others can verify.",
	Doc:     "Verify it with weir audit verify --statement and the log key of the partner.",
	Route:   "GET /v1/connectors/{id}/receipts/{epoch}/{number}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied},
	Example: ReceiptInput{ID: connector.ExampleID, Epoch: 1, Number: 918},
	Result:  connector.ExampleStatement,
}, func(v *op.View, in ReceiptInput) (wire.Statement, error) {
	c, err := connector.FindManaged(v, "read", in.ID)
	if err != nil {
		return wire.Statement{}, err
	}
	op.EndProbe(v)
	b, ok := findBatch(v.Now, c.ID, cmp.Or(in.Direction, Sent), wire.Mark{Epoch: in.Epoch, Number: in.Number})
	if ok && (b.Direction == Received || b.Acknowledged != 0) {
		if s, ok := attached(v.Now, cmp.Or(b.Acknowledged, b.Sequence)); ok {
			return *s, nil
		}
	}
	return wire.Statement{}, fault.New(fault.NotFound, "this item has no statement; connector.receipts lists the confirmed ones")
})
