package billing

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

const (
	// maxAge and maxAhead bound the time of an event.
	maxAge   = 35 * state.Day
	maxAhead = 5 * state.Minute
	// maxMetrics is the number of metrics that an organization can have.
	maxMetrics = 200
)

// recorder is one call of Record. It writes each sum of an open month once, at the end.
type recorder struct {
	tx      *op.Tx
	org     *tenancy.Header
	limits  []Limit
	enforce bool
	metrics []string
	open    map[sumKey]*openSum
	// changed has the sums with new events, in order, and digests the digests of these events.
	changed []*openSum
	digests []byte
	late    lateEvents
}

type sumKey struct {
	metric, granularity string
	start               state.Time
}

// openSum is a sum with the end of its time, and its state before the call.
type openSum struct {
	sum
	before sum
	end    state.Time
	// cuts are the times within an hour at which a part begins.
	cuts []state.Time
}

// adjusts reports whether events can be adjustments of other months.
func (r *recorder) adjusts() bool { return feature.Proration.Enabled(r.tx) }

// sumsOf appends the sums for the month, the day and the hour of an event, and for its part of the hour if there is a cut.
func (r *recorder) sumsOf(all []*openSum, metric string, at state.Time) []*openSum {
	hour := r.sumOf(metric, Hour, at)
	all = append(all, r.sumOf(metric, Month, at), r.sumOf(metric, Day, at), hour)
	if start, ok := partAt(hour.cuts, at); ok {
		all = append(all, r.sumOf(metric, byPart, start))
	}
	return all
}

func (r *recorder) sumOf(metric, granularity string, at state.Time) *openSum {
	start, end := bounds(granularity, at)
	k := sumKey{metric, granularity, start}
	s := r.open[k]
	if s == nil {
		stored := *sumAt(r.tx, r.org.ID, metric, granularity, start)
		if r.adjusts() {
			stored.clamp()
		}
		s = &openSum{sum: stored, before: stored, end: end}
		if r.adjusts() && granularity == Hour {
			s.cuts = cutsIn(r.tx, r.org, start)
		}
		r.open[k] = s
	}
	return s
}

var (
	keyReused      = fault.Reason("usage-key-reused", "the key was recorded with another amount; use a new key, and a negative amount for a correction")
	timeOutOfRange = fault.Reason("usage-time", "at must be at most 35 days before and 5 minutes after the current time")
	sumTooLarge    = fault.Reason("usage-sum", "the amount would take the sum of an hour, a day or a month to 2^53; use a larger unit")
	tooManyMetrics = fault.Reason("usage-metrics", "an organization can have at most 200 metrics; use an existing one")
)

// failed returns the result of an event that fails. It is stored, so its text is a fault.Reason.
func failed(code fault.Code, pointer, reason string) EventResult {
	return EventResult{Failed, &op.ItemError{Code: string(code), Detail: reason, Errors: []op.ItemProblem{{Pointer: pointer, Code: string(code), Detail: reason}}}}
}

// add records one event. An error ends the call.
func (r *recorder) add(e *UsageEvent) (EventResult, error) {
	state.Charge(r.tx, 3*state.RecordWork)
	now, digest := r.tx.Time(), digestOf(e.Metric, e.Key)
	at := cmp.Or(e.At, now)
	position, known := slices.BinarySearch(r.metrics, e.Metric)
	switch earlier, repeated := eventsByKey.Find(r.tx, r.org.ID, digest); {
	case repeated && earlier.Amount == e.Amount:
		return EventResult{Status: Duplicate}, nil
	case repeated:
		return failed(fault.IdempotencyKeyReused, "/key", keyReused), nil
	case at < now-maxAge || at > now+maxAhead:
		return failed(fault.ValidationFailed, "/at", timeOutOfRange), nil
	case !known && len(r.metrics) == maxMetrics:
		return failed(fault.LimitExceeded, "/metric", tooManyMetrics), nil
	}
	p, refusal := r.place(e, at)
	if refusal != "" {
		return failed(fault.ValidationFailed, "/at", refusal), nil
	}
	all := r.sumsOf(make([]*openSum, 0, 4), e.Metric, p.at)
	if err := r.checkLimits(all, p.use); err != nil {
		return EventResult{}, err
	}
	if !p.fits(all, e.Amount) {
		return failed(fault.LimitExceeded, "/amount", sumTooLarge), nil
	}
	for _, s := range all {
		r.count(s, e.Amount, p)
	}
	if p.adjustment != nil {
		p.adjustment.add(r.tx, e.Amount)
	}
	if !known {
		r.metrics = slices.Insert(r.metrics, position, e.Metric)
		metricTable.Put(r.tx.Tx, &metrics{r.org.ID, r.metrics})
	}
	events.Insert(r.tx.Tx, &event{
		OrgID: r.org.ID, Metric: e.Metric, At: p.at, Number: all[0].Events, Key: e.Key, Amount: e.Amount, Metadata: e.Sealed, IsAdjustment: p.adjustment != nil,
	})
	r.digests = append(r.digests, digest...)
	return EventResult{Status: Recorded}, nil
}

// placement describes where an event counts.
type placement struct {
	at state.Time
	// adjustment is nil for ordinary usage.
	adjustment *adjustment
	// use is the amount that counts towards limits.
	use int64
	// inClosedMonth is set for a late event that has no price, and so stays at its time.
	inClosedMonth bool
}

// place returns the placement of an event that happened at a time, or the reason why it cannot be billed.
func (r *recorder) place(e *UsageEvent, at state.Time) (_ placement, refusal string) {
	now := r.tx.Time()
	late := at < now-grace && isClosed(r.tx, r.org.ID, at)
	switch {
	case late && r.adjusts():
		return r.late.place(r.tx, r.org, e)
	case late:
		return placement{at: now, use: e.Amount}, ""
	case r.adjusts() && e.Amount < 0 && r.sumOf(e.Metric, Month, at).quantity() < -e.Amount:
		return placement{at: at, adjustment: adjustmentOf(r.tx, r.org.ID, at.Month(0), e.Metric, latestUsage)}, ""
	}
	return placement{at: at, use: e.Amount}, ""
}

// checkLimits refuses an amount that exceeds a hard limit, if the call enforces them.
func (r *recorder) checkLimits(all []*openSum, amount int64) error {
	for _, s := range all { // the longest window first, since its end is the time to retry
		if l, limited := r.limitOf(s); limited && r.enforce && amount > 0 && l.Refuses(s.used()+amount) {
			wait := max((s.end-r.tx.Time()+state.Second-1)/state.Second, 1)
			return l.Refusal(s.before.used()).With("retry_after", int64(wait))
		}
	}
	return nil
}

// fits reports whether all numbers that an event changes stay below 2^53.
func (p placement) fits(all []*openSum, amount int64) bool {
	exceeds := func(n int64) bool { return max(n, -n) > maxAmount }
	for _, s := range all {
		switch {
		case exceeds(s.Amount+amount) || exceeds(s.used()+p.use):
			return false
		case p.adjustment == nil && exceeds(s.quantity()+amount):
			return false
		case p.adjustment != nil && (exceeds(s.Adjustments+amount) || exceeds(p.adjustment.Amount+amount)):
			return false
		}
	}
	return true
}

// count adds an event to a sum.
func (r *recorder) count(s *openSum, amount int64, p placement) {
	if s.Events == s.before.Events {
		r.changed = append(r.changed, s)
	}
	s.Amount, s.Events = s.Amount+amount, s.Events+1
	if p.adjustment != nil {
		s.Adjustments += amount
		s.Offset += p.use
	}
	if r.adjusts() {
		s.clamp()
	}
	if p.inClosedMonth { // periodOf reads the stored sums for the next events
		sums.Put(r.tx.Tx, new(s.sum))
	}
}

func (r *recorder) limitOf(s *openSum) (Limit, bool) {
	return slicesx.Find(r.limits, Limit{Metric: s.Metric, Window: s.Granularity}.sameAs)
}

// save writes the sums, and the audit entry of a call with a number of events.
func (r *recorder) save(sent int) {
	r.tx.Record(op.Record{Action: "create", Entity: EntityUsage, TargetID: r.org.ID, ScopeID: r.org.ID, Metadata: []fault.Member{
		{Name: "events", Value: int64(sent)}, {Name: Recorded, Value: int64(len(r.digests) / digestSize)},
	}})
	for _, s := range r.changed {
		sums.Put(r.tx.Tx, &s.sum)
		if l, limited := r.limitOf(s); limited && s.used() > s.before.used() && s.end > r.tx.Time() {
			l.Observe(r.tx, r.org.ID, s.used())
		}
	}
	scheduleExpiry(r.tx, r.org.ID, r.digests)
}
