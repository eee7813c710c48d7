package compliance

import (
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/state"
)

func checkPlugin(c *checkRun, row any) {
	p := row.(*integrations.Row)
	if _, erased := state.ErasedWith(c.v.Now, p.ID); erased {
		return
	}
	if problem := integrations.Verify(c.v, p); problem != "" {
		c.result.violation(string(p.ID) + ": " + problem)
	}
}

func checkListing(c *checkRun, row any) {
	l := row.(*marketplace.Row)
	if problem := marketplace.VerifyRow(c.v, l); problem != "" {
		c.result.violation(string(l.ID) + ": " + problem)
	}
}
