package compliance

import (
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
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

// isBeingErased reports whether an unfinished erasure has reached an entity. An erasure clears one table after another,
// so a text that two rows share can be left in only one of them.
func (c *checkRun) isBeingErased(id urn.ID) bool {
	subject, reached := state.ErasedWith(c.v.Now, id)
	return reached && !erasure.IsErased(c.v.Now, subject)
}
