package webhook

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/worker/feed"
)

const (
	// reportSkipped is the number of skipped entries that are worth a report.
	reportSkipped = 10_000
	// farBehindBy is the number of entries from which an endpoint catches up in turns with the others of its owner.
	farBehindBy = 16_000
	// checkHostEvery is the time between two checks of the host that has set the URL.
	checkHostEvery = 5 * state.Second
)

// phase is the progress of a delivery in memory.
type phase uint8

const (
	ready phase = iota
	running
	finished
	reported // its report is not applied yet
)

// delivery is one event for one endpoint, until its outcome is stored.
type delivery struct {
	event *events.Event
	// row is nil unless it comes from the outbox.
	row       *outbox.Row
	requested bool
	// message is set for a notification. Its event has only an ID.
	message bool
	// hops is webhook.ReportInput.Hops for its last attempt.
	hops    uint64
	phase   phase
	outcome webhook.Outcome
}

// queue is the state of one endpoint on the leader.
type queue struct {
	id       urn.ID
	endpoint *endpoint
	active   bool
	stored   *webhook.Progress
	// stale queues start nothing until they are loaded again. problem is why that failed.
	stale   bool
	problem error

	// The sources of deliveries, by precedence. retries is ordered by event.
	requests, retries []*delivery
	live, replay      cursor
	messages          []*delivery
	// started is the newest live event that was started.
	started uint64
	running int
	// due is the time from which next may find something.
	due    state.Time
	health health
	// limitedUntil is the time at which the budget for failures is checked again; 0 while it is not exhausted.
	limitedUntil state.Time
	// credentialDue is the time at which the credential and the access of the owner are checked again.
	credentialDue     state.Time
	credentialChanged bool

	// news reports that the queue needs a report, and reporting that it is part of one.
	news, reporting bool
	loadedAt        state.Time
}

func (q *queue) sources() [5]*[]*delivery {
	return [...]*[]*delivery{&q.requests, &q.retries, &q.live.deliveries, &q.replay.deliveries, &q.messages}
}

// sending reports whether more than tests and redeliveries are sent.
func (q *queue) sending() bool { return q.active && q.health.disable == "" }

func (q *queue) lag(end uint64) uint64 {
	if !q.sending() || q.health.unreachable() {
		return 0
	}
	return end - q.live.read
}

// refresh loads a stale queue, unless the view may lack its last report. It returns false if the endpoint has ended.
func (q *queue) refresh(v *op.View) bool {
	if !q.stale || q.reporting || q.stored != nil && v.Revision() < q.stored.Reported {
		return true
	}
	e, ok := webhook.Find(v, q.id)
	if !ok || e.Status == webhook.Archived {
		return false
	}
	p, _ := webhook.ProgressOf(v, q.id)
	if q.stored != nil && p.Reported != q.stored.Reported { // a deposed leader or a command changed it
		if q.running > 0 {
			return true
		}
		*q = queue{id: q.id, stale: true}
	}
	if q.endpoint == nil || q.endpoint.Version != e.Version {
		if q.endpoint, q.problem = unseal(v, e); q.problem != nil {
			return true
		}
		q.live.rewind(q.started)
		q.news = q.stored != nil // the next leader must not apply new filters to skipped entries
	}
	q.active, q.stale, q.due, q.credentialDue, q.loadedAt = e.StatusIn(v) == webhook.Active && !e.Inherited(v), false, 0, 0, v.Time
	q.checkBudget(v)
	q.loadProgress(v, p)
	q.loadRetries(v)
	q.loadMessages(v)
	return true
}

// checkBudget reads whether the owner and its organization can have more failures. The limit can be raised at any time.
func (q *queue) checkBudget(v *op.View) {
	until := min(growth.FailedDeliveries.Until(v, v.Time, q.endpoint.Account()), v.Time+state.Second)
	if until == 0 && q.blocked() {
		q.news, q.due = true, 0
	}
	q.limitedUntil = until
}

// watch notices the changes that come with time, and returns the time of the next one.
func (q *queue) watch(v *op.View) state.Time {
	if q.limitedUntil != 0 && q.limitedUntil <= v.Time {
		q.checkBudget(v)
	}
	if q.credentialDue <= v.Time {
		q.credentialChanged = (q.endpoint.Lapse(v) != "") != q.stored.Lapsed
		q.news = q.news || q.credentialChanged && !q.reporting
		switch r := q.endpoint.Restrictions; {
		case r.HostID != "":
			q.credentialDue = v.Time + checkHostEvery
		case r.ExpiresAt > v.Time:
			q.credentialDue = r.ExpiresAt
		default:
			q.credentialDue = state.MaxTime
		}
	}
	return min(cmp.Or(q.limitedUntil, state.MaxTime), q.credentialDue)
}

func (q *queue) loadProgress(v *op.View, p *webhook.Progress) {
	if p.Position.Incarnation != audit.End(v).Incarnation {
		p.Position = audit.After(v, p.Position, 0).Next
	}
	q.live.read = max(q.live.read, p.Position.Sequence)
	q.live.deliveries = slices.DeleteFunc(q.live.deliveries, func(d *delivery) bool {
		return d.phase == ready && d.event.Sequence <= p.Position.Sequence
	})
	if q.stored == nil || q.stored.Reset != p.Reset {
		q.health = health{Health: p.Health}
	}
	q.health.pace.wait(p.ThrottledUntil)
	q.loadReplay(p.Replay)
	for _, id := range p.Requests[len(q.requests):] {
		q.requests = append(q.requests, q.find(v, id, true))
	}
	q.stored = p
}

// loadReplay starts and ends replays. The started deliveries of a cancelled one continue among the retries.
func (q *queue) loadReplay(r *webhook.Range) {
	if r != nil && q.stored != nil && q.stored.Replay != nil && q.stored.Replay.Reset == r.Reset {
		return
	}
	q.retries, q.replay = append(q.retries, q.replay.deliveries...), cursor{}
	if r != nil {
		q.replay.read = r.Position
	}
}

// loadRetries loads the waiting rows. Deliveries that have started stay, even if their row has ended.
func (q *queue) loadRetries(v *op.View) {
	known := map[urn.ID]*delivery{}
	q.retries = slices.DeleteFunc(q.retries, func(d *delivery) bool {
		known[d.event.ID] = d
		return d.phase == ready
	})
	outbox.Each(v, outbox.Webhook, string(q.id), outbox.Waiting, func(r *outbox.Row) bool {
		if r.Revision < q.stored.Dropped {
			return true
		}
		d := known[urn.ID(r.Reference)]
		if d == nil {
			d = q.find(v, urn.ID(r.Reference), false)
		} else if d.phase != ready {
			return true
		}
		d.row, q.retries = r, append(q.retries, d)
		return true
	})
	slices.SortFunc(q.retries, func(a, b *delivery) int { return compareEvent(a, b.event) })
}

func compareEvent(d *delivery, e *events.Event) int {
	return cmp.Or(cmp.Compare(d.event.Sequence, e.Sequence), cmp.Compare(d.event.Number, e.Number))
}

// find returns a delivery of an event. It is suppressed if the event was pruned.
func (q *queue) find(v *op.View, id urn.ID, requested bool) *delivery {
	event, ok := events.Find(v, id)
	d := &delivery{event: event, requested: requested}
	if !ok {
		d.event = &events.Event{ID: id}
		q.conclude(d, webhook.Outcome{Result: webhook.Suppressed})
	}
	return d
}

// conclude sets the outcome of a delivery.
func (q *queue) conclude(d *delivery, o webhook.Outcome) {
	o.EventID, o.Requested = d.event.ID, d.requested
	d.phase, d.outcome, q.news = finished, o, true
}

// fill reads events from the trail. It reports whether it could read more. catchingUp contains the owners for which an
// endpoint has read old entries in this round; their other endpoints wait, so that 100 replays get the turn of one.
func (q *queue) fill(v *op.View, t *feed.Feed, catchingUp map[urn.ID]bool) (more bool) {
	if !q.sending() {
		return false
	}
	end := t.End.Sequence
	farBehind := q.live.behind(end) && end-q.live.read > farBehindBy
	waits := false
	if farBehind || q.stored.Replay != nil && q.replay.behind(q.stored.Replay.End) {
		waits, catchingUp[q.endpoint.OwnerID] = catchingUp[q.endpoint.OwnerID], true
	}
	more = waits
	if q.live.behind(end) && (!waits || !farBehind) {
		q.live.fill(v, t, end, q.admit(v, nil))
		skipped := q.live.position() - min(q.live.position(), q.stored.Position.Sequence)
		q.news = q.news || skipped >= reportSkipped || skipped > 0 && v.Time-q.loadedAt >= state.Day
		more = more || q.live.behind(end)
	}
	if r := q.stored.Replay; r != nil && !waits {
		q.replay.fill(v, t, r.End, q.admit(v, r))
		q.news = q.news || !q.reporting && q.replay.position() >= min(r.End, r.Position+reportSkipped)
		more = more || q.replay.behind(r.End)
	}
	return more
}

// admit returns the function that selects the events to deliver. replay is nil for live events.
func (q *queue) admit(v *op.View, replay *webhook.Range) func(*events.Event) *delivery {
	var owner *op.View
	var allowed bool
	return func(event *events.Event) *delivery {
		_, waits := slices.BinarySearchFunc(q.retries, event, compareEvent)
		if waits || !q.endpoint.Matches(v, event) || replay != nil && !replay.Includes(v, q.id, event.ID) {
			return nil
		}
		if owner == nil {
			owner, allowed = q.endpoint.OwnerView(v)
		}
		d := &delivery{event: event}
		switch {
		case allowed && events.Visible(owner, event):
			if !q.endpoint.Wants(owner, event) {
				return nil
			}
			q.due = 0
		case replay == nil && q.endpoint.Concerns(v, event):
			q.conclude(d, webhook.Outcome{Result: webhook.Suppressed})
		default:
			return nil
		}
		return d
	}
}

// finish takes the result of an attempt.
func (q *queue) finish(a *attempt, now state.Time) {
	q.running--
	q.due, a.delivery.phase = 0, ready
	if a.err != nil {
		q.stale = true
		return
	}
	o := a.outcome
	if o.Attempt != nil && a.reset == q.stored.Reset {
		q.health.record(a, now)
	}
	switch {
	case o.Result != webhook.Failed || a.delivery.requested:
	case q.health.disable != "":
		o.Result = webhook.Deferred
	case a.probe && q.health.unreachable(), q.health.wasTooEarly(a, now):
		return // it is not reported, so outages and pauses add nothing to the log
	}
	a.delivery.hops = a.hops
	q.conclude(a.delivery, o)
}
