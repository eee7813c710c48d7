// Package backlog stores the events whose notifications wait for their turn, or for room in the limit on recipients.
package backlog

import (
	"iter"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// While an account is over its limit, a queue takes no more events if it has MaxPerActor, or if the account has MaxPerAccount.
const (
	MaxPerActor   = 10_000
	MaxPerAccount = 100_000
)

// eventBytes is the estimated size of a waiting event.
const eventBytes = 256

// QueueID identifies the events that one actor has caused for the rules of one account.
type QueueID struct {
	Owner urn.ID `cbor:"1,keyasint,omitempty" json:"owner_id,omitempty" doc:"the owner of the rules; absent for built-in notifications"`
	Org   urn.ID `cbor:"2,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization of the rules"`
	Actor urn.ID `cbor:"3,keyasint,omitempty" json:"actor_id,omitempty" doc:"the principal that caused the events"`
}

// Account returns the owner and the organization of the rules.
func (id QueueID) Account() growth.Account { return growth.Account{Owner: id.Owner, Org: id.Org} }

func (id QueueID) key(space key.Space) key.Key {
	return state.Key(space, string(id.Owner), string(id.Org), string(id.Actor))
}

// Progress is the point up to which one event is processed.
type Progress struct {
	Source    string `cbor:"1,keyasint,omitempty" json:"source,omitempty" doc:"the rule or the built-in notification"`
	Recipient string `cbor:"2,keyasint,omitempty" json:"recipient,omitempty" doc:"its last recipient; absent if it is not begun"`
}

// Backlog describes the queues of one account. It is stored only while there are any.
type Backlog struct {
	// Last is the queue that had the last turn.
	Last    QueueID    `cbor:"1,keyasint"`
	Events  int        `cbor:"2,keyasint"`
	Dropped int        `cbor:"3,keyasint,omitempty"`
	Since   state.Time `cbor:"4,keyasint"`
	// Sequence is not after the audit entry of any waiting event.
	Sequence uint64 `cbor:"5,keyasint"`
}

// Queue contains the events from the index Head to before Tail. It is stored only while there are any.
type Queue struct {
	ID   QueueID `cbor:"1,keyasint"`
	Head uint64  `cbor:"2,keyasint,omitempty"`
	Tail uint64  `cbor:"3,keyasint"`
	// Progress belongs to the first event.
	Progress Progress `cbor:"4,keyasint"`
}

// Event is a waiting event.
type Event struct {
	Queue    QueueID `cbor:"1,keyasint"`
	Index    uint64  `cbor:"2,keyasint,omitempty"`
	ID       urn.ID  `cbor:"3,keyasint"`
	Sequence uint64  `cbor:"4,keyasint"`
}

var (
	backlogSpace = key.Declare(key.Space{ID: 0xE1C0, Layer: "notifications", Name: "notification_backlog", Volatile: true})
	queueSpace   = key.Declare(key.Space{ID: 0xE1C1, Layer: "notifications", Name: "notification_queue", Volatile: true})
	eventSpace   = key.Declare(key.Space{ID: 0xE1C2, Layer: "notifications", Name: "notification_waiting", Volatile: true})

	backlogs = state.TableOn(backlogSpace, func(b *Backlog) []any { return []any{string(b.Last.Owner), string(b.Last.Org)} })
	queues   = state.NewTable(state.Spec[Queue]{Space: queueSpace, Key: func(q *Queue) key.Key { return q.ID.key(queueSpace) }})
	waiting  = state.NewTable(state.Spec[Event]{Space: eventSpace, Key: func(e *Event) key.Key { return eventKey(e.Queue, e.Index) }})
)

func eventKey(id QueueID, index uint64) key.Key { return id.key(eventSpace).Uint64(index) }

// Of returns the backlog of an account. Like all functions of this package, it needs a view of the newest state.
func Of(v state.View, a growth.Account) (*Backlog, bool) {
	return backlogs.Find(v, string(a.Owner), string(a.Org))
}

// All returns the backlogs, ordered by owner and organization.
func All(v state.View) iter.Seq[*Backlog] { return backlogs.Under(v) }

// FindQueue returns a queue, if it has events.
func FindQueue(v state.View, id QueueID) (*Queue, bool) { return queues.Get(v, id.key(queueSpace)) }

// Next returns the queue that follows Last, or else the first one.
func (b *Backlog) Next(v state.View) *Queue {
	account := state.Key(queueSpace, string(b.Last.Owner), string(b.Last.Org))
	q, ok := state.First(queues.Scan(v, state.Range{Prefix: account, After: b.Last.key(queueSpace)}))
	if !ok {
		q, _ = state.First(queues.Scan(v, state.Range{Prefix: account}))
	}
	return q
}

// Event returns the event at an offset from the first one.
func (q *Queue) Event(v state.View, offset int) (*Event, bool) {
	return waiting.Get(v, eventKey(q.ID, q.Head+uint64(offset)))
}

// Add appends an event to a queue, and returns false if the queue is full. done counts only for the first event of a queue.
// A stored event counts as a write of the owner. Without budget for that and for recipients, only an empty backlog takes it.
func Add(tx *op.Tx, id QueueID, event urn.ID, sequence uint64, done Progress) (added bool) {
	b, ok := Of(tx, id.Account())
	if !ok {
		b = &Backlog{Last: id, Since: tx.Time(), Sequence: sequence}
	}
	q, ok := FindQueue(tx, id)
	if !ok {
		q = &Queue{ID: id, Progress: done}
	}
	full := ok && (q.Tail-q.Head >= MaxPerActor || b.Events >= MaxPerAccount)
	unpaid := b.Events > 0 && growth.Writes.Until(tx, tx.Time(), growth.Account{Owner: id.Owner}) != 0
	if added = !full && !unpaid || growth.Recipients.Until(tx, tx.Time(), id.Account()) == 0; added {
		growth.Writes.Charge(tx.Tx, id.Owner, eventBytes)
		waiting.Insert(tx.Tx, &Event{Queue: id, Index: q.Tail, ID: event, Sequence: sequence})
		q.Tail++
		b.Events++
		queues.Put(tx.Tx, q)
	} else {
		b.Dropped++
	}
	backlogs.Put(tx.Tx, b)
	return added
}

// Advance ends the turn of a queue: it removes the first n events, and stores the progress of the next one.
func (q *Queue) Advance(tx *op.Tx, n int, next Progress) {
	b, _ := Of(tx, q.ID.Account())
	for ; n > 0 && q.Head < q.Tail; n-- {
		waiting.Delete(tx.Tx, eventKey(q.ID, q.Head))
		q.Head++
		b.Events--
	}
	q.Progress = next
	if q.Head < q.Tail {
		queues.Put(tx.Tx, q)
	} else {
		queues.Delete(tx.Tx, q.ID.key(queueSpace))
	}
	b.Last = q.ID
	if b.Events > 0 {
		backlogs.Put(tx.Tx, b)
	} else {
		backlogs.Delete(tx.Tx, backlogs.Key(string(q.ID.Owner), string(q.ID.Org)))
	}
}
