package compliance

import "github.com/weir-store/weir/core/flow"

func checkFlow(c *checkRun, row any) {
	if stage, ok := row.(*flow.ObjectStage); ok && stage.Reason == "" && c.isBeingErased(stage.ID) {
		row = stage.WithReasonOfMove(c.v)
	}

	if id, problem := flow.Verify(c.v, row); problem != "" {
		c.violation(id, "%s", problem)
	}
}
