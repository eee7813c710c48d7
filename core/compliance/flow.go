package compliance

import "github.com/weir-store/weir/core/flow"

func checkFlow(c *checkRun, row any) {
	if id, problem := flow.Verify(c.v, row); problem != "" {
		c.violation(id, "%s", problem)
	}
}
