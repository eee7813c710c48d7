package branches

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// rehearsal makes dry runs of the steps of a merge.
type rehearsal struct {
	*run
	changes map[urn.ID]*branch.Change
	// mentions and constraints are caches, by object and by type.
	mentions    map[urn.ID][]urn.ID
	constraints map[string][]unique.Info
}

func newRehearsal(r *run, changes []*branch.Change) *rehearsal {
	return &rehearsal{run: r, changes: byID(changes), mentions: map[urn.ID][]urn.ID{}, constraints: map[string][]unique.Info{}}
}

// dryRun reports the results that the steps would have.
func (r *rehearsal) dryRun(steps [][]branch.Item) error {
	merged, unchecked, err := r.rehearse(nil, steps)
	if err != nil {
		return err
	}
	if len(steps) > 1 || unchecked > 0 {
		r.command.PrintErrln("note: each step was checked without the changes of the earlier ones")
	}
	if unchecked > 0 {
		r.command.PrintErrf("note: only the merge can check %s that may depend on earlier steps\n", count(unchecked, "change"))
	}
	r.done.Merged = merged
	return r.report()
}

// rehearse makes a dry run of each step. A dry run lacks the changes of the earlier items, so an item counts as allowed if one of them
// can remove the reason for its refusal. unchecked is the number of such items.
func (r *rehearsal) rehearse(earlier []branch.Item, steps [][]branch.Item) (all branch.Merged, unchecked int, _ error) {
	all = branch.Merged{Items: []branch.MergeResult{}, DryRun: true}
	missing := r.changesOf(earlier)
	for len(steps) > 0 {
		step := steps[0]
		merged, _, err := r.sendStep(step, true)
		if r.isTooLarge(step, merged, err) {
			steps = halveFirst(steps)
			continue
		}
		if err != nil {
			return all, 0, nameObject(err)
		}

		lacked := slices.Clone(missing)
		for _, result := range merged.Items {
			change := r.changes[result.ID]
			if slices.ContainsFunc(lacked, func(other *branch.Change) bool { return r.mayAllow(other, change, fault.Code(result.Code)) }) {
				result = branch.MergeResult{ID: change.ID, Allowed: true, Result: change.Change}
				lacked = append(lacked, change)
				unchecked++
			}
			all.Items = append(all.Items, result)
		}

		all.SetFindings(slices.Concat(optional.Or(all.Findings, nil), optional.Or(merged.Findings, nil)))
		all.Public = cmp.Or(merged.Public, all.Public)
		missing, steps = append(missing, r.changesOf(step)...), steps[1:]
	}
	return all, unchecked, nil
}

func (r *rehearsal) changesOf(items []branch.Item) []*branch.Change {
	return slicesx.Map(items, func(item branch.Item) *branch.Change { return r.changes[item.ID] })
}

// checkLater returns an error if one of the steps after the first would fail.
func (r *rehearsal) checkLater(steps [][]branch.Item) error {
	merged, _, err := r.rehearse(steps[0], steps[1:])
	if err != nil {
		return err
	}
	refused := slices.DeleteFunc(merged.Items, func(result branch.MergeResult) bool { return result.Allowed })
	if len(refused) == 0 {
		return nil
	}
	ids := slicesx.Map(refused, func(result branch.MergeResult) string { return string(result.ID) })
	f := fault.New(fault.Code(refused[0].Code), "nothing was merged, since a later step would refuse %s; to merge the others, add --except %s",
		count(len(ids), "change"), strings.Join(ids, ","))
	f.Items = slicesx.Map(refused, func(result branch.MergeResult) fault.Item {
		return fault.Item{Parameter: string(result.ID), Code: result.Code, Detail: "would be refused with " + result.Code}
	})
	return f
}

// mayAllow reports whether an earlier change can remove the reason why a later one is refused with a code.
func (r *rehearsal) mayAllow(earlier, later *branch.Change, code fault.Code) bool {
	switch code {
	case fault.ValidationFailed:
		return earlier.Change == branch.Created && slices.Contains(r.mentionedBy(later), earlier.ID)
	case fault.PreconditionFailed:
		return later.Change == branch.Deleted && (cascades(earlier) || slices.Contains(r.mentionedBy(earlier), later.ID))
	case fault.AlreadyExists:
		return earlier.Change != branch.Created && earlier.Type == later.Type && mayFree(earlier, later, r.constraintsOf(later.Type))
	case fault.QuotaExceeded:
		return earlier.Change == branch.Deleted
	}
	return false
}

func (r *rehearsal) mentionedBy(c *branch.Change) []urn.ID {
	if _, known := r.mentions[c.ID]; !known {
		r.mentions[c.ID] = mentioned(c)
	}
	return r.mentions[c.ID]
}

// constraintsOf returns the unique constraints of a type, as far as the caller can read them.
func (r *rehearsal) constraintsOf(objectType string) []unique.Info {
	if _, known := r.constraints[objectType]; !known {
		listed, _ := unique.List.Call(r.command.Context(), r.runner, unique.TypeInput{Type: objectType}) // mayFree works without them
		r.constraints[objectType] = listed.Items
	}
	return r.constraints[objectType]
}

// mayFree reports whether an earlier change can free the unique values that a later one needs. In doubt, it can.
func mayFree(earlier, later *branch.Change, constraints []unique.Info) bool {
	dropped, _ := sides(earlier)
	_, taken := sides(later)
	for _, c := range constraints {
		for _, path := range c.Paths {
			name, _, _ := strings.Cut(strings.TrimPrefix(path, "data."), ".")
			if !plainWord.MatchString(name) || dropped[name] != nil && (len(c.Paths) > 1 || mayEqual(dropped[name], taken[name])) {
				return true
			}
		}
	}
	return len(constraints) == 0
}

// mayEqual reports false for two values that differ for each constraint. b is nil if the diff does not show it.
func mayEqual(a, b op.JSON) bool {
	return b == nil || a[0] == '{' || a[0] == '[' || strings.EqualFold(string(a), string(b))
}
