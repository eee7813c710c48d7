package undo

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
)

// certainCauses are the conflicts of the mode fields that no earlier step can solve.
var certainCauses = []string{
	"command-outside", "field-changed", "field-too-large", "field-too-many-versions", "object-changed-since",
	"object-moved", "rollback-setting-changed", "rollback-undone-again",
	"rollback-publishes-data", "rollback-publishes-hidden", "rollback-publishes-share", "rollback-publishes-type",
}

// checkSteps returns an error if a rollback in several steps would stop at a later change of an entity. The dry run of a step lacks
// the effects of the earlier ones, so other refusals are not certain, and neither are the ones for entities that another step restores.
// In the mode fields, the dry run does not check the changes that depend on another step.
func (r *request) checkSteps(byField bool) error {
	restored := map[urn.ID]bool{}
	for _, undone := range r.preview.Ranges {
		restored[undone.TargetID] = true
	}
	certain := slices.DeleteFunc(r.conflicts(), func(why temporal.Reason) bool {
		isLater := strings.Contains(why.Detail, "was changed later") || verbs.IsLaterDeletion(why.Detail)
		if byField {
			return !isLater && !slices.Contains(certainCauses, why.Cause)
		}

		return restored[why.TargetID] || !isLater
	})
	if r.oneStep || len(certain) == 0 {
		return nil
	}
	return r.conflict("nothing was undone", certain)
}

// conflicts returns the reasons of the preview that are conflicts, one for each entity.
func (r *request) conflicts() (reasons []temporal.Reason) {
	seen := map[urn.ID]bool{"": true}
	for _, why := range r.preview.Reasons {
		if why.Code == string(fault.RollbackConflict) && !seen[why.TargetID] {
			seen[why.TargetID], reasons = true, append(reasons, why)
		}
	}
	return reasons
}

// explain returns the error of the rollback. A conflict names its entities, and no option that weir undo lacks.
func (r *request) explain(err error) error {
	f, ok := fault.Of(err)
	if !ok || !verbs.MayYieldToFields(f) {
		return err
	}

	verbs.SuggestFields(f, r.fieldsHelp)
	if f.Code != fault.RollbackConflict {
		return err
	}

	if reasons := r.conflicts(); len(reasons) > 0 {
		return r.conflict("the request cannot be undone as a whole", reasons)
	}

	f.Detail = withoutAdvice(f.Detail)

	return err
}

func (r *request) conflict(result string, reasons []temporal.Reason) error {
	paths, _ := conflictingPaths(&r.preview)
	f := fault.New(fault.RollbackConflict, "%s, because of %s", result, count(len(reasons), "conflict"))
	for _, why := range reasons[:min(len(reasons), maxShown)] {
		f = f.At(fault.Item{Parameter: string(why.TargetID), Code: why.Code, Detail: problemOf(why, paths)})
	}

	verbs.SuggestFields(f, r.fieldsHelp)

	return f
}
