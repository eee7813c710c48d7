package stream

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events/live"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

const (
	checkInterval = time.Second
	// transferInterval is the checkInterval of uploads and downloads, which do not check each part themselves.
	transferInterval   = checkInterval / 4
	checksPerHeartbeat = 15
	// checkAhead is how long a stream is not checked again, if the state stays the same and
	// the caller would still have access after that time.
	checkAhead = time.Minute
	// idleRoundInterval is the time between read rounds while nothing changes.
	idleRoundInterval = 3 * time.Second
	// quorumTimeout is how long feeds and transfers stay open without a successful read round.
	quorumTimeout = 10 * time.Second
	confirmPause  = 100 * time.Millisecond
	// The pause after a round collects revisions. It grows with the number of streams to wake.
	roundPause          = 10 * time.Millisecond
	roundPausePerStream = 50 * time.Microsecond
)

// Config has the dependencies of a Monitor.
type Config struct {
	Store Store
	Trail Trail
	// AuditIndex, Sealer and Services complete the views from which feeds read.
	AuditIndex op.AuditIndex
	Sealer     op.Sealer
	Services   op.Services
	// MaxFeeds is the number of feeds that the node keeps open; 0 for the constant.
	MaxFeeds int
}

// complete adds the services of the node to a view.
func (c *Config) complete(v *op.View) {
	v.AuditIndex = c.AuditIndex
	v.Sealer = c.Sealer
	v.Services = c.Services
}

// Monitor has the timers and runs the read rounds for all open streams of a node, and
// ends those whose caller lost access. It sleeps while no stream is open.
type Monitor struct {
	config Config
	feeds  *Limit
	// sleepers are the feeds that a round wakes only if a change concerns them.
	sleepers sleepers
	// rounds wakes feeds after a read round that began while they waited.
	rounds, heartbeats *broadcast
	requested, added   chan struct{}
	checked            validity
	checkedTrail       audit.Position
	lastRound          time.Time
	stop               context.CancelFunc
	running            sync.WaitGroup

	mu      sync.Mutex // guards the fields below
	streams map[*Stream]struct{}
	counts  streamCounts
	closed  bool
}

// NewMonitor returns a Monitor. Close ends its background work.
func NewMonitor(c Config) *Monitor {
	ctx, stop := context.WithCancel(context.Background())
	m := &Monitor{
		config: c, rounds: newBroadcast(), heartbeats: newBroadcast(), stop: stop,
		requested: make(chan struct{}, 1), added: make(chan struct{}, 1), streams: map[*Stream]struct{}{}, counts: streamCounts{},
		feeds: feedLimit(cmp.Or(c.MaxFeeds, MaxFeeds)),
	}

	m.running.Go(func() {
		for sleep.Until(ctx, m.added) {
			m.run(ctx)
		}
	})
	return m
}

// AddTransfer registers an upload or a download, which the caller must release. limit and check may be nil; check is an additional
// condition for the transfer to go on.
func (m *Monitor) AddTransfer(r Request, limit *Limit, check func(*op.View) error) (*Stream, error) {
	st := &Stream{Request: r, limit: limit, transfer: true, check: check}
	return st, m.add(st)
}

// add completes and registers a stream, unless that exceeds a limit.
func (m *Monitor) add(st *Stream) error {
	st.monitor = m
	st.Call = new(*st.Call)                     // the stream outlives the call
	st.Claim.Ongoing = st.Operation.Feed == nil // only a feed can be resumed with a new token
	st.ended, st.end = context.WithCancelCause(context.Background())
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return draining()
	}
	if f := m.counts.check(st); f != nil {
		return f
	}
	m.counts.change(st, 1)
	if st.Operation.Feed != nil {
		m.requestRound() // revisions caused no round while there was no feed
	}
	m.streams[st] = struct{}{}
	sleep.Wake(m.added)
	return nil
}

// remove ends a stream and reports whether it was registered.
func (m *Monitor) remove(st *Stream) bool {
	st.end(nil)
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, ok := m.streams[st]; !ok {
		return false
	}
	delete(m.streams, st)
	m.counts.change(st, -1)
	return true
}

// Close ends all streams and rejects new ones.
func (m *Monitor) Close() {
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

func (m *Monitor) count() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.streams)
}

func (m *Monitor) hasFeeds() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.counts[holder{limit: m.feeds}] > 0
}

// all returns the open streams.
func (m *Monitor) all() []*Stream {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.AppendSeq(make([]*Stream, 0, len(m.streams)), maps.Keys(m.streams))
}

// requestRound has the waiting feeds woken after the next read round.
func (m *Monitor) requestRound() { sleep.Wake(m.requested) }

// watch requests a round whenever a revision is published.
func (m *Monitor) watch(ctx context.Context) {
	for {
		seen := m.config.Store.Published()
		select {
		case m.requested <- struct{}{}:
		case <-ctx.Done():
			return
		}
		if m.config.Store.WaitChange(ctx, seen) != nil {
			return
		}
	}
}

// run serves the streams until none is left.
func (m *Monitor) run(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	m.running.Go(func() { m.watch(ctx) })
	m.lastRound = time.Now() // opening a stream includes a round
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	transfers := time.NewTicker(transferInterval)
	defer transfers.Stop()

	for checks := 0; ctx.Err() == nil && m.count() > 0; {
		select {
		case <-m.requested:
			if m.hasFeeds() {
				round := m.rounds.detach()
				if m.confirm(ctx) {
					close(round)
					m.dispatch(ctx)
				}
			}
			sleep.For(ctx, roundPause+time.Duration(m.count()-m.sleepers.count())*roundPausePerStream)
		case <-transfers.C:
			m.checkTransfers(ctx)
		case <-ticker.C:
			_ = m.config.Store.Newest(ctx, m.check) // the next check follows soon, and feeds check each part themselves
			if time.Since(m.lastRound) >= idleRoundInterval {
				m.confirm(ctx)
			}
			checks++
			if checks%checksPerHeartbeat == 0 {
				close(m.heartbeats.detach())
			}
		case <-ctx.Done():
		}
	}
}

// confirm repeats a read round until it succeeds. After quorumTimeout it ends all feeds and transfers, and
// returns false.
func (m *Monitor) confirm(ctx context.Context) bool {
	trying, cancel := context.WithTimeout(ctx, max(quorumTimeout-time.Since(m.lastRound), checkInterval))
	defer cancel()
	defer func() { m.lastRound = time.Now() }()
	for ; trying.Err() == nil; sleep.For(trying, confirmPause) {
		if m.config.Store.Confirm(trying) == nil {
			return true
		}
	}
	for _, st := range m.all() {
		if st.Operation.Feed != nil || st.transfer {
			st.end(fault.New(fault.NoQuorum, "this node has had no contact with a quorum for %v; continue on another node", quorumTimeout))
		}
	}
	return false
}

// check ends the streams whose caller has no access in a state.
func (m *Monitor) check(s op.View) error {
	if m.checked.covers(s) { // a new stream changes the revision by its audit record
		return nil
	}

	later := s
	later.Time += state.Time(checkAhead.Microseconds())
	later.At = later.Time

	previous := m.checked.revision
	keepsFeeds := live.KeepsStreams(s.Now, m.checkedTrail)
	m.checked = validity{s.Revision(), later.Time}
	m.checkedTrail = audit.End(s.Now)

	for _, st := range m.all() {
		if keepsFeeds && st.Operation.Feed != nil && st.checked.revision == previous {
			st.checked.revision = s.Revision()
		}

		if !st.checked.covers(s) {
			st.checked = validity{}
			if err := checkAccess(st, s); err != nil {
				st.end(err)
			} else if checkAccess(st, later) == nil {
				st.checked = validity{s.Revision(), later.Time}
			}
		}

		m.checked.until = min(m.checked.until, st.checked.until)
	}

	return nil
}

// checkTransfers ends the uploads and downloads whose caller has no access in the newest state.
func (m *Monitor) checkTransfers(ctx context.Context) {
	running := slices.DeleteFunc(m.all(), func(st *Stream) bool { return !st.transfer })
	if len(running) == 0 {
		return
	}
	_ = m.config.Store.Newest(ctx, func(s op.View) error { // after an error, the next check follows soon
		for _, st := range running {
			if err := checkAccess(st, s); err != nil {
				st.end(err)
			}
		}
		return nil
	})
}

// checkAccess authorizes a stream. No request handler recovers from a panic here, and it must not stop the node.
func checkAccess(st *Stream, s op.View) error {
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

func (v validity) covers(s op.View) bool { return v.revision == s.Revision() && s.Time < v.until }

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
