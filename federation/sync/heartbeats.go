package sync

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// roundTime is how long a round waits for slow partners. Later answers get a log entry of their own.
	roundTime = time.Second
	// maxUnproven is the number of answers in a row without a valid proof of growth that suspend a connector.
	maxUnproven = 3
	// maxCheckpoints limits the bytes of checkpoints in one log entry. Leases are renewed without the others.
	maxCheckpoints = 256 << 10
	// firstAnswer is allowed for the first heartbeat after a connector has become active, before an old lease counts as lost.
	firstAnswer = 2 * time.Second
)

// heartbeats asks all partners for leases. The requests follow one schedule, so that one log entry renews all leases.
type heartbeats struct {
	config  *SenderConfig
	links   func() map[urn.ID]*link
	wake    signal
	results chan beatResult
	beats   map[*link]*beat
	// tick is the time of the next round.
	tick time.Time
}

// beat is the schedule of an active connector.
type beat struct {
	lease   time.Duration
	running bool
	// asked is the start of the last request. retry, unless zero, is the time of the next one outside of the rounds.
	asked, retry time.Time
	// end bounds the lease by the monotonic clock, in case the time of the cluster stands still after a step back.
	end time.Time
	// The rest belongs to the running request. It counts answers in a row: without a valid proof, and without a full lease.
	backoff         backoff
	unproven, short int
}

type beatResult struct {
	link *link
	beat *beat
	// renewal is nil without a valid answer. pause, unless 0, is the time until the next request.
	renewal *connector.Renewal
	pause   time.Duration
}

func newHeartbeats(config *SenderConfig, links func() map[urn.ID]*link) *heartbeats {
	return &heartbeats{config: config, links: links, wake: newSignal(), results: make(chan beatResult), beats: map[*link]*beat{}}
}

func (h *heartbeats) run(ctx context.Context) error {
	var results []beatResult
	for ctx.Err() == nil {
		started, err := h.start(ctx)
		if err != nil {
			return err
		}
		for limit := time.After(roundTime); len(started) > 0 && ctx.Err() == nil; {
			select {
			case r := <-h.results:
				results = append(results, r)
				delete(started, r.beat)
			case <-limit:
				started = nil
			case <-ctx.Done():
			}
		}
		next := h.renew(ctx, results)
		select {
		case r := <-h.results:
			results = []beatResult{r}
			continue
		case <-time.After(time.Until(next)):
		case <-h.wake:
		case <-ctx.Done():
		}
		results = nil
	}
	return nil
}

// start sends the heartbeats that are due.
func (h *heartbeats) start(ctx context.Context) (started map[*beat]bool, err error) {
	now, period, active := time.Now(), time.Hour, map[*link]*beat{}
	err = h.config.Store.Look(func(v state.View) error {
		for id, l := range h.links() {
			c, ok := connector.Find(v, id)
			if !ok || c.State != connector.Active {
				l.record(laneHeartbeat, nil)
				continue
			}
			lease := time.Duration(c.Terms(v).LeaseSeconds) * time.Second
			b := h.beats[l]
			if b == nil {
				b = &beat{retry: now, end: now.Add(lease)}
			}
			b.lease, active[l], period = lease, b, min(period, lease/3)
		}
		return nil
	})
	round := !now.Before(h.tick)
	h.beats, started = active, map[*beat]bool{}
	if round || h.tick.After(now.Add(period)) {
		h.tick = now.Add(period)
	}
	for l, b := range active {
		if b.running {
			continue
		}
		due := round && b.asked.Add(b.lease/3).Before(h.tick) || !b.retry.IsZero() && !now.Before(b.retry)
		select {
		case <-l.kicks[laneHeartbeat]:
			due = true
		default:
		}
		if due {
			b.running, b.asked, started[b] = true, now, true
			go h.report(ctx, l, b)
		}
		if round {
			l.work.send() // in case a withdrawal waits for a position
		}
	}
	return started, err
}

func (h *heartbeats) report(ctx context.Context, l *link, b *beat) {
	r := beatResult{link: l, beat: b, pause: longestPause}
	if err := runner.Recover(func() error { r.renewal, r.pause = h.ask(ctx, l, b); return nil }); err != nil {
		h.config.Log.Error("failed to send a heartbeat", "connector", l.id, "error", err)
	}
	select {
	case h.results <- r:
	case <-ctx.Done():
	}
}

// ask sends one heartbeat. It returns the renewal, if the answer is valid, and the pause if the next one cannot wait for its round.
func (h *heartbeats) ask(ctx context.Context, l *link, b *beat) (*connector.Renewal, time.Duration) {
	var request wire.HeartbeatRequest
	var answer wire.HeartbeatAnswer
	var lease uint64
	var unannounced bool

	r := &connector.Renewal{ID: l.id, AskedAt: timeOf(h.config.Store.Now())}
	c, err := l.open(ctx, func(v *op.View, c *call) error {
		line, err := h.config.Keys.Cosign(v, c.Row, &c.flow.Log, r.AskedAt)
		request, lease = wire.HeartbeatRequest{Seen: c.flow.Log.Size, Received: c.flow.In.Last, Cosignatures: []string{}}, c.Terms(v).LeaseSeconds
		unannounced = c.AwaitsSuccession(v, c.flow)
		if line != "" {
			request.Cosignatures = append(request.Cosignatures, line)
		}
		return err
	})
	if err == nil && c.State != connector.Active {
		return nil, 0
	}

	if err == nil {
		err = c.client.Call(ctx, wire.CallHeartbeat, request, &answer)
	}
	var head wire.Head
	if err == nil {
		head, err = h.verify(ctx, c, b, &answer)
	}
	if err != nil {
		pause, _ := l.react(ctx, laneHeartbeat, c, &b.backoff, err)
		return nil, max(pause, firstPause)
	}

	b.backoff = backoff{}
	if l.record(laneHeartbeat, nil) {
		l.kicks[laneControl].send()
		l.kicks[laneData].send()
		l.kicks[laneFiles].send()
	}

	if head.Size > c.flow.Log.Size {
		r.Checkpoint, r.Growth = head.Note, answer.Growth
	}

	// A partner that does not know of a restore counts withdrawals as confirmed that the backup lacks.
	if answer.State == connector.Active && !unannounced {
		r.Seconds = min(answer.LeaseSeconds, lease)
	}

	// Without a lease that lasts beyond the next round, the partner is asked again soon, and then less and less often.
	if 3*r.Seconds < 2*lease {
		b.short++
		return r, firstPause / 4 << min(b.short, 12)
	}

	b.short = 0
	return r, 0
}

// verify checks that the checkpoint of an answer extends the one that was stored at the request, and keeps the evidence if not.
func (h *heartbeats) verify(ctx context.Context, c *call, b *beat, answer *wire.HeartbeatAnswer) (wire.Head, error) {
	in := connector.ContradictInput{ID: c.ID, LogKey: c.Partner.LogKey, Stored: c.flow.Log.Note}
	head, f := wire.OpenHead(answer.Checkpoint, in.LogKey)
	if f == nil {
		if f = c.flow.Log.CheckGrowth(answer.Growth, head); f == nil {
			b.unproven = 0
			return head, nil
		}
		in.Checkpoint = head.Note
		if answer.Growth.Storable() {
			in.Growth = &answer.Growth
		}
	}
	b.unproven++
	if b.unproven >= maxUnproven || head.Size == c.flow.Log.Size && in.Checkpoint != "" {
		if _, err := connector.Contradict.Call(ctx, c.system(h.config.Store), in); err != nil {
			return head, err
		}
	}
	return head, wire.Invalid(wire.StepGrowth, "the partner's answer to a heartbeat does not prove that its log grew: "+f.Detail)
}

// renew stores the results and the leases that are over, and returns when the next heartbeat or end of a lease is due.
func (h *heartbeats) renew(ctx context.Context, results []beatResult) (next time.Time) {
	now, renewed := time.Now(), map[*beat]*connector.Renewal{}
	var in connector.RenewInput
	size := 0
	for _, r := range results {
		r.beat.running, r.beat.retry = false, (time.Time{})
		if r.pause > 0 {
			r.beat.retry = now.Add(r.pause)
		}
		if r.renewal != nil {
			size += len(r.renewal.Checkpoint) + 50*len(r.renewal.Growth.Hashes)
			if size > maxCheckpoints {
				r.renewal.Checkpoint, r.renewal.Growth = "", wire.Growth{}
			}
			in.Renewals, renewed[r.beat] = append(in.Renewals, *r.renewal), r.renewal
		}
		r.link.lapsing.Store(r.pause > 0)
		if len(r.link.kicks[laneHeartbeat]) > 0 {
			h.wake.send()
		}
	}
	next = h.tick
	soon := func(t time.Time) {
		if t.Before(next) {
			next = t
		}
	}
	err := h.config.Store.Look(func(v state.View) error {
		for l, b := range h.beats {
			if !b.running && !b.retry.IsZero() {
				soon(b.retry)
			}
			if r := renewed[b]; r != nil && r.Seconds > 0 {
				b.end = b.asked.Add(time.Duration(r.Seconds) * time.Second)
			} else if left, until, shown := h.leaseLeft(v, l, b); shown && left <= 0 {
				in.Renewals = append(in.Renewals, connector.Renewal{ID: l.id, Expired: until})
			} else if shown {
				soon(now.Add(left))
			}
		}
		return nil
	})
	if err == nil && len(in.Renewals) > 0 {
		_, err = connector.Renew.Call(ctx, h.config.Store.System(), in)
	}
	if err != nil && ctx.Err() == nil {
		runner.Report(ctx, err)
		for b := range renewed {
			b.retry = time.Now().Add(firstPause)
		}
		soon(time.Now().Add(firstPause))
	}
	return next
}

// leaseLeft returns the time until the loss of a lease is recorded, and its stored end; false if the loss is recorded already.
func (h *heartbeats) leaseLeft(v state.View, l *link, b *beat) (left time.Duration, until state.Time, shown bool) {
	c, _ := connector.Find(v, l.id)
	scope, _ := tenancy.Find(v, c.IncomingScopeID)
	now := timeOf(h.config.Store.Now())
	left, until = time.Until(b.end), tenancy.LeaseOf(v, scope.ID)
	if until != 0 {
		grace := time.Duration(connector.FlowOf(v, c.ID).ActiveAt-now)*time.Microsecond + firstAnswer
		left = min(left, max(time.Duration(until-now)*time.Microsecond, grace))
	}
	return left, until, !scope.Hidden && c.State == connector.Active
}
