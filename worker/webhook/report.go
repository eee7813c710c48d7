package webhook

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// A report has at most maxReport bytes, if each part and each outcome without its answer has itemSize. That also
	// keeps it below canon.MaxKeys.
	maxReport = 512 << 10
	itemSize  = 768
	// eventSize is added for a part that can cause an audit entry, because the writes of a command are limited too.
	eventSize = 3 * itemSize
	// rowSize replaces itemSize for an outcome that adds or changes a stored delivery, which writes up to 21 keys.
	rowSize = 3 * itemSize
	// trimSize is added for the outcome that exceeds webhook.KeptUndelivered: removing the oldest tenth writes 3,000 keys.
	trimSize = maxReport * 5 / 8
	// maxSuccesses is the number of successful first attempts that the endpoints of a report share. For the others,
	// only the position is stored.
	maxSuccesses = 256
	// flushTimeout limits the last reports of a task that ends.
	flushTimeout = 250 * time.Millisecond
)

// reporter commits the outcomes of all queues, one report at a time.
type reporter struct {
	store runner.Store
	every time.Duration
	last  time.Time
	// cancel is nil unless a report is running.
	cancel context.CancelFunc
	done   chan *report
}

type report struct {
	queues []*queue
	in     webhook.ReportInput
	out    webhook.ReportOutput
	err    error
}

func newReporter(s runner.Store, every time.Duration) *reporter {
	return &reporter{store: s, every: every, done: make(chan *report, 1)}
}

// start starts a report if one is due. It returns the time until it must be called again.
func (r *reporter) start(queues []*queue) time.Duration {
	if r.cancel != nil || !slices.ContainsFunc(queues, (*queue).reportable) {
		return never
	}
	if wait := r.every - time.Since(r.last); wait > 0 {
		return wait
	}
	next := newReport(queues)
	system := op.CausedBy(r.store.System(), op.SoleCause(next.queues, func(q *queue) urn.ID { return q.stored.OwnerID }))
	ctx, cancel := context.WithCancel(context.Background()) // flush ends it
	r.cancel, r.last = cancel, time.Now()
	go func() {
		// Apply ignores a repetition, and giving up would send the events again.
		for tries := 0; tries == 0 || tries < 3 && next.err != nil && ctx.Err() == nil; tries++ {
			sleep.For(ctx, time.Duration(tries)*r.every)
			next.out, next.err = webhook.Report.Call(ctx, system, next.in)
		}
		r.done <- next
	}()
	return never
}

// settle removes the deliveries of a committed report from their queues.
func (r *reporter) settle(done *report) error {
	r.cancel()
	r.cancel = nil
	if done.err != nil {
		return fmt.Errorf("report the deliveries: %w", done.err)
	}
	for i, q := range done.queues {
		for _, source := range q.sources() {
			*source = slices.DeleteFunc(*source, func(d *delivery) bool { return d.phase == reported })
		}
		part := done.in.Parts[i]
		if part.Replayed != nil && *part.Replayed >= q.stored.Replay.End {
			q.stored.Replay = nil
		}
		q.stored.Reported, q.reporting, q.stale = done.out.Revision, false, true
	}
	return nil
}

// flush tries to report the last outcomes, so that a pause or a planned change of the leader repeats few requests.
func (r *reporter) flush(queues []*queue) {
	for range 2 { // the running report, and the last one
		r.last = time.Time{}
		r.start(queues)
		if r.cancel == nil {
			return
		}
		timeout := time.AfterFunc(flushTimeout, r.cancel)
		err := r.settle(<-r.done)
		timeout.Stop()
		if err != nil {
			return
		}
	}
}

// newReport returns a report about the queues with news. If not all fit, those with the oldest reports come first.
func newReport(queues []*queue) *report {
	queues = slices.DeleteFunc(slices.Clone(queues), func(q *queue) bool { return !q.reportable() })
	slices.SortFunc(queues, func(a, b *queue) int { return cmp.Compare(a.stored.Reported, b.stored.Reported) })
	r := &report{in: webhook.ReportInput{Hops: map[string]uint64{}}}
	for room := maxReport; room > 0 && len(r.queues) < len(queues); {
		q := queues[len(r.queues)]
		part, size := q.part(r, room/(len(queues)-len(r.queues)), room, max(maxSuccesses/len(queues), 1))
		r.queues, r.in.Parts, room = append(r.queues, q), append(r.in.Parts, part), room-size
	}
	return r
}

// reportable is false after a failed report: the position would pass outcomes that were never stored.
func (q *queue) reportable() bool { return q.news && !q.reporting }

// part returns the news of a queue as far as there is room, with a limited number of successful first attempts.
// left is the room of the whole report.
func (q *queue) part(r *report, room, left, successes int) (p webhook.Part, size int) {
	p = webhook.Part{ID: q.id, Reported: q.stored.Reported, Reset: q.stored.Reset, Health: q.health.Health, Disable: q.health.disable}
	q.news, q.reporting = false, true
	causesEvent, stored := q.credentialChanged, q.stored.Undelivered
	sampled := q.live.deliveries
	if q.stored.Undelivered == 0 { // otherwise a replayed event can have a row to remove
		sampled = slices.Concat(q.replay.deliveries, sampled)
	}
	for _, d := range slices.Backward(sampled) {
		if d.outcome.Result == webhook.Delivered {
			successes--
			if successes < 0 {
				d.phase = reported
			}
		}
	}
	for _, source := range q.sources() {
		for _, d := range *source {
			if q.withholds(d) {
				continue
			}
			adds := d.row == nil && !d.message && d.isStored()
			trims := adds && stored == webhook.KeptUndelivered
			if d.phase == finished && size <= room && (!trims || size+trimSize <= left) {
				d.phase, causesEvent = reported, causesEvent || d.outcome.Result == webhook.Failed
				size += r.addOutcome(&p, d)
				if adds {
					stored++
				}
				if trims {
					size += trimSize
				}
			}
			q.news = q.news || d.phase == finished
		}
	}
	p.Position = audit.Position{Incarnation: q.stored.Position.Incarnation, Sequence: q.live.position()}
	if q.stored.Replay != nil {
		replayed := q.replay.position()
		p.Replayed = &replayed
	}
	if causesEvent {
		size += eventSize
	}
	return p, size + itemSize
}

// isStored reports whether the outcome of a delivery is kept as an undelivered event.
func (d *delivery) isStored() bool { return d.needsRow() || d.outcome.Result == webhook.Suppressed }

// addOutcome adds the outcome of a delivery to a part, or to the messages of the report. It returns its size.
func (r *report) addOutcome(p *webhook.Part, d *delivery) int {
	o, size := d.outcome, itemSize
	if d.message {
		m := webhook.MessageOutcome{WebhookID: p.ID, Row: d.row.ID, Result: o.Result, RetryAfter: o.RetryAfter, Attempt: o.Attempt}
		r.in.Messages, size = append(r.in.Messages, m), 2*itemSize // the limit on the writes of a command comes first
	} else {
		p.Outcomes = append(p.Outcomes, o)
		if d.row != nil || d.isStored() {
			size = rowSize
		}
	}
	if o.Result == webhook.Failed && d.hops > 0 {
		r.in.Hops[string(d.event.ID)] = d.hops
	}
	if o.Attempt != nil {
		size += len(o.Attempt.Answer)
	}
	return size
}
