package notifications

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/notifications/backlog"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// checksPerRecipient is the number of principals that get no new notification, but together count as one recipient. Folded events
// are thus limited too, but far above the rate of new notifications.
const checksPerRecipient = 10

// CreateWaitingInput is the input of CreateWaiting.
type CreateWaitingInput struct {
	Queue   backlog.QueueID  `json:"queue" doc:"the queue"`
	EventID urn.ID           `json:"event_id" op:"required,id=evt" doc:"its first event; the command has no effect if it differs"`
	From    backlog.Progress `json:"from" doc:"the stored progress of that event; the command has no effect if it differs"`
	Done    int              `json:"done,omitempty" op:"min=0,max=500" doc:"the number of events that are complete"`
	To      backlog.Progress `json:"to" doc:"the progress of the next event"`
	Checked int              `json:"checked,omitempty" op:"min=0,max=100000" doc:"the number of principals that the leader has checked"`
	Matches []Match          `json:"matches,omitempty" op:"max=500" doc:"the events, with at most 500 recipients in total"`
}

// CreateWaiting is CreateMany for one turn of a queue.
var CreateWaiting = op.NewCommand(Ops, op.Spec[CreateWaitingInput, CreateManyOutput]{
	Name:     "create_waiting",
	Since:    feature.NotificationBacklog,
	Summary:  "Create the notifications for the first events of a backlog.",
	Access:   op.Internal("notify"),
	Example:  CreateWaitingInput{Queue: backlog.QueueID{Owner: "alice", Actor: "bob"}, EventID: example.EventID, Done: 1},
	Undo:     noHistory,
	Validate: func(in *CreateWaitingInput) *fault.Fault { return checkMatches(in.Matches) },
}, func(tx *op.Tx, in CreateWaitingInput) (CreateManyOutput, error) {
	c := creator{tx: tx}
	q, ok := backlog.FindQueue(tx, in.Queue)
	if !ok || q.Progress != in.From {
		return c.out, nil
	}
	if first, _ := q.Event(tx, 0); first.ID != in.EventID {
		return c.out, nil
	}
	c.matchAll(in.Matches)
	c.charge(in.Queue.Account(), max(in.Checked-c.out.Created, 0)/checksPerRecipient)
	c.spend()
	q.Advance(tx, in.Done, in.To)
	if len(in.Matches) > 0 {
		c.record()
	}
	return c.out, nil
})

var _ = op.NewConsumer(Ops, func(v state.View) (sequence uint64, reading bool) {
	for b := range backlog.All(v) {
		if !reading || b.Sequence-1 < sequence {
			sequence, reading = b.Sequence-1, true
		}
	}
	return sequence, reading
})
