package sync

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/federation/protocol"
	"github.com/weir-store/weir/worker/runner"
)

// The pauses after failures.
const (
	firstPause   = time.Second
	longestPause = 5 * time.Second
	// After a growth-mismatch, a request is repeated at once, and then after short pauses: the other direction has made progress.
	immediateRepeats = 3
	shortRepeats     = 20
	shortPause       = 40 * time.Millisecond
)

// The lanes of a link. They fail and pause independently, so control never waits for data, nor data for files.
const (
	laneControl = iota
	laneData
	laneHeartbeat
	laneFiles
	lanes
)

// link is the connection of the leader to the partner of one connector.
type link struct {
	id     urn.ID
	config *SenderConfig
	ctx    context.Context // ends with the connector
	stop   context.CancelFunc
	// queue is nil without an agreement. work signals its changes.
	queue atomic.Pointer[queue]
	work  signal
	// files signals that the partner may have asked for bytes.
	files signal
	// kicks end the pauses of the lanes. wakeBeats wakes the loop of all heartbeats.
	kicks     [lanes]signal
	wakeBeats signal
	// seen is the size of the own log that the partner has stored, as far as is known.
	seen atomic.Uint64
	// lapsing reports that the last heartbeat has not brought a full lease.
	lapsing atomic.Bool

	mu       sync.Mutex // guards the rest
	peer     protocol.Peer
	client   *protocol.Client
	failures [lanes]string
}

func newLink(ctx context.Context, id urn.ID, config *SenderConfig, wakeBeats signal) *link {
	l := &link{id: id, config: config, work: newSignal(), files: newSignal(), wakeBeats: wakeBeats}
	for lane := range l.kicks {
		l.kicks[lane] = newSignal()
	}

	l.ctx, l.stop = context.WithCancel(ctx)
	return l
}

// run sends control statements, data and files until the link is stopped.
func (l *link) run(scanning chan struct{}) error {
	defer l.setPeer(protocol.Peer{})
	data := newDataLane(l, scanning)
	return runner.Together(
		func(ctx context.Context) error { return l.repeat(ctx, laneControl, nil, l.sendControl) },
		func(ctx context.Context) error { return l.repeat(ctx, laneData, l.work, data.step) },
		func(ctx context.Context) error { return l.repeat(ctx, laneFiles, l.files, newFileLane(l).step) },
	)(l.ctx)
}

// kick makes all lanes look at the connector now.
func (l *link) kick() {
	for _, k := range l.kicks {
		k.send()
	}
	l.wakeBeats.send()
}

// reached ends the pause of the heartbeats after a batch of the partner has arrived.
func (l *link) reached() {
	if l.lapsing.Swap(false) {
		l.kicks[laneHeartbeat].send()
		l.wakeBeats.send()
	}
}

// call is a connector at the time of one request.
type call struct {
	side
	client *protocol.Client
	// at is the time of the view.
	at state.Time
	// reportsWithdrawals reports whether the feature level lets a commit confirm withdrawals ahead of the backlog.
	reportsWithdrawals bool
}

// open calls fn in a state in which this node may act outside the cluster.
func (l *link) open(ctx context.Context, fn func(v *op.View, c *call) error) (*call, error) {
	c := &call{}
	return c, l.config.Store.Leading(ctx, func(v *op.View) error {
		row, ok := connector.Find(v, l.id)
		if !ok {
			return op.NotFound()
		}
		c.side = sideOf(v, row)
		c.at = v.Time
		c.reportsWithdrawals = feature.ConnectorNotices.Enabled(v)
		key, err := l.config.Keys.Client(connector.OwnIdentity(v), c.flow)
		if err != nil {
			return err
		}
		c.client = l.setPeer(protocol.Peer{Link: row.Link, Endpoints: row.Partner.Endpoints, Pins: row.Partner.TLSKeys, Own: key, AllowInternal: row.AllowInternal})
		return fn(v, c)
	})
}

// setPeer returns the client for a peer, and closes the connections of another one.
func (l *link) setPeer(p protocol.Peer) *protocol.Client {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !reflect.DeepEqual(p, l.peer) {
		if l.client != nil {
			l.client.Close()
		}
		l.peer, l.client = p, nil
		if p.Link != "" {
			l.client = protocol.NewClient(l.config.Outbound, p)
		}
	}
	return l.client
}

// step does the next piece of a lane's work, and reports whether there may be more.
type step func(ctx context.Context) (c *call, more bool, err error)

// repeat runs the steps of a lane. work wakes it, but only a kick ends a pause.
func (l *link) repeat(ctx context.Context, lane int, work signal, next step) error {
	var b backoff
	for ctx.Err() == nil {
		c, more, err := next(ctx)
		var pause <-chan time.Time
		wake := work
		if err == nil {
			b = backoff{}
			if l.record(lane, nil) {
				l.kick()
			}
			if more {
				continue
			}
		} else if d, again := l.react(ctx, lane, c, &b, err); again {
			pause, wake = time.After(d), nil
		}
		select {
		case <-pause:
		case <-wake:
		case <-l.kicks[lane]:
		case <-ctx.Done():
		}
	}
	return nil
}

// backoff counts the failures of a lane in a row.
type backoff struct{ mismatches, failures int }

func (b *backoff) pause(c *call, now state.Time, err error) time.Duration {
	b.failures++
	d := min(firstPause<<min(b.failures-1, 3), longestPause)
	if c.Row != nil && c.Ended() && now-c.End.At > state.Hour {
		d = time.Minute
	}
	if p, ok := errors.AsType[*protocol.Problem](err); ok && p.RetryAfter > 0 && (p.Status == http.StatusTooManyRequests || p.RetryAfter > d) {
		d = p.RetryAfter
	}
	return d
}

// react handles the failure of a step. It returns the pause before the next one, or false if that needs a kick.
func (l *link) react(ctx context.Context, lane int, c *call, b *backoff, err error) (pause time.Duration, again bool) {
	p, refused := errors.AsType[*protocol.Problem](err)
	mismatch := refused && p.Code == fault.GrowthMismatch
	if mismatch {
		l.seen.Store(p.Seen)
	}

	if mismatch || fault.Is(err, fault.GrowthMismatch) || fault.Is(err, fault.VersionConflict) {
		b.mismatches++
		switch {
		case b.mismatches <= immediateRepeats:
			return 0, true
		case b.mismatches <= shortRepeats:
			return rand.N(shortPause), true
		}
	}

	l.record(lane, err)
	problem, stops := stopping(c, err)
	switch {
	case refused && p.Code == fault.Revoked:
		err = l.recordRevocation(ctx, c, p)
	case stops && (lane == laneControl || lane == laneData):
		if _, err = connector.Report.Call(ctx, c.system(l.config.Store), connector.ReportInput{ID: l.id, Attempt: c.flow.Attempt, Problem: problem}); err == nil {
			l.config.Log.Warn("stopped sending to a partner", "connector", l.id, "code", problem.Code)
			return 0, false
		}
	}

	return b.pause(c, timeOf(l.config.Store.Now()), err), true
}

// stopping returns the problem after which a request is not repeated. The end of a connector is always repeated, and so is the approval
// of a link that the partner is about to store.
func stopping(c *call, err error) (*connector.Problem, bool) {
	if c.Row == nil || c.Ended() {
		return nil, false
	}
	if p, ok := errors.AsType[*protocol.Problem](err); ok {
		switch p.Code {
		case fault.UnknownLink, fault.Superseded, fault.UnsupportedProtocol, fault.StatementInvalid, fault.MalformedRequest, fault.PayloadTooLarge:
			return &connector.Problem{Code: string(p.Code), Detail: p.Detail}, p.Code != fault.UnknownLink || c.InForce != ""
		}
	} else if f, ok := fault.Of(err); ok && f.Code == fault.StatementInvalid {
		return &connector.Problem{Code: string(f.Code), Detail: "the answer of the partner is invalid: " + f.Detail}, true
	}
	return nil, false
}

// recordRevocation ends the connector if the refusal proves its revocation.
func (l *link) recordRevocation(ctx context.Context, c *call, p *protocol.Problem) error {
	if p.Statement == nil || c.Ended() {
		return p
	}
	err := l.config.Store.Look(func(v state.View) error {
		if _, _, f := c.CheckRevocation(v, p.Statement); f != nil {
			return f
		}
		return nil
	})
	if err == nil {
		_, err = connector.RecordRevocation.Call(ctx, c.system(l.config.Store), connector.RecordRevocationInput{ID: l.id, Statement: *p.Statement})
	}
	return err
}

// record keeps the result of a lane for the status, and reports whether it ends a failure.
func (l *link) record(lane int, err error) (recovered bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	was := l.failures[lane]
	l.failures[lane] = ""
	if err != nil {
		l.failures[lane] = describe(err)
	}
	return was != "" && err == nil
}

// describe returns an error as administrators of the organization may see it.
func describe(err error) string {
	_, refused := errors.AsType[*protocol.Problem](err)
	_, unreachable := errors.AsType[*protocol.NetworkError](err)
	switch f, ok := fault.Of(err); {
	case refused:
		return "the partner answered " + err.Error()
	case unreachable || errors.Is(err, protocol.ErrAnswer):
		return err.Error()
	case ok:
		return f.Error()
	}
	return "the request was not completed"
}

func (l *link) progress() (p connector.Progress) {
	if q := l.queue.Load(); q != nil {
		p = q.progress()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	p.Error = cmp.Or(l.failures[:]...)
	return p
}
