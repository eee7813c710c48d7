package branches

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
)

// conditions writes the conditions that the merge of a draft checks again.
func (t *text) conditions(c *branch.Change) {
	for _, condition := range c.Conditions {
		filter := "the original is unchanged, since the draft has too many conditions"
		if condition.If != "" {
			filter = word(condition.If)
		}

		switch {
		case condition.Holds:
			t.line("  if %s", filter)
		case condition.If == "":
			t.line("  ! the original has changed, and the draft has too many conditions; undo the newest, or reject it")
		default:
			t.line("  ! no longer true, so you can only reject it: if %s", filter)
		}
	}
}

// checkConditions returns an error if a merge would refuse some changes because of their conditions, or because
// resolve both does not cover their conflicts.
func checkConditions(changes []*branch.Change, resolve string) error {
	failed := idsWhere(changes, func(c *branch.Change) bool {
		return slices.ContainsFunc(c.Conditions, func(condition objects.Condition) bool { return !condition.Holds })
	})
	if len(failed) > 0 && resolve != branch.ResolveReject {
		return fault.New(fault.PreconditionFailed,
			"nothing was merged, since a condition is no longer true for %s; to merge the others, add --except %s",
			count(len(failed), "object"), strings.Join(failed, ","))
	}

	set := idsWhere(changes, func(c *branch.Change) bool {
		return slices.ContainsFunc(c.Conflicts, func(conflict objects.Conflict) bool { return !conflict.Combines })
	})
	if len(set) > 0 && resolve == branch.ResolveBoth {
		return fault.New(fault.MergeConflict,
			"nothing was merged, since --resolve both does not cover all conflicts in %s; add --except %s",
			count(len(set), "object"), strings.Join(set, ","))
	}

	return nil
}
