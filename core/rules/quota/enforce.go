package quota

import (
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/urn"
)

// counts reports whether a key counts towards the quota of a membership's organization. Of an offered member, only the keys that
// are confined to it do.
func counts(v state.View, c *apikey.Credential, m *tenancy.Membership, at state.Time) bool {
	return c.OrgID == m.ScopeID || m.IsAccepted(v, at)
}

// Enforce rejects a command that exceeds a quota, or adds a warning if the quota is soft. Only metrics that the command increased
// are checked, so an organization that already exceeds a quota can still do everything else.
func Enforce(tx *op.Tx) *fault.Fault {
	return rules.CheckWithinBudget(tx, func() *fault.Fault { return EnforceFrom(tx, 0) })
}

// EnforceFrom checks the audit records of a running command from a position on. It lets a handler leave out one of many changes.
func EnforceFrom(tx *op.Tx, first int) *fault.Fault {
	var a additions
	records := tx.Records()[first:]
	for i := range records {
		a.addRecord(tx, &records[i])
	}

	if f := EnforceStored(tx); f != nil {
		return f
	}

	var budget shareBudget
	for _, s := range a.order {
		var f *fault.Fault
		switch {
		case tx.Caller.ID == op.System && feature.QuotaExemptions.Enabled(tx):
			// A limit must not stop an erasure that names a successor.
		case s.metric == "":
			f = checkShares(tx, s.scope, s.objectType, a.added[s], &budget)
		default:
			f = checkCounted(tx, s.scope, s.metric, a.added[s], &budget)
		}
		if f != nil {
			return f
		}
	}

	return nil
}

func checkCounted(tx *op.Tx, org urn.ID, metric string, added int64, b *shareBudget) *fault.Fault {
	ls := limitsOf(tx, org, tx.Time())
	l, ok := ls.of(metric)
	if !ok {
		return nil
	}
	if metric == Objects {
		if f := b.spendForPlan(tx, org, ls); f != nil {
			return f
		}
	}
	n := used(tx, org, metric, tx.Time(), Most+added)
	if l.Refuses(n) {
		return l.Refusal(n - added)
	}
	l.Observe(tx, org, n)
	return nil
}

// addition is a metric of an organization, or the shares of one type in any scope.
type addition struct {
	scope              urn.ID
	metric, objectType string
}

// additions counts the rows that a command adds.
type additions struct {
	added map[addition]int64
	order []addition
}

func (a *additions) add(s addition) bool {
	if a.added == nil {
		a.added = map[addition]int64{}
	}
	a.added[s]++
	if a.added[s] == 1 {
		a.order = append(a.order, s)
	}
	return true
}

func (a *additions) addShare(p *tenancy.Projection) bool {
	return a.add(addition{scope: p.ScopeID, metric: Objects}) && a.add(addition{scope: p.ScopeID, objectType: p.ObjectType})
}

// addKey adds a new key to the organizations that it counts for. Below feature.FormerMemberKeys, these include the ones
// that its principal has left.
func (a *additions) addKey(tx *op.Tx, c *apikey.Credential) {
	orgs := slices.Clone(tenancy.OrgIDs(tx, c.PrincipalID, consent.TrustsAll(tx)))
	if at, known := slices.BinarySearch(orgs, c.OrgID); !known && urn.IsValid(c.OrgID, urn.PrefixOrg) {
		orgs = slices.Insert(orgs, at, c.OrgID)
	}
	for _, org := range orgs {
		for _, m := range tenancy.Held(tx, org, c.PrincipalID) {
			left := m.Status == tenancy.StatusRevoked && feature.FormerMemberKeys.Enabled(tx)
			if !left && counts(tx, c, m, tx.Time()) {
				a.add(addition{scope: org, metric: Keys})
			}
		}
	}
}

func (a *additions) addRecord(tx *op.Tx, r *op.Record) {
	add := func(org urn.ID, metric string) bool { return a.add(addition{scope: org, metric: metric}) }
	switch after := r.After.(type) {
	case *tenancy.Membership:
		// A change of role replaces a membership and does not add a member.
		before, ok := r.Before.(*tenancy.Membership)
		joins := after.Live(tx.Time()) && after.Replaces == "" && (!ok || !before.Live(tx.Time()))
		if joins {
			add(after.ScopeID, Members)
		}
		if (joins || ok && before.OfferedBy != "" && after.Live(tx.Time())) && after.IsAccepted(tx, tx.Time()) { // keys count from the acceptance on
			if _, limited := limitsOf(tx, after.ScopeID, tx.Time()).of(Keys); limited {
				apikey.EachLive(tx, after.PrincipalID, tx.Time(), func(*apikey.Credential) bool { return add(after.ScopeID, Keys) })
			}
		}
	case *tenancy.Projection:
		if before, ok := r.Before.(*tenancy.Projection); after.Live() && (!ok || !before.Live()) {
			a.addShare(after)
		}
	case *invitation.Row:
		if r.Before == nil {
			add(after.OrgID, Invitations)
		}
	case *apikey.Credential:
		if r.Before == nil {
			a.addKey(tx, after)
		}
	default:
		if objects.Returned(r) {
			tenancy.Shares(tx, r.TargetID).Each(func(p *tenancy.Projection) bool {
				state.Charge(tx, state.RecordWork)
				return !p.Live() || isEnded(tx, p.ScopeID) || a.addShare(p)
			})

			a.addGranted(tx, r.TargetID)
		}
	}
}

// isEnded reports whether a scope is archived. Its shares cannot be ended, so its limits must not prevent the restore of an object.
func isEnded(tx *op.Tx, scope urn.ID) bool {
	h, ok := tenancy.Find(tx, scope)
	return ok && h.Archived && feature.QuotaExemptions.Enabled(tx)
}
