package compliance

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// checkLevel compares the level that enables operations with the one that keeps older releases from opening the data. The latter has no history.
func checkLevel(c *checkRun) bool {
	c.result.Checked++
	if head, err := state.LoadHead(c.v.Now); err != nil {
		c.result.violation(err.Error())
	} else if level := c.v.Now.FeatureLevel(); head.Format != level {
		c.violation(system.Entity, "it is at feature level %d, but its data have the format of level %d", level, head.Format)
	}
	return true
}
