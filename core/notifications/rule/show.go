package rule

import (
	"github.com/weir-store/weir/core/notifications/backlog"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
)

// Backlog describes the events that wait for the rules of one owner in one organization.
type Backlog struct {
	Since        state.Time `json:"since" doc:"the time since which events wait"`
	LimitedUntil state.Time `json:"limited_until,omitempty" doc:"when the limit on recipients has room again; absent if the events only wait for their turn"`
	Events       int        `json:"events,omitempty" doc:"the number of waiting events; only for the owner and cluster administrators"`
	Dropped      int        `json:"dropped,omitempty" doc:"the number of events that did not fit into the backlog; only for the owner and cluster administrators"`
}

// Account returns the owner and the organization whose limits apply to the rule.
func (r Rule) Account() growth.Account { return growth.Account{Owner: r.OwnerID, Org: r.OrgID} }

// withBacklog returns the rule with the current backlog of its account.
func (r Rule) withBacklog(v *op.View) Rule {
	b, ok := backlog.Of(v.Now, r.Account())
	if !ok || r.Status != Active {
		return r
	}
	r.Backlog = &Backlog{Since: b.Since, LimitedUntil: growth.Recipients.Until(v.Now, v.Time, r.Account())}
	if v.Caller.ID == r.OwnerID || v.Caller.Holds(op.Administer) { // the events can belong to other scopes
		r.Backlog.Events, r.Backlog.Dropped = b.Events, b.Dropped
	}
	return r
}

// withoutContent returns the rule for a cluster administrator that does not manage it.
func (r Rule) withoutContent() Rule {
	r.Settings = Settings{Name: r.Name, ScopeID: r.ScopeID, OrgID: r.OrgID, Status: r.Status, EventTypes: []string{}, Channels: r.Channels}
	return r
}
