package compliance

import (
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/state"
)

func checkWebhook(c *checkRun, row any) {
	e := row.(*webhook.Endpoint)
	if _, erased := state.ErasedWith(c.v.Now, e.ID); e.URL == "" && !erased || len(e.Secrets) == 0 {
		c.violation(e.ID, "it has no URL or no secret")
	}
	if _, ok := identity.Find(c.v, e.OwnerID); !ok {
		c.violation(e.ID, "its owner %s does not exist", e.OwnerID)
	}
	// Positions have no history.
	_, positioned := webhook.ProgressOf(c.v.Now, e.ID)
	if now, ok := webhook.Find(c.v.Now, e.ID); ok && positioned == (now.Status == webhook.Archived) {
		c.violation(e.ID, "it is %s, but a webhook must have a position exactly until it is archived", now.Status)
	}
}
