package webhook

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/worker/feed"
	"github.com/weir-store/weir/worker/runner"
)

// scheduler owns the queues of all endpoints. Only its loop touches them; requests and reports run in goroutines.
type scheduler struct {
	Config
	sender   *sender
	reporter *reporter
	trail    *feed.Feed
	// queues is ordered by the start of their last request, so that they take turns.
	queues []*queue
	byID   map[urn.ID]*queue
	// lag is the number of entries by which the slowest reachable endpoint is behind.
	lag *atomic.Uint64

	running int
	// perTenant counts the running requests of each owner and each organization.
	perTenant  map[urn.ID]int
	ended      chan *attempt
	goroutines sync.WaitGroup
}

func newScheduler(c Config, s *sender, lag *atomic.Uint64) *scheduler {
	return &scheduler{
		Config: c, sender: s, reporter: newReporter(c.Store, c.ReportEvery), trail: feed.New(), lag: lag,
		byID: map[urn.ID]*queue{}, perTenant: map[urn.ID]int{}, ended: make(chan *attempt, maxOpen),
	}
}

// run delivers events until the context ends or no endpoint is left.
func (s *scheduler) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		s.goroutines.Wait()
		_ = s.collect() // the next run repeats cancelled attempts
		s.reporter.flush(s.queues)
	}()
	changed, seen := make(chan struct{}, 1), s.Store.Published()
	s.goroutines.Go(func() { feed.Watch(ctx, s.Store, seen, s.ReportEvery/25, changed) })
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		var err error
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		case <-timer.C:
		case a := <-s.ended:
			err = cmp.Or(s.finish(a), s.collect())
		case r := <-s.reporter.done:
			err = s.reporter.settle(r)
		}
		if err != nil {
			return err
		}
		err = s.Store.Leading(ctx, func(v *op.View) error {
			s.follow(v)
			timer.Reset(min(s.advance(ctx, v), s.reporter.start(s.queues)))
			return nil
		})
		if err != nil || len(s.queues) == 0 {
			return err
		}
	}
}

// follow reads the new entries, and marks the queues whose stored state they may have changed.
func (s *scheduler) follow(v *op.View) {
	from := s.trail.End
	s.trail.Advance(v)
	end := s.trail.End
	if from == end {
		return
	}
	all, notified := from.Sequence <= s.trail.Pruned, false
	var changed []urn.ID
	for sequence := from.Sequence + 1; sequence <= end.Sequence && !all; sequence++ {
		switch entry := s.trail.At(v, sequence).Entry; entry.Entity {
		case webhook.Entity, integrations.Entity:
			s.invalidate(entry.TargetID)
		case notifications.Entity:
			notified = notified || entry.Operation == notifications.CreateMany.Name || entry.Operation == notifications.CreateWaiting.Name
		case op.EntityPrincipal:
			changed = append(changed, entry.TargetID)
		case tenancy.EntityMembership:
			changed = append(changed, entry.ScopeID)
		case op.EntityScope:
			changed = append(changed, entry.TargetID)
			for _, q := range s.queues {
				q.stale = q.stale || q.endpoint != nil && q.endpoint.ScopeID == entry.TargetID
			}
		default:
			all = entry.Operation == "outbox.retry" || entry.Operation == "outbox.discard" || entry.Operation == system.Resume.Name
		}
	}
	s.recheck(changed)
	if notified {
		for _, id := range webhook.WithMessages(v) {
			s.invalidate(id)
		}
	}
	if all {
		for _, p := range webhook.All(v) {
			s.invalidate(p.ID)
		}
	}
}

// recheck makes the queues of some owners and organizations check their access.
func (s *scheduler) recheck(tenants []urn.ID) {
	if len(tenants) == 0 {
		return
	}
	slices.Sort(tenants)
	has := func(id urn.ID) bool {
		_, found := slices.BinarySearch(tenants, id)
		return found
	}
	for _, q := range s.queues {
		if e := q.endpoint; e != nil && (has(e.OwnerID) || has(e.OrgID) || has(e.OnlyOrg)) {
			q.credentialDue = 0
		}
	}
}

func (s *scheduler) invalidate(id urn.ID) {
	if s.byID[id] == nil {
		s.byID[id] = &queue{id: id}
		s.queues = append(s.queues, s.byID[id])
	}
	s.byID[id].stale = true
}

// never is the time until the next step if nothing is due.
const never = time.Duration(math.MaxInt64)

// advance gives each queue a turn. It returns the time until the next turn is due.
func (s *scheduler) advance(ctx context.Context, v *op.View) time.Duration {
	var served []*queue
	var problem error
	due, lag, catchingUp := state.MaxTime, uint64(0), map[urn.ID]bool{}
	s.queues = slices.DeleteFunc(s.queues, func(q *queue) bool {
		if !q.refresh(v) {
			delete(s.byID, q.id)
			return true
		}
		if q.stale {
			if q.problem != nil {
				problem, due = q.problem, min(due, v.Time+state.Second)
			}
			return false
		}
		before := s.running
		due, lag = min(due, q.watch(v), s.serve(ctx, v, q, catchingUp)), max(lag, q.lag(s.trail.End.Sequence))
		if s.running > before {
			served = append(served, q)
		}
		return s.running > before
	})
	s.queues = append(s.queues, served...)
	s.lag.Store(lag)
	runner.Report(ctx, problem)
	if due == state.MaxTime {
		return never
	}
	return min(time.Duration(due-v.Time)*time.Microsecond, 4*s.ReportEvery) // timers do not notice a step of the clock
}

// serve reads events for a queue and starts its requests. It returns the time at which it needs another turn.
func (s *scheduler) serve(ctx context.Context, v *op.View, q *queue, catchingUp map[urn.ID]bool) state.Time {
	if q.sending() && q.live.read < s.trail.Pruned {
		s.Log.Warn("audit entries were pruned before a webhook read them", "webhook", q.id, "entries", s.trail.Pruned-q.live.read)
	}
	more := q.fill(v, s.trail, catchingUp)
	for q.due <= v.Time && q.running < q.endpoint.concurrency() && s.hasRoom(q.endpoint) {
		if a := q.next(v.Time); a != nil {
			s.count(a.endpoint, 1)
			s.goroutines.Go(func() {
				a.err = runner.Recover(func() error { return s.sender.send(ctx, a) })
				s.ended <- a
			})
		}
	}
	switch {
	case more:
		return v.Time
	case q.due <= v.Time:
		return state.MaxTime // it waits for the end of a request
	}
	return q.due
}

// hasRoom reports whether the owner of an endpoint can start another request.
func (s *scheduler) hasRoom(e *endpoint) bool {
	own := s.perTenant[e.OwnerID]
	return own < ownerShare*(maxRequests-s.running) || own < maxPerEndpoint && s.perTenant[e.OrgID] < orgReserve && s.running < maxOpen
}

// count adds a running request (n is 1), or removes it (-1).
func (s *scheduler) count(e *endpoint, n int) {
	s.running += n
	s.perTenant[e.OwnerID] += n
	if e.OrgID != "" {
		s.perTenant[e.OrgID] += n
	}
}

// collect finishes the attempts that have ended.
func (s *scheduler) collect() (err error) {
	for range len(s.ended) {
		err = cmp.Or(err, s.finish(<-s.ended))
	}
	return err
}

func (s *scheduler) finish(a *attempt) error {
	s.count(a.endpoint, -1)
	a.queue.finish(a, timeOf(s.Store.Now()))
	if errors.Is(a.err, errChanged) {
		return nil
	}
	return a.err
}
