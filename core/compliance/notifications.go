package compliance

import (
	"slices"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/urn"
)

func checkNotificationRule(c *checkRun, row any) {
	r := row.(*rule.Rule)
	switch to := r.Recipients; {
	case len(to.Principals)+len(to.Roles) == 0:
		c.violation(r.ID, "it has no recipient")
	case r.ScopeID == "" && (len(to.Roles) > 0 || !slices.Equal(to.Principals, []urn.ID{r.OwnerID})):
		c.violation(r.ID, "it has no scope, but notifies others than its owner")
	}
	if len(r.EventTypes) == 0 || len(r.Channels) == 0 {
		c.violation(r.ID, "it has no event type or no channel")
	}
	if e, ok := webhook.Find(c.v, r.WebhookID); slices.Contains(r.Channels, rule.Webhook) && (!ok || e.OwnerID != r.OwnerID && e.OrgID+r.OrgID == "") { // in an organization, either can be transferred
		c.violation(r.ID, "it has the channel webhook, but no endpoint of its owner")
	}
}
