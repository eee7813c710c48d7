package index

import (
	"testing"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

func TestCheckerFindsDamage(t *testing.T) {
	j := &Item{ID: "job_01890a5d0c1e7000a000000000000070", OwnerID: "alice", Queue: "q", Group: "g", Name: "n", Status: Queued, ConcurrencyKey: "k", AvailableAt: 1}
	for name, damage := range map[string]func(x *Index){
		"none":           func(*Index) {},
		"count":          func(x *Index) { x.counts.edit(counter{Queue: j.Queue}).Queued++ },
		"count of a key": func(x *Index) { x.counts.edit(counter{Queue: j.Queue, Group: j.Group, Key: digestOf("k")}).Running++ },
		"missing entry":  func(x *Index) { x.trees.Tree(j.lanes()[1].tree()).Remove(j.readyKey()) },
		"stale entry":    func(x *Index) { x.trees.Tree(tuple(treeStatus, Dead)).Add(idKey(j.ID)) },
	} {
		tx := state.NewBatch(nil, state.Head{}, nil).Begin(1, nil)
		x := Open(tx)
		x.Add(j)
		x.Flush(tx)
		damage(x)
		x.Flush(tx)
		checker, at := NewChecker(Open(tx), func(urn.ID) *Item { return j }), state.ScanPosition{Budget: 100}
		found := checker.Check(j)
		for _, space := range []key.Space{key.JobCount, key.JobLane, key.JobIndex} {
			at.Walk(tx, space, func(_ key.Key, _ []byte, row any) { found = append(found, checker.Check(row)...) }, func(i state.Inconsistency) { t.Error(i) })
		}
		if (len(found) == 0) != (name == "none") {
			t.Errorf("%s: found %q", name, found)
		}
	}
}
