// Package index orders and counts jobs, and selects those that a reserve takes. It knows of a job only its Item.
package index

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/state/btree"
	"github.com/weir-store/weir/core/urn"
)

// The statuses of a job.
const (
	Queued    = "queued"
	Running   = "running"
	Completed = "completed"
	Dead      = "dead"
	Cancelled = "cancelled"
)

// Pending selects the queued and the running jobs in a List.
const Pending = "pending"

var statuses = []string{Queued, Running, Completed, Dead, Cancelled}

// Item is the indexed part of a job.
type Item struct {
	ID, OwnerID, ScopeID, OrgID, ScheduleID    urn.ID
	Queue, Group, Name, Status, ConcurrencyKey string
	Priority                                   int
	AvailableAt                                state.Time
	// Until is the end of the lease of a running job, and the time at which an ended job is deleted.
	Until state.Time
	// Indexed is set if InOrg lists the job.
	Indexed bool
}

// Ended reports whether the job is neither queued nor running.
func (j *Item) Ended() bool { return j.Status != Queued && j.Status != Running }

// Index reads the indexes and counts of a view, and keeps changes in memory until Flush.
type Index struct {
	view   state.View
	trees  *btree.Forest
	counts *counts
	lanes  *lanes
}

// Open returns the index of the newest state.
func Open(v state.View) *Index {
	trees := pages.Open(v)
	counts := newCounts(v, trees)
	return &Index{view: v, trees: trees, counts: counts, lanes: newLanes(v, trees, counts)}
}

// Add adds a job.
func (x *Index) Add(j *Item) { x.change(j, 1, btree.Tree.Add) }

// Remove removes a job, which must be as it was added.
func (x *Index) Remove(j *Item) { x.change(j, -1, btree.Tree.Remove) }

func (x *Index) change(j *Item, n int, change func(btree.Tree, []byte)) {
	x.counts.add(j, n)
	for _, e := range j.entries() {
		change(x.trees.Tree(e.tree), e.key)
	}
	if j.Status == Queued {
		x.lanes.index(j, change)
	}
}

// Size estimates the number of rows that Flush writes.
func (x *Index) Size() int { return len(x.counts.changed) + x.trees.Changed() + 3*len(x.lanes.changed) }

// Flush writes the changes to the transaction that is the view of the index.
func (x *Index) Flush(tx *state.Tx) {
	x.lanes.flush(tx)
	x.counts.flush(tx)
	x.trees.Flush(tx)
}

// FirstLease returns the running job with the earliest Until. The time is 0 if there is none.
func (x *Index) FirstLease() (urn.ID, state.Time) { return x.first(treeLeases) }

// FirstEnded is like FirstLease for jobs that have ended.
func (x *Index) FirstEnded() (urn.ID, state.Time) { return x.first(treeEnded) }

func (x *Index) first(tree string) (urn.ID, state.Time) {
	k := x.trees.Tree(tuple(tree)).Seek(nil)
	if k == nil {
		return "", 0
	}
	return idIn(k[timeSize:]), timeIn(k)
}

// Oldest returns the earliest AvailableAt of the queued jobs of a queue, or of a scope in it; 0 if there are none.
func (x *Index) Oldest(queue string, scope urn.ID) state.Time {
	if scope != "" {
		return x.lanes.earliest(lane{Queue: queue, Group: string(scope)})
	}
	if k := x.trees.Tree(tuple(treeOldest, queue)).Seek(nil); k != nil {
		return timeIn(k)
	}
	return 0
}

// NextQueue returns the first queue after a name that has jobs, in a scope unless that is empty. It returns "" if there is none.
func (x *Index) NextQueue(scope urn.ID, after string) string {
	return string(x.trees.Tree(tuple(treeQueues, string(scope))).Seek(btree.After([]byte(after))))
}
