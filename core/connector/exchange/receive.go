package exchange

import (
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// Arrival is a verified batch of the partner.
type Arrival struct {
	wire.Batch
	Statement *wire.Verified
	// Receipt is the entry of the stored receipt, if the batch has a number that was received before.
	Receipt uint64
}

// CheckBatch verifies a batch statement and its numbers.
func CheckBatch(v state.View, c *connector.Row, f *connector.Flow, g wire.Growth, s *wire.Statement) (*Arrival, *fault.Fault) {
	a, bad := &Arrival{}, c.CheckActive()
	if bad != nil {
		return nil, bad
	}
	if a.Statement, bad = s.Open(c.Partner.LogKey, wire.ActionBatch, c.Link, &a.Batch); bad != nil {
		return nil, bad
	}
	if bad := f.Log.CheckGrowth(g, a.Statement.Head); bad != nil {
		return nil, bad
	}
	last := f.In.Last
	if a.Epoch > last.Epoch {
		last = wire.Mark{Epoch: a.Epoch}
	}
	switch {
	case a.Epoch < last.Epoch:
		return nil, staleEpoch(last.Epoch)
	case a.First() > last.Number+1:
		return nil, fault.New(fault.Gap, "items before this batch are missing").With("epoch", last.Epoch).With("expected", last.Number+1)
	case a.First() <= last.Number:
		b, stored := findBatch(v, c.ID, Received, wire.Mark{Epoch: a.Epoch, Number: a.First()})
		if !stored {
			return nil, staleEpoch(last.Epoch)
		}
		a.Receipt = b.Sequence
	}
	return a, nil
}

// ReceiveInput is a batch of the partner with its sealed contents.
type ReceiveInput struct {
	ID        urn.ID         `json:"id" op:"required,id=con" doc:"the connector"`
	Growth    wire.Growth    `json:"growth" op:"required" doc:"the proof that the partner's log grew"`
	Statement wire.Statement `json:"statement" op:"required" doc:"the batch"`
	KeyRef    string         `json:"key_ref,omitempty" doc:"the shared key of the contents; absent if each has its own"`
	Contents  []Sealed       `json:"contents" op:"required,max=256" doc:"one element for each item"`
}

// Reception locates the receipt.
type Reception struct {
	Receipt  uint64 `json:"receipt,omitempty" doc:"its entry; absent if the batch has suspended the connector"`
	Revision uint64 `json:"revision" doc:"a revision that contains it"`
}

// Receive applies a batch of the partner, and writes its receipt.
var Receive = op.NewCommand(Ops, op.Spec[ReceiveInput, Reception]{
	Name:    "receive",
	Schema:  2,
	Since:   feature.Connectors,
	Summary: "Apply a batch of the partner, and write the receipt.",
	Access:  op.Internal(wire.ActionReceipt),
	Faults: []fault.Code{
		fault.NotFound, fault.NotActive, fault.StatementInvalid, fault.GrowthMismatch, fault.Gap, fault.StaleEpoch, fault.RateLimited,
		fault.MalformedRequest,
	},
	Example: ReceiveInput{ID: connector.ExampleID, Statement: connector.ExampleStatement, KeyRef: string(connector.ExampleID), Contents: []Sealed{{Code: wire.CodeAbsent}}},
	Result:  Reception{Receipt: 42, Revision: 97},
	Undo:    connector.Stated,
	Growth:  true,
}, func(tx *op.Tx, in ReceiveInput) (Reception, error) {
	c, err := connector.FindInternal(tx, in.ID)
	if err != nil {
		return Reception{}, err
	}
	f := connector.FlowOf(tx, c.ID)
	a, bad := CheckBatch(tx, c, f, in.Growth, &in.Statement)
	switch {
	case bad != nil:
		return Reception{}, bad
	case a.Receipt != 0:
		return Reception{Receipt: a.Receipt, Revision: tx.Revision() - 1}, nil
	case len(in.Contents) != len(a.Items) || in.KeyRef != SharedKey(tx, c):
		return Reception{}, keyChanged(c)
	}
	state.Charge(tx, len(a.Items)*2*state.RecordWork)
	r := &receiver{tx: tx, connector: c, terms: c.Terms(tx), flow: f, epoch: a.Epoch}
	if bad := Charge(&f.In, &r.terms.Receive, tx.Time(), in.Contents); bad != nil {
		return Reception{}, bad
	}
	if e, found := r.contradiction(a); found {
		c.KeepEvidence(tx, e)
		return Reception{Revision: tx.Revision()}, nil
	}

	receipt, err := r.receive(a, in.Contents)
	if keys.IsOutdated(err) {
		err = keyChanged(c)
	}

	if err != nil {
		return Reception{}, err
	}

	if growth.SelfRegistered(tx, growth.Creator(tx, c.OrgID)) {
		_, written := tx.Writes()
		growth.Writes.Spend(tx, growth.Account{Owner: c.OrgID}, int64(written+len(tx.Records())*growth.EntryBytes))
	}
	return Reception{Receipt: receipt, Revision: tx.Revision()}, nil
})

// keyChanged returns the fault for contents that were sealed for another state. The partner repeats the batch.
func keyChanged(c *connector.Row) *fault.Fault {
	return fault.New(fault.NotActive, "the key of the connector has changed").With("state", c.State)
}

// CheckBudget returns a fault if the organization of a connector has used up its budget of writes.
func CheckBudget(v state.View, now state.Time, org urn.ID) *fault.Fault {
	until := growth.Writes.Until(v, now, growth.Account{Owner: org})
	if until == 0 {
		return nil
	}
	return fault.New(fault.RateLimited, "the batch exceeds the limit of the receiving organization").With(MemberWait, uint64((until-now)/state.Second)+1)
}
