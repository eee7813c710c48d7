package guards

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
)

// ofStages returns a finding for each value of the condition stage that only resembles a stage of a pipeline.
func (e *ruleExaminer) ofStages(r *examinedRule) (all []finding) {
	for i, stage := range r.values("stage") {
		if e.stages == nil {
			e.stages = visibleStages(e.v)
		}

		meant, ok := closestName(stage, e.stages)
		if !ok || slices.Contains(e.stages, stage) {
			continue
		}

		all = append(all, finding{
			Code: "stage-unknown", Pointer: r.pointer("stage", i),
			Detail: fmt.Sprintf("none of your pipelines has the stage %q", stage),
			Fix:    fmt.Sprintf("write the stage %q", meant),
		})
	}

	return all
}

// visibleStages returns the stages of the pipelines that pipeline.list returns to the caller. It returns none if they
// do not fit on one page, since a further one could have any stage.
func visibleStages(v *op.View) []string {
	names := []string{}
	in := record.ListInput{}
	if !op.Authorize(flow.List.Operation, *v, in).Allowed {
		return names
	}

	out, err := flow.List.Answer(v, in)
	page, ok := out.(op.Page[flow.Pipeline])
	if err != nil || !ok || page.HasMore {
		return names
	}

	for _, p := range page.Items {
		for _, stage := range p.Stages {
			names = append(names, stage.Name)
		}
	}

	return names
}
