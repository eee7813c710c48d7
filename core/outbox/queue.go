package outbox

import (
	"iter"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Totals counts the rows of a kind.
type Totals struct {
	Kind    string `cbor:"1,keyasint"`
	Waiting int    `cbor:"2,keyasint,omitempty"`
	Dead    int    `cbor:"3,keyasint,omitempty"`
	// Revision is the revision of the last change of a row. Senders read nothing else while it stays the same.
	Revision uint64 `cbor:"4,keyasint"`
	// The outcomes of all e-mails so far. Dropped includes those whose owner lost access.
	Sent    uint64 `cbor:"5,keyasint,omitempty"`
	Dropped uint64 `cbor:"6,keyasint,omitempty"`
	Refused uint64 `cbor:"7,keyasint,omitempty"`
	Expired uint64 `cbor:"8,keyasint,omitempty"`
	// Failed counts the attempts that failed temporarily.
	Failed uint64 `cbor:"9,keyasint,omitempty"`
}

// Queue describes the waiting rows of a destination. It is stored only while there are any.
type Queue struct {
	Kind        string `cbor:"1,keyasint"`
	Destination string `cbor:"2,keyasint"`
	Waiting     int    `cbor:"3,keyasint"`
	// DueFrom is not later than the DueAt of any row. Scans start there, because the engine would otherwise step over
	// the keys of all rows that were delivered since its last compaction.
	DueFrom state.Time `cbor:"4,keyasint"`
}

var (
	totals = state.TableOn(key.OutboxTotals, func(t *Totals) []any { return []any{t.Kind} })
	queues = state.NewTable(state.Spec[Queue]{Space: key.OutboxQueue, Key: (*Queue).key})
)

func (q *Queue) key() key.Key { return state.Key(key.OutboxQueue, q.Kind, q.Destination) }

// TotalsOf returns the totals of a kind.
func TotalsOf(v state.View, kind string) *Totals {
	if t, ok := totals.Find(v, kind); ok {
		return t
	}
	return &Totals{Kind: kind}
}

// CountWaiting returns the number of waiting rows of all kinds.
func CountWaiting(v state.View) (n int) {
	for _, p := range policies {
		n += TotalsOf(v, p.Kind).Waiting
	}
	return n
}

// QueueOf returns the queue of a destination.
func QueueOf(v state.View, kind, destination string) *Queue {
	empty := &Queue{Kind: kind, Destination: destination, DueFrom: state.MaxTime}
	if q, ok := queues.Get(v, empty.key()); ok {
		return q
	}
	return empty
}

// Queues returns the queues of a kind that have rows.
func Queues(v state.View, kind string) iter.Seq[*Queue] {
	return queues.Under(v, kind)
}

// Each calls fn with the rows of the queue in the order of their DueAt, until it returns false. It reads only the index.
func (q *Queue) Each(v state.View, fn func(id urn.ID, due state.Time) bool) {
	prefix := state.Key(key.OutboxDue, q.Kind, q.Destination)
	keys := byDue.Open(v, state.Range{Prefix: prefix, After: state.Key(key.OutboxDue, q.Kind, q.Destination, q.DueFrom)})
	defer keys.Close()
	for keys.Next() {
		if k := keys.Key(); !fn(state.TailID(urn.PrefixOutbox, k), state.Time(key.DecodeParts(k[len(prefix):]).Uint64())) {
			return
		}
	}
}

// Advance moves DueFrom to the first row.
func (q *Queue) Advance(tx *op.Tx) {
	if q.Waiting == 0 {
		return
	}
	q.Each(tx, func(_ urn.ID, due state.Time) bool {
		q.DueFrom = due
		return false
	})
	queues.Put(tx.Tx, q)
}

// count adds a row to its totals and its queue (n is 1), or removes it (-1).
func count(tx *op.Tx, r *Row, n int) {
	t := TotalsOf(tx, r.Kind)
	t.Revision = tx.Revision()
	if r.Status == Dead {
		t.Dead += n
		totals.Put(tx.Tx, t)
		return
	}
	t.Waiting += n
	totals.Put(tx.Tx, t)
	q := QueueOf(tx, r.Kind, r.queue())
	q.Waiting, q.DueFrom = q.Waiting+n, min(q.DueFrom, r.DueAt)
	if q.Waiting == 0 {
		queues.Delete(tx.Tx, q.key())
	} else {
		queues.Put(tx.Tx, q)
	}
}

// countOutcome adds the result of an e-mail to the totals.
func countOutcome(tx *op.Tx, result string) {
	t := TotalsOf(tx, Mail)
	switch result {
	case Sent:
		t.Sent++
	case Dropped, AccessRevoked, Restored:
		t.Dropped++
	case Refused:
		t.Refused++
	case Expired:
		t.Expired++
	case Failed:
		t.Failed++
	}
	totals.Put(tx.Tx, t)
}
