package branches

import (
	"maps"
	"regexp"
	"slices"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// maxItems is the number of items in one call of environment.merge.
const maxItems = 500

// plan divides changes into the items of several calls. resolve is the value of the flag.
func plan(changes []*branch.Change, resolve string) (steps [][]branch.Item) {
	var size uint64
	for _, change := range inMergeOrder(changes) {
		item := branch.Item{ID: change.ID, State: change.State}
		if resolve == branch.ResolveReject || len(change.Conflicts) > 0 {
			item.Resolve = resolve
		}
		if len(steps) == 0 || len(steps[len(steps)-1]) == maxItems || size+change.Size > branch.MaxBytes {
			steps, size = append(steps, nil), 0
		}
		steps[len(steps)-1] = append(steps[len(steps)-1], item)
		size += change.Size
	}
	return steps
}

// inMergeOrder returns the changes in an order that keeps references valid after each of them: new objects follow their targets, updates
// follow the new objects, and deletions come last and precede their targets.
func inMergeOrder(changes []*branch.Change) []*branch.Change {
	byKind := map[string][]*branch.Change{}
	for _, change := range changes {
		byKind[change.Change] = append(byKind[change.Change], change)
	}
	deleted := targetsFirst(byKind[branch.Deleted])
	slices.Reverse(deleted)
	return slices.Concat(targetsFirst(byKind[branch.Created]), byKind[branch.Changed], deleted)
}

var objectID = regexp.MustCompile(urn.PrefixObject + `_[0-9a-f]{32}`)

// targetsFirst sorts creations or deletions so that each follows the others whose IDs are in its data, unless they form a cycle.
func targetsFirst(changes []*branch.Change) (sorted []*branch.Change) {
	waiting := make(map[urn.ID]*branch.Change, len(changes))
	for _, change := range changes {
		waiting[change.ID] = change
	}
	var add func(id urn.ID)
	add = func(id urn.ID) {
		change := waiting[id]
		if change == nil {
			return
		}
		delete(waiting, id)
		for _, members := range []map[string]op.JSON{change.Added, change.Removed} {
			for _, name := range slices.Sorted(maps.Keys(members)) {
				for _, target := range objectID.FindAll(members[name], -1) {
					add(urn.ID(target))
				}
			}
		}
		sorted = append(sorted, change)
	}
	for _, change := range changes {
		add(change.ID)
	}
	return sorted
}
