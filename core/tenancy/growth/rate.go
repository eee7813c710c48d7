package growth

import (
	"math"
	"math/bits"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const (
	// burst is the part of an hour whose budget can be spent at once.
	burst = state.Hour / 4
	// maxDebt bounds the wait after one large item under a small limit.
	maxDebt = state.Day
)

// Rate limits the units in an hour, with the generic cell rate algorithm. Work is checked before and charged after it is done,
// so an item of any size passes, and the account then waits longer.
type Rate struct{ metric }

// Until returns the time from which an account can spend again, or 0 if it can now.
func (r *Rate) Until(v state.View, now state.Time, a Account) state.Time {
	until, _ := r.exhausted(v, now, a)
	return until
}

// Room returns the number of units that an account can spend before it has to wait.
func (r *Rate) Room(v state.View, now state.Time, a Account) int64 {
	room := int64(math.MaxInt64)
	if !r.applies(v, now, a.Owner) {
		return room
	}
	for _, s := range r.subjects(v, Account{Owner: a.payer(v, now), Org: a.Org}) {
		left := burst - r.usageOf(v, s.id).debt(now, s.limit)
		if left <= 0 {
			return 0
		}
		room = min(room, int64(scale(left-1, s.limit, int64(state.Hour)))+1)
	}
	return room
}

// Check returns the fault rate-limited if an account cannot spend now.
func (r *Rate) Check(v state.View, now state.Time, a Account) *fault.Fault {
	until, s := r.exhausted(v, now, a)
	if until == 0 {
		return nil
	}
	wait := int64((until - now + state.Second - 1) / state.Second)
	return fault.New(fault.RateLimited, "%s is limited to %d %s in an hour, and to a quarter of that at once; try again in %d s, or ask a cluster administrator to raise %s",
		s.noun(), s.limit, r.noun, wait, r.setting(s.org)).With("policy", r.setting(s.org)).With("limit", s.limit).With("retry_after", wait)
}

// exhausted returns the part of an account that has to wait longest, and the end of its wait.
func (r *Rate) exhausted(v state.View, now state.Time, a Account) (until state.Time, longest subject) {
	for _, s := range r.subjects(v, Account{Owner: a.payer(v, now), Org: a.Org}) {
		if at := r.usageOf(v, s.id).until(now, s.limit); at > until {
			until, longest = at, s
		}
	}
	if until == 0 || !r.applies(v, now, a.Owner) {
		return 0, subject{}
	}
	return until, longest
}

// Spend charges units to an account.
func (r *Rate) Spend(tx *op.Tx, a Account, units int64) { r.spend(tx.Tx, a, units) }

func (r *Rate) spend(tx *state.Tx, a Account, units int64) {
	if units <= 0 {
		return
	}
	now := tx.Time()
	limited := r.applies(tx, now, a.Owner)
	for _, s := range r.subjects(tx, Account{Owner: a.payer(tx, now), Org: a.Org}) {
		u := r.usageOf(tx, s.id)
		u.advance(now)
		u.Used += units
		if limited {
			u.RepaidAt, u.Limit = now+min(u.debt(now, s.limit)+scale(state.Hour, units, s.limit), maxDebt), s.limit
		}
		table.Put(tx, u)
	}
}

// Payer returns the name of the budget that a principal uses; the ID of an organization stands for its connectors. The service
// accounts and connectors of all organizations of one owner share a budget, so that more of them give no larger one. It is apart
// from the owner's own, which they must not use up. An agent uses the budget of its user.
func Payer(v state.View, now state.Time, principal urn.ID) urn.ID {
	org := principal
	if !urn.IsValid(principal, urn.PrefixOrg) {
		principal = identity.UserOf(v, principal)
		if org = identity.OrgOf(v, principal); org == "" {
			return principal
		}
	}
	q := payerKey{org, now}
	return state.OncePerCommand(v, q, q.find)
}

// payerKey is the question for the Payer of an organization.
type payerKey struct {
	org urn.ID
	now state.Time
}

func (q payerKey) find(v state.View) urn.ID {
	org, now := q.org, q.now
	payer, creator := org, Creator(v, org)
	for m := range state.ChargeLeftovers(v, tenancy.Owners(v, org)) {
		if m.Live(now) && m.IsAccepted(v, now) && (payer == org || m.PrincipalID == creator) {
			payer = m.PrincipalID
		}
	}
	return payer + servicesSuffix
}

// payer is Payer for an account, which can be the one of public credentials.
func (a Account) payer(v state.View, now state.Time) urn.ID {
	payer := Payer(v, now, a.Owner)
	if a.Public != "" && feature.PublicBudgets.Enabled(v) {
		return a.Public.Of(payer)
	}
	return payer
}

// servicesSuffix follows the ID of an owner in the name of the budget of its service accounts.
const servicesSuffix = "/services"

// debt returns the time after which the whole budget is available again under a limit.
func (u *usage) debt(now state.Time, limit int64) state.Time {
	return scale(max(u.RepaidAt-now, 0), u.Limit, limit)
}

func (u *usage) until(now state.Time, limit int64) state.Time {
	if debt := u.debt(now, limit); debt >= burst {
		return now + debt - burst + 1
	}
	return 0
}

// advance makes Used the use in the hour that contains now.
func (u *usage) advance(now state.Time) {
	switch h := int64(now / state.Hour); {
	case h == u.Hour+1:
		u.Hour, u.Before, u.Used = h, u.Used, 0
	case h > u.Hour:
		u.Hour, u.Before, u.Used = h, 0, 0
	}
}

// lastHour estimates the use in the hour before now.
func (u *usage) lastHour(now state.Time) int64 {
	u.advance(now)
	return u.Used + u.Before*int64((state.Hour-now%state.Hour)/state.Second)/3600
}

// scale returns d × n / of, and at most maxDebt.
func scale(d state.Time, n, of int64) state.Time {
	high, low := bits.Mul64(uint64(d), uint64(n))
	if high >= uint64(of) {
		return maxDebt
	}
	quotient, _ := bits.Div64(high, low, uint64(of))
	return state.Time(min(quotient, uint64(maxDebt)))
}
