package branches

import (
	"slices"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// group has the changes of one request, or with an empty ID those that share no request with another change.
type group struct {
	request string
	changes []*branch.Change
}

// byRequest puts each change into the group of the newest request that it shares with another one. The group without
// an ID is the last.
func byRequest(changes []*branch.Change) (groups []*group) {
	changed := map[string]map[urn.ID]bool{}
	for _, c := range changes {
		for _, r := range c.Requests {
			if changed[r.RequestID] == nil {
				changed[r.RequestID] = map[urn.ID]bool{}
			}
			changed[r.RequestID][c.ID] = true
		}
	}

	byID := map[string]*group{"": {}}
	for _, c := range changes {
		request := ""
		for _, r := range c.Requests {
			if r.RequestID != "" && len(changed[r.RequestID]) > 1 {
				request = r.RequestID
			}
		}

		if byID[request] == nil {
			byID[request] = &group{request: request}
			groups = append(groups, byID[request])
		}
		byID[request].changes = append(byID[request].changes, c)
	}

	if separate := byID[""]; len(separate.changes) > 0 {
		groups = append(groups, separate)
	}

	return groups
}

// entry has changes that differ only in their objects.
type entry struct {
	body    string
	changes []*branch.Change
}

// fold returns the entries for some changes, in the order of the first change of each.
func fold(changes []*branch.Change, bodyOf func(*branch.Change) string) (entries []*entry) {
	known := map[[3]string]*entry{}
	for _, c := range changes {
		key := [3]string{c.Change, c.Type, bodyOf(c)}
		if known[key] == nil {
			known[key] = &entry{body: key[2]}
			entries = append(entries, known[key])
		}
		known[key].changes = append(known[key].changes, c)
	}

	return entries
}

// splitCommands returns a finding for each atomic command of which a merge takes only a part. A dry run cannot
// replace it, since the node sees one step and reports one object for each item.
func splitCommands(all []*branch.Change, isMerged func(*branch.Change) bool) (found []op.GuardFinding) {
	merged := map[uint64]urn.ID{}
	for _, c := range slices.Backward(all) {
		for _, r := range c.Requests {
			if r.Command != 0 && isMerged(c) {
				merged[r.Command] = c.ID
			}
		}
	}

	for _, c := range all {
		for _, r := range c.Requests {
			if id, isSplit := merged[r.Command]; isSplit && !isMerged(c) {
				found = append(found, branch.Split{LeftOut: c.ID}.Finding(id))
				delete(merged, r.Command)
			}
		}
	}

	isLeftOut := func(c *branch.Change) bool { return !isMerged(c) }
	long := slices.IndexFunc(all, func(c *branch.Change) bool { return c.MoreRequests && isMerged(c) })
	if long >= 0 && slices.ContainsFunc(all, isLeftOut) {
		found = append(found, branch.Split{}.Finding(all[long].ID))
	}

	return found
}
