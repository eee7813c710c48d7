package gateway

import (
	"context"
	"net/netip"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	meter "github.com/weir-store/weir/server/ratelimit"
)

// rateLimiter charges calls to the rate limits of their callers.
type rateLimiter struct {
	catalog *op.Catalog
	meter   *meter.Meter
	clock   func() time.Time
	states  *stateReader
	cached  atomic.Pointer[limitsAt]
}

// payment is the use of one limit by one call.
type payment struct {
	key    meter.Key
	rate   meter.Rate
	units  int64
	budget *op.Budget
}

// charge takes the cost of a call from each limit that applies to it, or rejects the
// call without charging it. It needs an authenticated caller, because an invalid key
// names no principal. It also sets the queue of the call.
func (r *rateLimiter) charge(s *openState, caller *op.Caller, call *op.Call) (err error) {
	if err := checkGrowth(r.catalog, s, caller, call); err != nil {
		return err
	}
	if call.Queue, err = publicTenant(s, caller, call); err != nil {
		return err
	}
	limits := r.limits(s)
	if len(limits) == 0 || call.Address == "" || call.Free {
		return nil
	}
	var paid []payment
	var exceeded *op.Budget
	now := r.clock()
	for i := range limits {
		l := &limits[i]
		if l.Class == op.ClassVisitor && caller.ID != op.Visitor {
			continue
		}
		units := r.cost(l, call, op.BranchOf(caller, &call.Trace) != "")
		if units == 0 {
			continue
		}
		subject, counts := l.Subject(s.view, caller, call.Trace.OrgID, s.time)
		if !counts && (l.Version > 0 || !r.countsAsAnonymous(s, caller, call)) {
			continue
		}
		if subject == "" {
			subject = urn.ID(network(call.Address))
		} else {
			subject = caller.Public().Of(subject)
		}
		if call.Budgets == nil {
			call.Budgets = make([]op.Budget, 0, len(limits)) // payments point into it
		}
		// The key includes the version: use of an earlier limit of this name does not count.
		key := meter.Of(l.Name, strconv.FormatUint(l.Version, 10), string(subject))
		p := payment{key: key, rate: meter.Rate{Units: l.Units, Window: time.Duration(l.Window) * time.Second}, units: units}
		left, wait, ok := r.meter.Spend(p.key, p.rate, units, now)
		call.Budgets = append(call.Budgets, op.Budget{Name: l.Name, Limit: l.Units, Window: l.Window, Left: left, Reset: seconds(wait)})
		p.budget = &call.Budgets[len(call.Budgets)-1]
		if ok {
			paid = append(paid, p)
		} else if exceeded == nil || p.budget.Reset > exceeded.Reset {
			exceeded = p.budget
		}
	}
	if exceeded == nil {
		return nil
	}
	for _, p := range paid {
		r.meter.Return(p.key, p.rate, p.units)
		p.budget.Left += min(p.units, p.rate.Units)
	}
	return fault.New(fault.RateLimited, "the rate limit of %d calls in %d s is exceeded; try again in %d s", exceeded.Limit, exceeded.Window, exceeded.Reset).
		With("policy", exceeded.Name).With("limit", exceeded.Limit).With("retry_after", exceeded.Reset)
}

// countsAsAnonymous reports whether the default limits apply to a caller with a credential. Otherwise a self-registered user could
// send any number of registration e-mails, and the bearer of a public key could have any number of passwords hashed.
func (r *rateLimiter) countsAsAnonymous(s *openState, caller *op.Caller, call *op.Call) bool {
	if caller.Host != "" || !slices.ContainsFunc(operationsOf(r.catalog, call), func(o *op.Operation) bool { return o.Open }) {
		return false
	}
	return caller.Public() != "" || growth.Restricted(s.view, s.time, caller.ID)
}

// limitsAt are the limits of one revision.
type limitsAt struct {
	revision uint64
	limits   []ratelimit.Limit
}

// limits returns the limits of a state. They are cached for one revision, because
// the search for a row that does not exist is the most expensive part of a read here.
func (r *rateLimiter) limits(s *openState) []ratelimit.Limit {
	if cached := r.cached.Load(); cached != nil && cached.revision == s.head.Revision {
		return cached.limits
	}
	found := &limitsAt{s.head.Revision, ratelimit.Effective(s.view)}
	r.cached.Store(found)
	return found.limits
}

// chargeAuthFailure charges a call with invalid credentials to the network it came
// from, in the class auth. A call that was charged already, such as a login, costs
// nothing more.
func (r *rateLimiter) chargeAuthFailure(ctx context.Context, call *op.Call) error {
	if call.Address == "" || call.Budgets != nil {
		return nil
	}
	failure := op.Call{Address: call.Address}
	err := r.states.read(ctx, func(s *openState) error { return r.charge(s, &op.Caller{}, &failure) })
	call.Budgets = failure.Budgets
	return err
}

// cost returns how many units a call uses of a limit: the sum of the costs of its
// operations to which the limit applies. A call without an operation is an
// authentication failure. A deletion in a branch stores a draft, so it is not free.
func (r *rateLimiter) cost(l *ratelimit.Limit, call *op.Call, inBranch bool) (units int64) {
	if l.Units == 0 {
		return 0
	}
	add := func(name string) {
		o, ok := r.catalog.Lookup(name)
		if ok && l.AppliesTo(o) {
			units += o.Cost
			if inBranch && o.Relief {
				units++
			}
			if call.Count {
				units += countCost * o.Cost
			}
		}
	}
	for i := range call.Items {
		add(call.Items[i].Op)
	}
	switch {
	case call.Op != "":
		add(call.Op)
	case len(call.Items) == 0 && l.Operation == "" && (l.Class == "" || l.Class == op.ClassAuth):
		units = 1
	}
	return units
}

const (
	// maxWrongPasswords is how many wrong passwords a network may send within
	// wrongPasswordWindow. A full budget grows by one in nine seconds.
	maxWrongPasswords   = 100
	wrongPasswordWindow = 15 * time.Minute
	// slowAfter is the number of wrong passwords after which logins from a network take
	// longer, by slowStep for each further one.
	slowAfter = 50
	slowStep  = 100 * time.Millisecond
)

// chargeWrongPasswords counts n wrong passwords from an address. It returns how many
// more its network may send, or after what time the next one. Calls of the node itself
// have no address and are not counted.
func (r *rateLimiter) chargeWrongPasswords(address string, n int64) (left int64, wait time.Duration, ok bool) {
	if address == "" {
		return 0, 0, false
	}
	rate := meter.Rate{Units: maxWrongPasswords, Window: wrongPasswordWindow}
	left, wait, _ = r.meter.Spend(meter.Of(fault.PolicyWrongPasswords, network(address)), rate, n, r.clock())
	return left, wait, true
}

// Guess implements auth.GuessLimit. The count is kept in memory and shared with the other
// nodes, so wrong passwords neither fill the log nor lock an account.
func (r *rateLimiter) Guess(ctx context.Context, address string) error {
	left, wait, ok := r.chargeWrongPasswords(address, 0)
	switch {
	case !ok || left > maxWrongPasswords-slowAfter:
		return nil
	case left == 0:
		return fault.New(fault.RateLimited, "too many wrong passwords came from your network; try again in %d s", seconds(wait)).
			With("retry_after", seconds(wait)).With("policy", fault.PolicyWrongPasswords)
	}
	if !sleep.Until(ctx, time.After(time.Duration(maxWrongPasswords-slowAfter-left+1)*slowStep)) {
		return ctx.Err()
	}
	return nil
}

// seconds rounds up, so that a caller who waits that long is not rejected again.
func seconds(d time.Duration) int64 { return int64((d + time.Second - 1) / time.Second) }

// network returns the part of an address that belongs to one caller: a whole IPv4
// address, the first half of an IPv6 address. Other texts are returned as they are.
func network(address string) string {
	ip, err := netip.ParseAddr(address)
	if err != nil {
		port, err := netip.ParseAddrPort(address)
		if err != nil {
			return address
		}
		ip = port.Addr()
	}
	if ip = ip.Unmap(); ip.Is4() {
		return ip.String()
	}
	half, err := ip.WithZone("").Prefix(64)
	if err != nil {
		return address
	}
	return half.String()
}
