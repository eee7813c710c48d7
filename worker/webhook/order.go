package webhook

import (
	"slices"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// next starts the next attempt. If there is none, it returns nil and sets due to a later time.
func (q *queue) next(now state.Time) *attempt {
	q.due = state.MaxTime
	var d *delivery
	// Requests are sent one after another, so that they end in the order in which they are stored.
	switch i := slices.IndexFunc(q.requests, func(d *delivery) bool { return d.phase <= running }); {
	case i >= 0 && q.requests[i].phase == ready:
		d = q.requests[i]
	case !q.sending():
	case now < q.health.pace.next:
		q.due = q.health.pace.next
	case q.running >= q.health.pace.concurrency(now), q.blocked():
	case q.health.unreachable():
		d = q.nextProbe(now)
	default:
		d = q.nextDue(now)
	}
	if d == nil {
		return nil
	}
	q.running++
	d.phase, q.due = running, 0
	if !d.requested {
		q.started = max(q.started, d.event.Sequence)
	}
	a := &attempt{queue: q, delivery: d, endpoint: q.endpoint, number: 1, reset: q.stored.Reset, probe: q.health.unreachable()}
	if d.row != nil {
		a.number += d.row.Attempt
	}
	return a
}

func (q *queue) nextDue(now state.Time) *delivery {
	for d := range q.startable {
		if d.row == nil || d.row.DueAt <= now {
			return d
		}
		q.due = min(q.due, d.row.DueAt)
	}
	return nil
}

// nextProbe returns the oldest delivery when a probe is due. If the receiver keeps answering with an error, the others take
// turns with it, newest first: otherwise one event that it cannot process would block the endpoint.
func (q *queue) nextProbe(now state.Time) *delivery {
	if now < q.health.probeAt {
		q.due = q.health.probeAt
		return nil
	}
	if q.running > 0 {
		return nil
	}
	all := slices.DeleteFunc(slices.Collect(q.startable), func(d *delivery) bool {
		quiet := d.message && d.row.Attempt == 0 && d.row.DueAt > now
		if quiet {
			q.due = min(q.due, d.row.DueAt)
		}
		return quiet
	})
	switch n := q.health.rejectedProbes; {
	case len(all) == 0:
		return nil
	case n >= 3 && n%2 == 1:
		return all[len(all)-1-(n-3)/2%len(all)]
	}
	return all[0]
}

// startable yields the eligible events, and then the notifications, which have no order.
func (q *queue) startable(yield func(*delivery) bool) {
	for d := range q.eligible {
		if !yield(d) {
			return
		}
	}
	for _, d := range q.messages {
		if d.phase == ready && !yield(d) {
			return
		}
	}
}

// eligible yields the deliveries that the ordering and the limit of rows allow to start. On its way, it defers those that
// wait behind a failed delivery of their target to the outbox.
func (q *queue) eligible(yield func(*delivery) bool) {
	room := webhook.MaxRetries - q.rows()
	// failedAhead has the targets with an undelivered event, and whether that has failed.
	failedAhead := map[urn.ID]bool{}
	for _, source := range [...][]*delivery{q.retries, q.live.deliveries, q.replay.deliveries} {
		for _, d := range source {
			if d.phase >= finished && !d.needsRow() {
				continue
			}
			failed, blocked := failedAhead[d.event.TargetID]
			switch {
			case d.phase != ready:
			case d.row == nil && room <= 0:
				return
			case !blocked && !yield(d):
				return
			case failed && d.row == nil && !q.health.unreachable():
				q.conclude(d, webhook.Outcome{Result: webhook.Deferred})
				room--
			}
			if !blocked && q.endpoint.Ordering == webhook.PerTarget {
				failedAhead[d.event.TargetID] = d.outcome.Result == webhook.Failed || d.row != nil && d.row.Attempt > 0
			}
		}
	}
}

// rows returns the number of rows that the endpoint has, or may have after the next reports.
func (q *queue) rows() int {
	n := len(q.retries) + q.running
	for _, source := range [...][]*delivery{q.live.deliveries, q.replay.deliveries} {
		for _, d := range source {
			if d.needsRow() {
				n++
			}
		}
	}
	return n
}

// blocked reports whether the endpoint waits with a failure that its owner has no budget for.
func (q *queue) blocked() bool {
	if q.limitedUntil == 0 {
		return false
	}
	sources := q.sources()
	return slices.ContainsFunc(sources[:], func(source *[]*delivery) bool { return slices.ContainsFunc(*source, q.withholds) })
}

// withholds reports whether the outcome of a delivery stays in memory, so that the position does not pass it.
func (q *queue) withholds(d *delivery) bool {
	return q.limitedUntil != 0 && d.phase == finished && !d.requested && d.isStored()
}

func (d *delivery) needsRow() bool {
	return d.outcome.Result == webhook.Failed || d.outcome.Result == webhook.Deferred
}
