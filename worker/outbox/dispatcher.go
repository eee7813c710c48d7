package outbox

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// reportAfter is the longest time for which outcomes are collected.
	reportAfter = 250 * time.Millisecond
	// grace is the time that running attempts have after the task is stopped. Their report has the same time again.
	grace = time.Second
	// maxReady is the number of due rows whose IDs are read ahead. The destinations share it equally.
	maxReady = 2 * outbox.MaxOutcomes
)

// dispatcher is the state of one run of a Sender. Only one goroutine uses it.
type dispatcher struct {
	*Sender
	// ready contains the due rows of each destination that are not taken yet.
	ready map[string][]urn.ID
	// taken contains the rows from the start of their attempt until its report.
	taken map[urn.ID]bool
	// running counts the attempts by destination, and total all of them.
	running  map[string]int
	total    int
	finished chan result
	outcomes []outbox.Outcome
	// nextDue and nextReport are nil if there is nothing to wait for.
	nextDue, nextReport <-chan time.Time
}

type result struct {
	id          urn.ID
	destination string
	outcome     outbox.Outcome
	err         error
}

func newDispatcher(s *Sender) *dispatcher {
	return &dispatcher{
		Sender: s, ready: map[string][]urn.ID{}, taken: map[urn.ID]bool{}, running: map[string]int{},
		finished: make(chan result, s.policy.Concurrency),
	}
}

func (d *dispatcher) run(ctx context.Context, changed <-chan struct{}) (err error) {
	ctx, stop := context.WithCancel(ctx)
	sending, abort := WithGrace(ctx)
	defer abort()
	for err == nil && ctx.Err() == nil {
		d.start(ctx, sending, false, d.policy.Concurrency)
		d.start(ctx, sending, true, 1) // a tenant without a running attempt comes first
		d.start(ctx, sending, true, d.policy.Concurrency)
		select {
		case <-ctx.Done():
		case <-changed:
			err = d.load()
		case <-d.nextDue:
			err = d.load()
		case r := <-d.finished:
			if err = d.collect(r); err == nil && len(d.outcomes) >= outbox.MaxOutcomes {
				d.report(ctx)
				err = d.load()
			}
		case <-d.nextReport:
			d.report(ctx)
			err = d.load()
		}
	}
	// Without the last report, each pause and each planned change of the leader would repeat messages.
	stop()
	for d.total > 0 {
		_ = d.collect(<-d.finished) // the row keeps waiting
	}
	last, cancel := WithGrace(ctx)
	defer cancel()
	d.report(last)
	return err
}

// load reads the rows that are due, and sets the timer for the first one that is not.
func (d *dispatcher) load() error {
	now, next := state.Time(d.store.Now().UnixMicro()), state.MaxTime
	clear(d.ready)
	err := d.store.Look(func(v state.View) error {
		var due []*outbox.Queue
		for q := range outbox.Queues(v, d.policy.Kind) {
			if q.DueFrom <= now {
				due = append(due, q)
			} else {
				next = min(next, q.DueFrom)
			}
		}
		for _, q := range due {
			q.Each(v, func(id urn.ID, at state.Time) bool {
				if at > now {
					next = min(next, at)
					return false
				}
				if !d.taken[id] {
					d.ready[q.Destination] = append(d.ready[q.Destination], id)
				}
				return len(d.ready[q.Destination]) < max(maxReady/len(due), d.policy.Limit(q.Destination))
			})
		}
		return nil
	})
	d.nextDue = nil
	if next != state.MaxTime {
		d.nextDue = time.After(time.UnixMicro(int64(next)).Sub(time.UnixMicro(int64(now))))
	}
	return err
}

// start begins as many attempts as the policy allows, from the bulk queues or the others, until a queue has limit
// running ones. The random order of the map gives each queue its turn.
func (d *dispatcher) start(ctx, sending context.Context, bulk bool, limit int) {
	for destination, ids := range d.ready {
		if d.total == d.policy.Concurrency {
			return
		}
		if outbox.IsBulk(destination) != bulk {
			continue
		}
		for ; len(ids) > 0 && d.running[destination] < min(limit, d.policy.Limit(destination)) && d.total < d.policy.Concurrency; ids = ids[1:] {
			r := result{id: ids[0], destination: destination}
			d.taken[r.id] = true
			d.running[destination]++
			d.total++
			go func() {
				r.err = runner.Recover(func() (err error) {
					r.outcome, err = d.attempt(ctx, sending, r.id)
					return err
				})
				d.finished <- r
			}()
		}
		d.ready[destination] = ids
	}
}

// collect keeps the outcome of an attempt for the next report.
func (d *dispatcher) collect(r result) error {
	d.total--
	d.running[r.destination]--
	if d.running[r.destination] == 0 {
		delete(d.running, r.destination)
	}
	if r.outcome.Result == "" {
		delete(d.taken, r.id)
	} else {
		d.outcomes = append(d.outcomes, r.outcome)
	}
	if d.nextReport == nil {
		d.nextReport = time.After(reportAfter)
	}
	return r.err
}

// report commits the outcomes. It repeats a failed report until the context ends; no attempt starts meanwhile.
func (d *dispatcher) report(ctx context.Context) {
	d.nextReport = nil
	for len(d.outcomes) > 0 && ctx.Err() == nil {
		batch := d.outcomes[:min(len(d.outcomes), outbox.MaxOutcomes)]
		if err := d.Commit(ctx, batch); err != nil {
			runner.Report(ctx, err)
			sleep.For(ctx, reportAfter)
			continue
		}
		for _, o := range batch {
			delete(d.taken, o.ID)
		}
		d.outcomes = d.outcomes[len(batch):]
	}
}

// WithGrace returns a context that ends a second after its parent, so that a started attempt can finish.
func WithGrace(parent context.Context) (context.Context, context.CancelFunc) {
	return sleep.Outlast(parent, grace)
}
