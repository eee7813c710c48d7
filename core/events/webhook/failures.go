package webhook

import (
	"strconv"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
)

// DeadType is the type of the event about dead deliveries.
const DeadType = Entity + ".delivery_dead"

const (
	// CrowdedRetries is the number of waiting retries above which rejected events make room for others.
	CrowdedRetries = MaxRetries * 9 / 10
	recentSuccess  = 10 * state.Second
)

// failures sums up the deliveries of one endpoint that did not succeed in a report.
type failures struct {
	// count is the number of outcomes that wrote a row.
	count int64
	// dead contains the events and notifications whose retries have ended.
	dead           []string
	throttledUntil state.Time
}

// failure returns the outcome of a failed attempt.
func (a *Attempt) failure(retryAfter int) outbox.Outcome {
	failure := outbox.Outcome{Result: outbox.Failed, Code: a.Error, RetryAfter: retryAfter}
	if a.Status != 0 {
		failure.Detail = "the receiver answered with status " + strconv.Itoa(a.Status)
	}
	return failure
}

// settle applies the outcome of a failed attempt to its row, and reports whether the row is now dead.
func (f *failures) settle(tx *op.Tx, row *outbox.Row, a *Attempt, failure outbox.Outcome) bool {
	if a.Status == statusThrottled && failure.RetryAfter > 0 {
		f.throttledUntil = max(f.throttledUntil, a.StartedAt+state.Time(a.DurationMS)*state.Millisecond+state.Time(failure.RetryAfter)*state.Second)
	}
	row, changed := outbox.Settle(tx, failure.Of(row))
	if !changed || row.Status != outbox.Dead {
		return false
	}
	f.dead = append(f.dead, row.Reference)
	return true
}

// givesUp reports whether a rejected event gets no further retries, because they would soon stop the events that the receiver
// accepts. Without a recent success, an event gets a second attempt, and all of them if the receiver refuses the URL.
func (p *Progress) givesUp(v state.View, row *outbox.Row, a *Attempt) bool {
	if !a.Rejected() || !feature.WebhookFailures.Enabled(v) || p.retries(v) <= CrowdedRetries {
		return false
	}
	return p.Health.LastSuccessAt+recentSuccess > row.CreatedAt || row.Attempt > 0 && !a.RefusedURL()
}

// recordFailures charges the failures of a report, and records the events about them. An event about dead deliveries has the
// fewest hops among them, so that a loop through an inbound source still ends.
func (p *Progress) recordFailures(tx *op.Tx, e *Endpoint, f *failures, hops map[string]uint64) {
	growth.FailedDeliveries.Spend(tx, e.Account(), f.count)
	p.ThrottledUntil = max(p.ThrottledUntil, f.throttledUntil)
	fewest := uint64(events.MaxHops)
	for _, id := range f.dead {
		fewest, p.LastDeadAt = min(fewest, hops[id]), tx.Time()
	}
	if fewest < events.MaxHops && e.Plugin == nil {
		tx.Record(endpoints.Entry("delivery_die", e, fault.Member{Name: "count", Value: int64(len(f.dead))}, fault.Member{Name: events.FactHops, Value: fewest}))
	}
	reason := e.Lapse(tx.View())
	if reason != "" && !p.Lapsed && e.Plugin == nil {
		tx.Record(endpoints.Entry("disable", e, fault.Member{Name: "reason", Value: reason}))
	}
	p.Lapsed = reason != ""
}
