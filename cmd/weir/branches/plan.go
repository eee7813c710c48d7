package branches

import (
	"maps"
	"regexp"
	"slices"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// maxItems is the number of items in one call of environment.merge.
const maxItems = 500

// plan divides changes into the items of several calls, each of which has room to compare its referrers with the
// review. resolve is the value of the flag.
func plan(changes []*branch.Change, resolve string) (steps [][]branch.Item) {
	var size, referrers uint64
	for _, change := range inMergeOrder(changes) {
		item := branch.Item{ID: change.ID, State: change.State}
		if resolve == branch.ResolveReject || len(change.Conflicts) > 0 {
			item.Resolve = resolve
		}

		var cascaded uint64
		if change.Referrers != nil && resolve != branch.ResolveReject {
			cascaded = change.Referrers.Count
		}

		isFull := size+change.Size > branch.MaxBytes || referrers+cascaded > references.MaxListed
		if len(steps) == 0 || len(steps[len(steps)-1]) == maxItems || isFull {
			steps = append(steps, nil)
			size = 0
			referrers = 0
		}

		steps[len(steps)-1] = append(steps[len(steps)-1], item)
		size += change.Size
		referrers += cascaded
	}

	return steps
}

func halveFirst(steps [][]branch.Item) [][]branch.Item {
	half := len(steps[0]) / 2
	return slices.Concat([][]branch.Item{steps[0][:half], steps[0][half:]}, steps[1:])
}

// inMergeOrder returns the changes in an order that keeps references valid after each of them: new objects follow their targets, updates
// follow the new objects, and deletions precede their targets. Deletions come first, which frees their unique values. They come last if
// they cascade, or if a change that is not among the first ones mentions their object.
func inMergeOrder(changes []*branch.Change) []*branch.Change {
	byKind := map[string][]*branch.Change{}
	needed := map[urn.ID]bool{}
	need := func(change *branch.Change) {
		for _, id := range mentioned(change) {
			needed[id] = true
		}
	}
	for _, change := range changes {
		byKind[change.Change] = append(byKind[change.Change], change)
		if change.Change != branch.Deleted {
			need(change)
		}
	}
	var first, last []*branch.Change
	for _, change := range slices.Backward(targetsFirst(byKind[branch.Deleted])) {
		if cascades(change) || needed[change.ID] {
			last = append(last, change)
			need(change)
		} else {
			first = append(first, change)
		}
	}
	return slices.Concat(first, targetsFirst(byKind[branch.Created]), byKind[branch.Changed], last)
}

// targetsFirst sorts creations or deletions so that each follows the others whose IDs are in its data, unless they form a cycle.
func targetsFirst(changes []*branch.Change) (sorted []*branch.Change) {
	waiting := byID(changes)
	var add func(id urn.ID)
	add = func(id urn.ID) {
		change := waiting[id]
		if change == nil {
			return
		}
		delete(waiting, id)
		for _, target := range mentioned(change) {
			add(target)
		}
		sorted = append(sorted, change)
	}
	for _, change := range changes {
		add(change.ID)
	}
	return sorted
}

func byID(changes []*branch.Change) map[urn.ID]*branch.Change {
	all := make(map[urn.ID]*branch.Change, len(changes))
	for _, change := range changes {
		all[change.ID] = change
	}
	return all
}

func cascades(c *branch.Change) bool { return c.Cascades != nil && *c.Cascades }

// sides returns the old and the new values of the members that a change affects.
func sides(c *branch.Change) (before, after map[string]op.JSON) {
	before, after = map[string]op.JSON{}, map[string]op.JSON{}
	maps.Copy(before, c.Removed)
	maps.Copy(after, c.Added)
	for name, values := range c.Changed {
		before[name], after[name] = values.Old, values.New
	}
	return before, after
}

var objectID = regexp.MustCompile(urn.PrefixObject + `_[0-9a-f]{32}`)

// mentioned returns the IDs of objects in the old and the new values of a change.
func mentioned(c *branch.Change) (ids []urn.ID) {
	before, after := sides(c)
	for _, members := range []map[string]op.JSON{before, after} {
		for _, name := range slices.Sorted(maps.Keys(members)) {
			for _, id := range objectID.FindAll(members[name], -1) {
				ids = append(ids, urn.ID(id))
			}
		}
	}
	return ids
}
