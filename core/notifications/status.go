package notifications

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
)

var noHistory = op.Final("notifications have no history")

// Read marks a notification as read.
var Read = op.NewCommand(Ops, op.Spec[GetInput, Header]{
	Name:    "read",
	Since:   feature.Notifications,
	Summary: "Mark a notification as read.",
	Route:   "POST /v1/notifications/{id}/read",
	Access:  op.Anyone("update"),
	Faults:  []fault.Code{fault.NotFound, fault.InvalidTransition},
	Example: GetInput{ID: example.ID},
	Result:  example.Header,
	Undo:    noHistory,
}, func(tx *op.Tx, in GetInput) (Header, error) { return setStatus(tx, in, StatusRead) })

// Dismiss gives a notification its final status.
var Dismiss = op.NewCommand(Ops, op.Spec[GetInput, Header]{
	Name:    "dismiss",
	Since:   feature.Notifications,
	Summary: "Dismiss a notification.",
	Route:   "POST /v1/notifications/{id}/dismiss",
	Access:  op.Anyone("update"),
	Faults:  []fault.Code{fault.NotFound},
	Example: GetInput{ID: example.ID},
	Result:  example.Header,
	Undo:    noHistory,
}, func(tx *op.Tx, in GetInput) (Header, error) { return setStatus(tx, in, StatusDismissed) })

func setStatus(tx *op.Tx, in GetInput, status string) (Header, error) {
	r := newReader(tx.View())
	row, err := r.find("update", in.ID)
	if err != nil {
		return Header{}, err
	}
	switch h := r.current(row); h.Status {
	case status:
		return h, nil
	case StatusDismissed:
		return Header{}, fault.New(fault.InvalidTransition, "the notification is dismissed, which is final")
	}
	r.uncount(tx, row)
	row.Status = status
	if status == StatusRead {
		row.ReadAt = tx.Time()
	} else {
		row.DismissedAt = tx.Time()
	}
	rows.Put(tx.Tx, row)
	tx.Record(op.Record{Action: "update", Entity: Entity, TargetID: row.ID, Metadata: []fault.Member{{Name: "status", Value: status}}})
	return row.Header, nil
}
