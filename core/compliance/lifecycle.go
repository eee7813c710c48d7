package compliance

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/lifecycle"
)

func checkPurge(c *checkRun, row any) {
	if x, ok := row.(*objects.Version); ok {
		if problem := lifecycle.Verify(c.v.Now, x.ObjectID, x.Number); problem != "" {
			c.violation(x.ObjectID, "%s", problem)
		}
	}
}
