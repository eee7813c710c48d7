package notifications

import (
	"math"
	"slices"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

const (
	readAllDeadline = "notification_read_all"
	// batch limits the rows that read_all or a deadline changes at once.
	batch = 200
	// From feature.WorkBudget, read_all counts at most maxCounted groups, since the rules of others can create any number
	// of them. maxMarks limits the marks that wait, because each new notification is compared with them.
	maxCounted = 10_000
	maxMarks   = 200
)

// ReadAllInput is the input of ReadAll.
type ReadAllInput struct {
	Topic string `json:"topic,omitempty" op:"compared,filter" doc:"only the notifications of this topic"`
}

// ReadAllOutput is the output of ReadAll.
type ReadAllOutput struct {
	Read   int `json:"read" doc:"the number of notifications that were marked as read"`
	Unread int `json:"unread" doc:"the number of notifications that are still unread"`
}

// ReadAll marks notifications as read. A mark takes effect at once, however many rows it covers; they are changed in batches.
var ReadAll = op.NewCommand(Ops, op.Spec[ReadAllInput, ReadAllOutput]{
	Name:     "read_all",
	Since:    feature.Notifications,
	Summary:  "Mark all your notifications as read, or the notifications of one topic.",
	Route:    "POST /v1/notifications/read-all",
	Access:   op.Anyone("update"),
	Result:   ReadAllOutput{Read: 3},
	Undo:     noHistory,
	Validate: func(in *ReadAllInput) *fault.Fault { return checkTopic(in.Topic) },
}, func(tx *op.Tx, in ReadAllInput) (ReadAllOutput, error) {
	r := newReader(tx.View())
	groups, marks := maxCounted, maxMarks
	if !feature.WorkBudget.Enabled(tx) {
		groups, marks = math.MaxInt, math.MaxInt
	}
	counted := r.tally(in.Topic, groups)
	out := ReadAllOutput{Read: counted.inTopic, Unread: counted.total - counted.inTopic}
	if out.Read > 0 || counted.partial {
		if len(r.Marks) >= marks {
			return ReadAllOutput{}, fault.New(fault.RateLimited, "%d earlier calls are still changing notifications; repeat the call later", len(r.Marks)).With("retry_after", int64(5))
		}
		r.Marks = append(slices.Clip(r.Marks), mark{group: group{r.view.OrgID(), in.Topic}, UpTo: NumberAt(tx) - 1<<numberBits, At: tx.Time()})
		r.applyMark(tx)
	}
	tx.Record(op.Record{Action: "update", Entity: Entity, TargetID: Entity, Metadata: []fault.Member{{Name: StatusRead, Value: int64(out.Read)}}})
	return out, nil
})

var _ = op.NewDeadline(Ops, op.Deadline{Kind: readAllDeadline, Cause: deadline.OfPrincipal, Handle: func(tx *op.Tx, recipient string) error {
	if b := inboxOf(tx, urn.ID(recipient)); len(b.Marks) > 0 {
		b.applyMark(tx)
	}
	return nil
}})

// applyMark changes one batch of the rows that the oldest mark covers, and stores the remaining marks.
func (b *inbox) applyMark(tx *op.Tx) {
	b.Marks = slices.Clone(b.Marks)
	m := &b.Marks[0]
	var next []*Row
	for r := range unread.Scan(tx, after(key.NotificationUnread, b.RecipientID, m.Done)) {
		if r.Number <= m.UpTo {
			next = append(next, r)
		}
		if r.Number >= m.UpTo || len(next) >= batch {
			break
		}
	}
	for _, r := range next {
		state.Charge(tx, state.RecordWork+len(b.Marks))
		m.Done = r.Number
		if m.includes(r.group()) {
			b.uncount(tx, r)
			rows.Put(tx.Tx, r)
		}
	}
	if len(next) < batch {
		b.Marks = b.Marks[1:]
	}
	if len(b.Marks) == 0 {
		inboxes.Delete(tx.Tx, b.key())
		return
	}
	inboxes.Put(tx.Tx, b)
	deadline.Set(tx, readAllDeadline, string(b.RecipientID), tx.Time())
}
