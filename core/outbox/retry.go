package outbox

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Retry makes a dead row wait again.
var Retry = op.NewCommand(Ops, op.Spec[IDInput, Row]{
	Name:    "retry",
	Since:   feature.Outbox,
	Summary: "Send a dead message again, with the same ID and a new budget of attempts.",
	Route:   "POST /v1/admin/outbox/{id}/retry",
	Access:  op.Holding("update", op.Operate, op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.PreconditionFailed},
	Example: IDInput{ID: example.ID},
	Result:  example,
	Undo:    SentUndo,
}, func(tx *op.Tx, in IDInput) (Row, error) {
	return Requeue(tx, in.ID)
})

// Requeue makes a dead row wait again and returns it.
func Requeue(tx *op.Tx, id urn.ID) (Row, error) {
	r, err := find(tx.View(), IDInput{ID: id})
	switch {
	case err != nil:
		return Row{}, err
	case r.Status == Waiting:
		return Row{}, fault.New(fault.PreconditionFailed, "the message is still waiting; only dead messages can be retried")
	case r.Revision < system.CopyOf(tx).Revision:
		return Row{}, fault.New(fault.PreconditionFailed, "this cluster is a copy, and the message belongs to its original; it can only be discarded")
	case r.final() || r.Expired(tx.Time()):
		return Row{}, fault.New(fault.PreconditionFailed, "the message has expired or its owner lost access; it can only be discarded")
	}
	record(tx, "update", &r)
	update(tx, &r, func() {
		r.Status, r.Reason, r.Attempt, r.DueAt, r.Revision = Waiting, "", 0, tx.Time(), tx.Revision()
		r.Retried = feature.OutboxOutcomes.Enabled(tx)
	})
	return r, nil
}

// Hasten makes a waiting or dead row due now. It keeps its attempts, so a dead row gets only one more.
func Hasten(tx *op.Tx, r *Row) {
	update(tx, r, func() {
		r.Status, r.Reason, r.DueAt, r.Revision, r.Retried = Waiting, "", tx.Time(), tx.Revision(), true
	})
}

// Discard deletes a row.
var Discard = op.NewCommand(Ops, op.Spec[IDInput, op.Nothing]{
	Name:    "discard",
	Since:   feature.Outbox,
	Summary: "Delete a waiting or dead message without sending it.",
	Doc:     "An attempt that has already started is not stopped.",
	Route:   "DELETE /v1/admin/outbox/{id}",
	Access:  op.Holding("delete", op.Operate, op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: IDInput{ID: example.ID},
	Undo:    op.Final("the outbox has no history"),
	Relief:  true,
}, func(tx *op.Tx, in IDInput) (op.Nothing, error) {
	r, err := find(tx.View(), in)
	if err == nil {
		record(tx, "delete", &r)
		Delete(tx, r.ID)
	}
	return op.Nothing{}, err
})

func record(tx *op.Tx, action string, r *Row) {
	tx.Record(op.Record{
		Action: action, Entity: Entity, TargetID: r.ID,
		Metadata: []fault.Member{{Name: "kind", Value: r.Kind}, {Name: "status", Value: r.Status}},
	})
}
