package exchange

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ActionAcknowledge is the action of the entry that records a receipt of the partner.
const ActionAcknowledge = "connector_acknowledge"

// AcknowledgeInput is the receipt for the batch in flight.
type AcknowledgeInput struct {
	ID        urn.ID         `json:"id" op:"required,id=con" doc:"the connector"`
	Growth    wire.Growth    `json:"growth" op:"required" doc:"the proof that the partner's log grew"`
	Statement wire.Statement `json:"statement" op:"required" doc:"the receipt"`
}

// Confirmation is a verified receipt.
type Confirmation struct {
	wire.Receipt
	statement *wire.Verified
	batch     *batch
}

// CheckReceipt verifies the receipt for the batch in flight. One for another batch is a stale-epoch: this side has lost history.
func CheckReceipt(v state.View, c *connector.Row, f *connector.Flow, in *AcknowledgeInput) (*Confirmation, *fault.Fault) {
	if f.Out.InFlight == nil {
		return nil, moved()
	}
	r := &Confirmation{}
	var bad *fault.Fault
	if r.statement, bad = in.Statement.Open(c.Partner.LogKey, wire.ActionReceipt, c.Link, &r.Receipt); bad != nil {
		return nil, bad
	}
	if bad := f.Log.CheckGrowth(in.Growth, r.statement.Head); bad != nil {
		return nil, bad
	}
	var stored bool
	r.batch, stored = byEntry.Get(v, entryKey(c.ID, f.Out.InFlight.Sequence))
	if !stored || r.Batch != wire.Digest(string(audit.Bytes(v, r.batch.Sequence))) {
		return nil, staleEpoch(f.Out.Last.Epoch)
	}
	if r.Epoch != r.batch.Epoch || r.First != r.batch.First || r.Last != r.batch.Last {
		return nil, wire.Invalid(wire.StepForm, "the receipt has other numbers than its batch")
	}
	return r, nil
}

func staleEpoch(epoch uint64) *fault.Fault {
	return fault.New(fault.StaleEpoch, "the batch does not belong to the current epoch; start a new one").With("epoch", epoch)
}

// Acknowledge stores a receipt of the partner.
var Acknowledge = op.NewCommand(Ops, op.Spec[AcknowledgeInput, op.Nothing]{
	Name:    "acknowledge",
	Since:   feature.Connectors,
	Summary: "Store the partner's receipt for a batch.",
	Access:  op.Internal(ActionAcknowledge),
	Faults:  []fault.Code{fault.NotFound, fault.VersionConflict, fault.StatementInvalid, fault.GrowthMismatch, fault.StaleEpoch},
	Example: AcknowledgeInput{ID: connector.ExampleID, Statement: connector.ExampleStatement},
	Undo:    op.Final("the partner has received the batch"),
}, func(tx *op.Tx, in AcknowledgeInput) (op.Nothing, error) {
	c, err := connector.FindInternal(tx, in.ID)
	if err != nil {
		return op.Nothing{}, err
	}
	f := connector.FlowOf(tx, c.ID)
	r, bad := CheckReceipt(tx, c, f, &in)
	if bad != nil {
		return op.Nothing{}, bad
	}

	if !feature.PartnerRecords.Enabled(tx) {
		for i := range r.Exceptions {
			r.Exceptions[i].Pointer = ""
		}
	}

	facts := append(append(r.batch.facts(), fault.Member{Name: "batch", Value: r.Batch}), connector.FactsOf(r.statement)...)
	r.batch.Acknowledged = c.Record(tx, op.System, ActionAcknowledge, &op.Body{Text: op.JSON(wire.Encode(r.Receipt)), Attachment: state.MustMarshal(&in.Statement)}, facts...)
	r.batch.put(tx)
	if sent, ok := BatchAt(tx, r.batch.Sequence); ok {
		f.Out.Outcomes = f.Out.Outcomes.Plus(outcomes(sent, &r.Receipt))
		r.follow(tx, f, sent)
	}
	f.Log, f.Out.InFlight, f.Out.ReceiptAt = r.statement.Head, nil, tx.Time()
	settle(tx, &f.Out, f.Out.Position)
	f.Save(tx)
	return op.Nothing{}, nil
})

// follow records the withdrawals and purges that the receipt confirms, and the files whose bytes it asks for.
func (r *Confirmation) follow(tx *op.Tx, f *connector.Flow, sent *wire.Batch) {
	for i := range sent.Items {
		item := &sent.Items[i]
		if item.Kind == wire.KindWithdraw {
			confirmReshare(tx, f.ID, urn.ID(item.ObjectID))
		}

		if !bool(item.Purge) && !item.IsFile() {
			continue
		}

		state.Charge(tx, state.RecordWork)
		switch outcome, code := r.Outcome(item); {
		case bool(item.Purge) && outcome == wire.Withdrawn && code == wire.CodePurged:
			advancePurge(tx, f, urn.ID(item.ObjectID), purgeConfirmed)
		case item.IsFile() && outcome == wire.Unchanged && code == wire.CodeBytesMissing:
			startAwaiting(tx, f, urn.ID(item.ObjectID), r.batch.Acknowledged)
		}
	}
}
