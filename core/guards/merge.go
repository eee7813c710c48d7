package guards

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// ofSplitCommands returns a finding for each atomic command of which a merge takes only a part.
func ofSplitCommands(v *op.View, in branch.MergeInput, out branch.Merged) (found []finding) {
	for _, s := range branch.Splits(v, in, out) {
		found = append(found, s.Finding(in.Items[s.Index].ID))
	}

	return found
}

// ofUncheckedCascades returns a finding for the first deletion whose referrers were not compared with the review.
func ofUncheckedCascades(out branch.Merged) []finding {
	isUnchecked := func(r branch.MergeResult) bool { return r.Referrers != nil && r.Referrers.Unchecked }
	i := slices.IndexFunc(out.Items, isUnchecked)
	if i < 0 {
		return nil
	}

	return []finding{{
		Code: "referrers-unchecked", Pointer: fmt.Sprintf("/items/%d", i),
		Detail: "the deletions have too many referrers to compare them all with the review, so later ones may be deleted too",
		Fix:    "merge fewer deletions at once, or delete some of their referrers first",
	}}
}

// ofProposedScopes returns one finding if a promotion does not share some new objects as they have proposed.
func ofProposedScopes(v *op.View, in flow.PromoteInput, promoted []urn.ID) []finding {
	var ignored []urn.ID
	for _, id := range promoted {
		d := objects.DestinationOf(v.Now, id)
		if d.ScopeID != "" && (d.ScopeID != in.ScopeID || cmp.Or(d.Level, "read") != cmp.Or(in.Level, "read")) {
			ignored = append(ignored, id)
		}
	}

	if len(ignored) == 0 {
		return nil
	}

	objectsNamed := string(ignored[0])
	if len(ignored) > 1 {
		objectsNamed += fmt.Sprintf(" and %d more", len(ignored)-1)
	}

	return []finding{{
		Code:    "proposed-scope-ignored",
		Pointer: "/scope_id",
		Detail:  "the promotion ignores the scope and the level that were proposed for " + objectsNamed,
		Fix:     "use environment.merge with proposed_scopes, or share a promoted object with scope.project",
	}}
}
