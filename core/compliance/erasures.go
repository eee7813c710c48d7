package compliance

import (
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
)

// checkErasure verifies that an erased principal has no personal data, also in a view of the past.
func checkErasure(c *checkRun, row any) {
	p := row.(*identity.Principal)
	if !erasure.IsErased(c.v.Now, p.ID) {
		return
	}
	if _, has := identifier.First(c.v, p.ID); has || p.DisplayName != "" || len(p.Metadata) > 0 {
		c.violation(p.ID, "it is erased, but has a name, metadata or an identifier")
	}
	if now, _ := identity.Find(c.v.Now, p.ID); now.Lifecycle != identity.Archived {
		c.violation(p.ID, "it is erased, but not archived")
	}
}
