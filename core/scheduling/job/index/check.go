package index

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/state/btree"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// maxRecounted is the count up to which a Checker counts the jobs of a status other than running.
const maxRecounted = 10_000

// Checker compares jobs with their indexes, and counts with leases.
type Checker struct {
	index *Index
	find  func(id urn.ID) *Item
	// leases contains the number of running jobs for each counter; nil until it is needed.
	leases map[counter]int
}

// NewChecker returns a checker. find returns a job, or nil.
func NewChecker(x *Index, find func(id urn.ID) *Item) *Checker { return &Checker{index: x, find: find} }

// Check returns the inconsistencies of an item, or of a row of this package.
func (c *Checker) Check(stored any) []string {
	switch r := stored.(type) {
	case *Item:
		return c.job(r)
	case *countRow:
		return c.counts(r)
	case *laneRow:
		if c.index.lanes.earliest(r.Lane) != r.Earliest || !c.contains(r.entries()) {
			return []string{fmt.Sprintf("%s: the turn of the group %s does not match its jobs", r.Lane.Queue, r.Lane.Group)}
		}
	case *btree.Page:
		return c.page(r)
	}
	return nil
}

func (c *Checker) contains(entries []entry) bool {
	return !slices.ContainsFunc(entries, func(e entry) bool { return !c.index.trees.Tree(e.tree).Has(e.key) })
}

// allEntries returns the entries that a job must have, including those in its lanes.
func (c *Checker) allEntries(j *Item) []entry {
	all, k := j.entries(), j.readyKey()
	if j.Status != Queued {
		return all
	}
	for _, in := range j.lanes() {
		if k.keyed() {
			all = append(all, entry{in.keyedTree(k), k})
		}
		if !k.keyed() || bytes.Equal(c.index.trees.Tree(in.keyedTree(k)).Seek(nil), k) {
			all = append(all, entry{in.tree(), k})
		}
	}
	return all
}

func (c *Checker) job(j *Item) (found []string) {
	expect := func(ok bool, otherwise string) {
		if !ok {
			found = append(found, fmt.Sprintf("%s: it is %s, but %s", j.ID, j.Status, otherwise))
		}
	}
	expect(c.contains(c.allEntries(j)), "it is missing from an index")
	expect(j.Status != Queued || !slices.ContainsFunc(j.lanes(), func(in lane) bool { return c.index.lanes.rows.Get(in.key()) == nil }), "its group has no turn")
	expect(!slices.ContainsFunc(j.counters(), func(name counter) bool { return *c.index.counts.of(name).of(j.Status) == 0 }), "it is not counted")
	return found
}

func (c *Checker) counts(r *countRow) (found []string) {
	if leases := c.leasesOf(r.Counter); r.Running != leases {
		found = append(found, fmt.Sprintf("%s%s: %d running jobs are counted, but there are %d leases", r.Counter.Queue, r.Counter.Schedule, r.Running, leases))
	}
	for _, status := range statuses {
		counted := *r.of(status)
		if r.Counter != (counter{Queue: r.Counter.Queue}) || counted > maxRecounted {
			continue
		}
		n, listed := 0, c.index.trees.Tree(tuple(treeQueue, r.Counter.Queue, status))
		for k := listed.Seek(nil); k != nil && n <= counted; k = listed.Seek(btree.After(k)) {
			n++
		}
		if n != counted {
			found = append(found, fmt.Sprintf("%s: the count of %d %s jobs is wrong", r.Counter.Queue, counted, status))
		}
	}
	return found
}

func (c *Checker) leasesOf(name counter) int {
	if c.leases != nil {
		return c.leases[name]
	}
	c.leases = map[counter]int{}
	leases := c.index.trees.Tree(tuple(treeLeases))
	for k := leases.Seek(nil); k != nil; k = leases.Seek(btree.After(k)) {
		if j := c.find(idIn(k[timeSize:])); j != nil {
			for _, counted := range j.counters() {
				c.leases[counted]++
			}
		}
	}
	return c.leases[name]
}

// idOffsets contains the position of the job in the keys of each kind of tree that lists jobs.
var idOffsets = map[string]int{
	treeStatus: 0, treeQueue: 0, treeOwner: 0, treeScope: 0, treeOrg: 0, treeLeases: timeSize, treeEnded: timeSize, treeLane: 1 + timeSize, treeKeyed: 1 + timeSize,
}

// page checks the first and the last key of a leaf. Keys that remain after their job has changed collect at the ends.
func (c *Checker) page(p *btree.Page) (found []string) {
	offset, listsJobs := idOffsets[key.DecodeParts(p.Tree).String()]
	if !listsJobs || !p.Leaf() || len(p.Keys) == 0 {
		return nil
	}
	for _, k := range slices.CompactFunc([][]byte{p.Keys[0], p.Keys[len(p.Keys)-1]}, bytes.Equal) {
		id := idIn(k[offset:])
		j := c.find(id)
		if j == nil || !slices.ContainsFunc(c.allEntries(j), func(e entry) bool { return bytes.Equal(e.tree, p.Tree) && bytes.Equal(e.key, k) }) {
			found = append(found, fmt.Sprintf("%s: it is in an index to which it does not belong", id))
		}
	}
	return found
}
