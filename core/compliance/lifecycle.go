package compliance

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/storage/key"
)

// checkPurges reads no version in a cluster that does not seal.
func checkPurges(c *checkRun) bool {
	return !objects.SealingOf(c.v).On || forRows(func(c *checkRun, row any) {
		if x, ok := row.(*objects.Version); ok {
			if problem := lifecycle.Verify(c.v.Now, x.ObjectID, x.Number); problem != "" {
				c.violation(x.ObjectID, "%s", problem)
			}
		}
	}, key.ObjectVersion)(c)
}
