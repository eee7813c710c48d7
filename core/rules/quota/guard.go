package quota

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/urn"
)

// retryAfter is the Retry-After for a rejected command, in seconds.
const retryAfter = 60

// shared reports whether a projection is live and its object is active.
func shared(v state.View, p *tenancy.Projection) bool {
	if !p.Live() {
		return false
	}
	h, ok := objects.Find(v, p.ObjectID)
	return ok && h.Lifecycle == objects.Active
}

// counts reports whether a key counts towards the quota of a membership's organization. Of an offered member, only the keys that
// are confined to it do.
func counts(v state.View, c *apikey.Credential, m *tenancy.Membership, at state.Time) bool {
	return c.OrgID == m.ScopeID || m.IsAccepted(v, at)
}

// Guard rejects a command that makes an organization exceed one of its quotas, or adds a warning if
// the quota is soft. Only metrics that the command increased are checked, so an organization that
// already exceeds a quota can still do everything else.
func Guard(tx *op.Tx) error {
	type sum struct {
		org    urn.ID
		metric string
	}
	added := map[sum]int64{}
	var order []sum
	add := func(org urn.ID, metric string) bool {
		s := sum{org, metric}
		if added[s]++; added[s] == 1 {
			order = append(order, s)
		}
		return true
	}
	records := tx.Records()
	for i := range records {
		switch after := records[i].After.(type) {
		case *tenancy.Membership:
			// A change of role replaces a membership and does not add a member.
			before, ok := records[i].Before.(*tenancy.Membership)
			joins := after.Live(tx.Time()) && after.Replaces == "" && (!ok || !before.Live(tx.Time()))
			if joins {
				add(after.ScopeID, Members)
			}
			if (joins || ok && before.OfferedBy != "" && after.Live(tx.Time())) && after.IsAccepted(tx, tx.Time()) { // keys count from the acceptance on
				if r, ok := find(tx, after.ScopeID); ok && r.Keys != nil {
					apikey.EachLive(tx, after.PrincipalID, tx.Time(), func(*apikey.Credential) bool { return add(after.ScopeID, Keys) })
				}
			}
		case *tenancy.Projection:
			if before, ok := records[i].Before.(*tenancy.Projection); after.Live() && (!ok || !before.Live()) {
				add(after.ScopeID, Objects)
			}
		case *invitation.Row:
			if records[i].Before == nil {
				add(after.OrgID, Invitations)
			}
		case *apikey.Credential:
			if records[i].Before == nil {
				tenancy.EachHeld(tx, after.PrincipalID, func(m *tenancy.Membership) bool { return !counts(tx, after, m, tx.Time()) || add(m.ScopeID, Keys) })
			}
		default:
			if objects.Returned(&records[i]) {
				tenancy.Shares(tx, records[i].TargetID).Each(func(p *tenancy.Projection) bool { return !p.Live() || add(p.ScopeID, Objects) })
			}
		}
	}
	for _, s := range order {
		r, ok := find(tx, s.org)
		if !ok || r.limit(s.metric) == nil {
			continue
		}
		limit := *r.limit(s.metric)
		n := used(tx, s.org, s.metric, tx.Time(), limit+1)
		switch {
		case n <= limit:
		case slices.Contains(r.Soft, s.metric):
			tx.Exceed(op.Excess{Metric: s.metric, Limit: limit})
		default:
			return exceeded(s.metric, limit).With("used", used(tx, s.org, s.metric, tx.Time(), Most)-added[s]).With("retry_after", int64(retryAfter))
		}
	}
	return nil
}

func exceeded(metric string, limit int64) *fault.Fault {
	return fault.New(fault.QuotaExceeded, "the organization can have at most %d %s; remove one or ask for a higher quota", limit, metric).
		With("metric", metric).With("limit", limit)
}
