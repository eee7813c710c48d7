package gateway

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// Limits of one node. Streams of bytes do not count, so that feeds cannot block a backup.
	maxFeeds             = 1000
	maxFeedsPerPrincipal = 20
	maxFeedsPerTenant    = 100

	checkInterval      = time.Second
	checksPerHeartbeat = 15
	// checkAhead is how long a stream is not checked again, if the state stays the same and
	// the caller would still have access after that time.
	checkAhead = time.Minute
	// idleRoundInterval is the time between read rounds while nothing changes.
	idleRoundInterval = 3 * time.Second
	// quorumTimeout is how long feeds stay open without a successful read round.
	quorumTimeout = 10 * time.Second
	confirmPause  = 100 * time.Millisecond
	// The pause after a round collects revisions. It grows with the number of streams to wake.
	roundPause          = 10 * time.Millisecond
	roundPausePerStream = 50 * time.Microsecond
)

// streamMonitor has the timers and runs the read rounds for all open streams of a node, and
// ends those whose caller lost access. It sleeps while no stream is open.
type streamMonitor struct {
	log        Log
	states     *stateReader
	waitChange func(ctx context.Context, after uint64) error
	// rounds wakes feeds after a read round that began while they waited.
	rounds, heartbeats *broadcast
	requested, added   chan struct{}
	checked            validity
	lastRound          time.Time
	stop               context.CancelFunc
	running            sync.WaitGroup

	mu                     sync.Mutex // guards the fields below
	streams                map[*stream]struct{}
	feeds                  int
	feedsOf, feedsOfTenant map[urn.ID]int
	closed                 bool
}

func newStreamMonitor(log Log, states *stateReader, waitChange func(context.Context, uint64) error) *streamMonitor {
	ctx, stop := context.WithCancel(context.Background())
	m := &streamMonitor{
		log: log, states: states, waitChange: waitChange, rounds: newBroadcast(), heartbeats: newBroadcast(), stop: stop,
		requested: make(chan struct{}, 1), added: make(chan struct{}, 1), streams: map[*stream]struct{}{},
		feedsOf: map[urn.ID]int{}, feedsOfTenant: map[urn.ID]int{},
	}
	m.running.Go(func() {
		for {
			select {
			case <-m.added:
				m.run(ctx)
			case <-ctx.Done():
				return
			}
		}
	})
	return m
}

// add registers a stream, unless that exceeds a limit.
func (m *streamMonitor) add(st *stream) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch actor := st.caller.Accountable(); {
	case m.closed:
		return draining()
	case st.operation.Feed == nil:
	case m.feedsOf[actor] == maxFeedsPerPrincipal:
		return fault.New(fault.RateLimited, "a principal can have %d open streams on a node; close one", maxFeedsPerPrincipal).With("retry_after", int64(1))
	case m.feedsOfTenant[st.tenant] == maxFeedsPerTenant:
		return fault.New(fault.RateLimited, "the service accounts of a self-registered user can have %d open streams on a node; close one", maxFeedsPerTenant).With("retry_after", int64(1))
	case m.feeds == maxFeeds:
		return fault.New(fault.RateLimited, "this node has %d open streams; use another node", maxFeeds).With("retry_after", int64(1))
	default:
		m.feeds++
		m.feedsOf[actor]++
		m.feedsOfTenant[st.tenant]++
	}
	m.streams[st] = struct{}{}
	signal(m.added)
	return nil
}

// remove ends a stream and reports whether it was registered.
func (m *streamMonitor) remove(st *stream) bool {
	st.end(nil)
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, ok := m.streams[st]; !ok {
		return false
	}
	delete(m.streams, st)
	if st.operation.Feed != nil {
		m.feeds--
		decrement(m.feedsOf, st.caller.Accountable())
		decrement(m.feedsOfTenant, st.tenant)
	}
	return true
}

// close ends all streams and rejects new ones.
func (m *streamMonitor) close() {
	m.mu.Lock()
	m.closed = true
	for st := range m.streams {
		st.end(draining())
	}
	m.mu.Unlock()
	m.stop()
	m.running.Wait()
}

func draining() error {
	return fault.New(fault.Draining, "this node is stopping; continue on another node")
}

func (m *streamMonitor) count() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.streams)
}

// all returns the open streams.
func (m *streamMonitor) all() []*stream {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.AppendSeq(make([]*stream, 0, len(m.streams)), maps.Keys(m.streams))
}

// requestRound has the waiting feeds woken after the next read round.
func (m *streamMonitor) requestRound() { signal(m.requested) }

// watch requests a round whenever a revision is published.
func (m *streamMonitor) watch(ctx context.Context) {
	for {
		seen := m.states.engine.Published()
		select {
		case m.requested <- struct{}{}:
		case <-ctx.Done():
			return
		}
		if m.waitChange(ctx, seen) != nil {
			return
		}
	}
}

// run serves the streams until none is left.
func (m *streamMonitor) run(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	m.running.Go(func() { m.watch(ctx) })
	m.lastRound = time.Now() // opening a stream includes a round
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	for checks := 0; ctx.Err() == nil && m.count() > 0; {
		select {
		case <-m.requested:
			round := m.rounds.detach()
			if m.confirm(ctx) {
				close(round)
			}
			sleep.For(ctx, roundPause+time.Duration(m.count())*roundPausePerStream)
		case <-ticker.C:
			m.check(ctx)
			if time.Since(m.lastRound) >= idleRoundInterval {
				m.confirm(ctx)
			}
			if checks++; checks%checksPerHeartbeat == 0 {
				close(m.heartbeats.detach())
			}
		case <-ctx.Done():
		}
	}
}

// confirm repeats a read round until it succeeds. After quorumTimeout it ends all feeds and
// returns false.
func (m *streamMonitor) confirm(ctx context.Context) bool {
	trying, cancel := context.WithTimeout(ctx, max(quorumTimeout-time.Since(m.lastRound), checkInterval))
	defer cancel()
	defer func() { m.lastRound = time.Now() }()
	for ; trying.Err() == nil; sleep.For(trying, confirmPause) {
		if m.log.Confirm(trying) == nil {
			return true
		}
	}
	for _, st := range m.all() {
		if st.operation.Feed != nil {
			st.end(fault.New(fault.NoQuorum, "this node has had no contact with a quorum for %v; continue on another node", quorumTimeout))
		}
	}
	return false
}

// check ends the streams whose caller has no access in the newest state.
func (m *streamMonitor) check(ctx context.Context) {
	s, err := m.states.open(ctx)
	if err != nil {
		return // the next check follows soon, and feeds check each part themselves
	}
	defer s.close()
	if m.checked.covers(s) { // a new stream changes the revision by its audit record
		return
	}
	later := *s
	later.time += state.Time(checkAhead.Microseconds())
	m.checked = validity{s.head.Revision, later.time}
	for _, st := range m.all() {
		if !st.checked.covers(s) {
			st.checked = validity{}
			if err := checkAccess(st, s); err != nil {
				st.end(err)
			} else if checkAccess(st, &later) == nil {
				st.checked = validity{s.head.Revision, later.time}
			}
		}
		m.checked.until = min(m.checked.until, st.checked.until)
	}
}

// checkAccess authorizes a stream. No request handler recovers from a panic here, and it must not stop the node.
func checkAccess(st *stream, s *openState) error {
	return runner.Recover(func() error {
		_, err := st.authorize(s)
		return err
	})
}

// validity is the result of a check: in the state of a revision, access lasts until a time.
type validity struct {
	revision uint64
	until    state.Time
}

func (v validity) covers(s *openState) bool { return v.revision == s.head.Revision && s.time < v.until }

// broadcast wakes many goroutines by closing one channel.
type broadcast struct {
	mu      sync.Mutex
	channel chan struct{}
}

func newBroadcast() *broadcast { return &broadcast{channel: make(chan struct{})} }

// next returns the channel to wait for.
func (b *broadcast) next() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.channel
}

// detach returns the channel of the goroutines that wait now. Later ones get a new channel.
func (b *broadcast) detach() (waiting chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	waiting, b.channel = b.channel, make(chan struct{})
	return waiting
}
