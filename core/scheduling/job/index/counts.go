package index

import (
	"crypto/sha256"
	"strings"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/state/btree"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Counts are the numbers of jobs by status.
type Counts struct {
	Queued    int `cbor:"1,keyasint,omitempty" json:"queued" doc:"the number of jobs that wait, including those that are not available yet"`
	Running   int `cbor:"2,keyasint,omitempty" json:"running" doc:"the number of leases"`
	Completed int `cbor:"3,keyasint,omitempty" json:"completed" doc:"the number of jobs that completed in the last 90 days"`
	Dead      int `cbor:"4,keyasint,omitempty" json:"dead" doc:"the number of dead jobs"`
	Cancelled int `cbor:"5,keyasint,omitempty" json:"cancelled" doc:"the number of jobs that were cancelled in the last 90 days"`
}

func (c *Counts) of(status string) *int {
	switch status {
	case Queued:
		return &c.Queued
	case Running:
		return &c.Running
	case Completed:
		return &c.Completed
	case Dead:
		return &c.Dead
	}
	return &c.Cancelled
}

// counter names the jobs that a row counts: the jobs of a queue, of a group in it, with a concurrency key in that group, or of a schedule.
type counter struct {
	Queue    string `cbor:"1,keyasint,omitempty"`
	Group    string `cbor:"2,keyasint,omitempty"`
	Key      digest `cbor:"3,keyasint,omitzero"`
	Schedule urn.ID `cbor:"4,keyasint,omitempty"`
}

// digest identifies a concurrency key.
type digest [16]byte

// ExclusiveKey is the concurrency key whose limit is 1 in every queue. It is longer than the keys that callers can choose.
var ExclusiveKey = strings.Repeat("x", 256)

var exclusiveDigest = digestOf(ExclusiveKey)

func digestOf(concurrencyKey string) digest {
	sum := sha256.Sum256([]byte(concurrencyKey))
	return digest(sum[:16])
}

func (c counter) key() key.Key {
	return key.New(key.JobCount).String(c.Queue).String(c.Group).String(string(c.Schedule)).Fixed16(c.Key)
}

// counters returns those that count a job in its status.
func (j *Item) counters() []counter {
	all := append(make([]counter, 0, 4), counter{Queue: j.Queue}, counter{Queue: j.Queue, Group: j.Group})
	if j.ConcurrencyKey != "" && j.Status == Running {
		all = append(all, counter{Queue: j.Queue, Group: j.Group, Key: digestOf(j.ConcurrencyKey)})
	}
	if j.ScheduleID != "" && !j.Ended() {
		all = append(all, counter{Schedule: j.ScheduleID})
	}
	return all
}

// countRow exists while it counts a job.
type countRow struct {
	Counter counter `cbor:"1,keyasint"`
	Counts  `cbor:"2,keyasint"`
	// Only the row of a queue has Turns, the number of turns so far, and Served, the group that had the last lease.
	Turns  uint64 `cbor:"3,keyasint,omitempty"`
	Served string `cbor:"4,keyasint,omitempty"`

	stored, changed bool
}

var countRows = state.NewTable(state.Spec[countRow]{Space: key.JobCount, Key: func(r *countRow) key.Key { return r.Counter.key() }})

// counts buffers the counts, and lists the queues that have any.
type counts struct {
	view    state.View
	trees   *btree.Forest
	rows    map[counter]*countRow
	changed []*countRow
}

func newCounts(v state.View, trees *btree.Forest) *counts {
	return &counts{view: v, trees: trees, rows: map[counter]*countRow{}}
}

func (c *counts) of(name counter) *countRow {
	r, ok := c.rows[name]
	if !ok {
		if r, ok = countRows.Get(c.view, name.key()); !ok {
			r = &countRow{Counter: name}
		}
		r.stored, c.rows[name] = ok, r
	}
	return r
}

// edit returns a row that flush will write.
func (c *counts) edit(name counter) *countRow {
	r := c.of(name)
	if !r.changed {
		r.changed, c.changed = true, append(c.changed, r)
	}
	return r
}

func (c *counts) add(j *Item, n int) {
	for _, name := range j.counters() {
		*c.edit(name).of(j.Status) += n
	}
}

func (c *counts) flush(tx *state.Tx) {
	for _, r := range c.changed {
		used := r.Counts != Counts{}
		if used {
			countRows.Insert(tx, r)
		} else if r.stored {
			countRows.PutWithoutHistory(tx, r.Counter.key(), nil)
		}
		if used != r.stored {
			c.list(r.Counter, used)
		}
		r.stored, r.changed = used, false
	}
	c.changed = nil
}

// list updates the queues of the cluster or of a scope.
func (c *counts) list(name counter, used bool) {
	if name.Queue == "" || name.Key != (digest{}) || name.Group != "" && !IsScope(name.Group) {
		return
	}
	queues := c.trees.Tree(tuple(treeQueues, name.Group))
	if used {
		queues.Add([]byte(name.Queue))
	} else {
		queues.Remove([]byte(name.Queue))
	}
}

// IsScope reports whether a group stands for a scope.
func IsScope(group string) bool { return urn.IsValid(urn.ID(group), urn.PrefixScope, urn.PrefixOrg) }

// Counts returns the counts of a queue, or of a group in it.
func (x *Index) Counts(queue, group string) Counts {
	return x.counts.of(counter{Queue: queue, Group: group}).Counts
}

// OfSchedule returns the numbers of queued and of running jobs of a schedule.
func (x *Index) OfSchedule(schedule urn.ID) (queued, running int) {
	r := x.counts.of(counter{Schedule: schedule})
	return r.Queued, r.Running
}
