package notifications

import (
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
)

// Reaches reports whether a rule may notify the caller of a view of an event. r is nil for a built-in notification. A grant
// that the caller has not accepted counts only for a rule of its own that names the scope or the organization.
func Reaches(v *op.View, r *rule.Rule, e *events.Event) bool {
	switch {
	case !feature.Offers.Enabled(v.Now):
		return events.Visible(v, e)
	case r == nil:
		member := *v
		member.Caller.Permissions = nil // otherwise any principal could notify an auditor by offering it a role
		return events.Accepted(&member, e)
	case r.ExcludeActor && e.ActorID == v.Caller.ID, !owned.Counts(v, r.OwnerID, r.OrgID):
		return false
	case r.OwnerID != v.Caller.ID:
		return rule.AcceptsTexts(v, r.ScopeID) && events.Visible(v, e)
	case r.ScopeID != "" || r.OrgID != "":
		return events.Visible(v, e)
	}
	return events.Accepted(v, e)
}
