package index

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/state/btree"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// lane selects queued jobs of a group: all, by owner, by name, or both. A job is in every lane that
// selects it, so a reserve never passes jobs that it does not ask for.
type lane struct {
	Queue string `cbor:"1,keyasint"`
	Group string `cbor:"2,keyasint"`
	Owner urn.ID `cbor:"3,keyasint,omitempty"`
	Name  string `cbor:"4,keyasint,omitempty"`
}

func (l lane) key() key.Key { return state.Key(key.JobLane, l.Queue, l.Group, string(l.Owner), l.Name) }

func (l lane) tree() []byte { return tuple(treeLane, l.Queue, l.Group, string(l.Owner), l.Name) }

// keyedTree contains the jobs of a lane with the concurrency key and the priority of k. Only the first of them is in the
// tree of the lane, so a key that is at its limit takes one step to pass.
func (l lane) keyedTree(k readyKey) []byte {
	return tuple(treeKeyed, l.Queue, l.Group, string(l.Owner), l.Name, string(k[readySize:])+string(k[:1]))
}

func (j *Item) lanes() []lane {
	all := append(make([]lane, 0, 4), lane{j.Queue, j.Group, "", ""}, lane{j.Queue, j.Group, "", j.Name})
	if j.ScopeID != "" {
		all = append(all, lane{j.Queue, j.Group, j.OwnerID, ""}, lane{j.Queue, j.Group, j.OwnerID, j.Name})
	}
	return all
}

// readyKey orders the jobs of a lane: 9 - priority, available_at, ID, and the digest of the concurrency key if there is one.
type readyKey []byte

const readySize = 1 + timeSize + idSize

func (j *Item) readyKey() readyKey {
	k := slices.Concat([]byte{byte(9 - j.Priority)}, timeKey(j.AvailableAt), idKey(j.ID))
	if j.ConcurrencyKey != "" {
		d := digestOf(j.ConcurrencyKey)
		k = append(k, d[:]...)
	}
	return k
}

func (k readyKey) availableAt() state.Time { return timeIn(k[1:]) }

func (k readyKey) id() urn.ID { return idIn(k[1+timeSize:]) }

func (k readyKey) keyed() bool { return len(k) > readySize }

// nextPriority returns the position of the jobs with a lower priority.
func (k readyKey) nextPriority() []byte { return []byte{k[0] + 1} }

// laneRow is the place of a lane in the order of turns. It exists while the lane has jobs.
type laneRow struct {
	Lane  lane   `cbor:"1,keyasint"`
	OrgID urn.ID `cbor:"2,keyasint,omitempty"`
	// Earliest is the earliest available_at of its jobs.
	Earliest state.Time `cbor:"3,keyasint"`
	// Since is when the lane got its first job or had its last turn. Turn orders lanes with equal times.
	Since state.Time `cbor:"4,keyasint"`
	Turn  uint64     `cbor:"5,keyasint"`
}

var laneRows = state.NewTable(state.Spec[laneRow]{Space: key.JobLane, Key: func(r *laneRow) key.Key { return r.Lane.key() }})

const turnSize = timeSize + 8

// turnKey orders lanes by the time since which they wait. Those without an available job are in the future.
func (r *laneRow) turnKey() []byte {
	return append(binary.BigEndian.AppendUint64(timeKey(max(r.Earliest, r.Since)), r.Turn), r.Lane.Group...)
}

func (r *laneRow) entries() (all []entry) {
	if r == nil || r.Lane.Owner != "" {
		return nil
	}
	all = append(all, entry{tuple(treeTurns, r.Lane.Queue, r.Lane.Name), r.turnKey()})
	if r.Lane.Name == "" {
		all = append(all, entry{tuple(treeOldest, r.Lane.Queue), append(timeKey(r.Earliest), r.Lane.Group...)})
	}
	return all
}

// laneChange is a lane whose row flush updates.
type laneChange struct {
	lane
	org urn.ID
	// turn is set if the lane moves behind the others.
	turn uint64
}

// lanes buffers the lanes. Their order changes only in flush.
type lanes struct {
	rows    *state.Buffer[laneRow]
	trees   *btree.Forest
	counts  *counts
	changes map[lane]*laneChange
	changed []*laneChange
}

func newLanes(v state.View, trees *btree.Forest, c *counts) *lanes {
	return &lanes{rows: state.NewBuffer(laneRows, v), trees: trees, counts: c, changes: map[lane]*laneChange{}}
}

func (l *lanes) change(of lane, org urn.ID) *laneChange {
	c, ok := l.changes[of]
	if !ok {
		c = &laneChange{lane: of, org: org}
		l.changes[of], l.changed = c, append(l.changed, c)
	}
	return c
}

// index adds a queued job to its lanes, or removes it.
func (l *lanes) index(j *Item, change func(btree.Tree, []byte)) {
	k := j.readyKey()
	for _, in := range j.lanes() {
		l.change(in, j.OrgID)
		ready := l.trees.Tree(in.tree())
		if !k.keyed() {
			change(ready, k)
			continue
		}
		keyed := l.trees.Tree(in.keyedTree(k))
		was := keyed.Seek(nil)
		change(keyed, k)
		is := keyed.Seek(nil)
		if was != nil && !bytes.Equal(was, is) {
			ready.Remove(was)
		}
		if is != nil {
			ready.Add(is)
		}
	}
}

// moveBack puts lanes of one group behind the others of their queue.
func (l *lanes) moveBack(queue string, org urn.ID, some []lane) {
	turn := l.nextTurn(queue)
	for _, in := range some {
		l.change(in, org).turn = turn
	}
}

func (l *lanes) nextTurn(queue string) uint64 {
	q := l.counts.edit(counter{Queue: queue})
	q.Turns++
	return q.Turns
}

// earliest returns the earliest available_at in a lane; 0 if it is empty.
func (l *lanes) earliest(in lane) (at state.Time) {
	ready := l.trees.Tree(in.tree())
	for k := readyKey(ready.Seek(nil)); k != nil; k = ready.Seek(k.nextPriority()) {
		at = earlier(at, k.availableAt())
	}
	return at
}

// earlier returns the earlier of two times, of which a may be absent.
func earlier(a, b state.Time) state.Time {
	if a == 0 {
		return b
	}
	return min(a, b)
}

func (l *lanes) flush(tx *state.Tx) {
	for _, c := range l.changed {
		was, is := l.rows.Get(c.key()), &laneRow{Lane: c.lane, OrgID: c.org, Earliest: l.earliest(c.lane), Since: tx.Time(), Turn: c.turn}
		if was != nil {
			is.OrgID = was.OrgID
		}
		switch {
		case is.Earliest == 0:
			is = nil
		case c.turn == 0 && was == nil:
			is.Turn = l.nextTurn(c.Queue)
		case c.turn == 0:
			is.Turn, is.Since = was.Turn, was.Since
			if is.Earliest == was.Earliest {
				continue
			}
			if was.Earliest > tx.Time() {
				is.Since = tx.Time() // it has not waited so far
			}
		}
		for _, e := range was.entries() {
			l.trees.Tree(e.tree).Remove(e.key)
		}
		for _, e := range is.entries() {
			l.trees.Tree(e.tree).Add(e.key)
		}
		l.rows.Put(c.key(), is)
	}
	l.rows.Flush(tx)
	l.changes, l.changed = map[lane]*laneChange{}, nil
}
