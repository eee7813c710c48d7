package catchup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/clock"
	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/cluster/mux"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/internal/failpoint"
	"github.com/weir-store/weir/internal/sleep"
)

// holdEvery is how often the members are asked to keep holding their logs.
const holdEvery = 5 * time.Second

// The steps by which a copied state replaces the old one.
var (
	pointInstall  = failpoint.New("install.begin")
	pointRestored = failpoint.New("install.restored")
	pointWiped    = failpoint.New("install.log-wiped")
	pointFirst    = failpoint.New("install.first-start")
)

// ErrNoLeader reports that no known member knows a leader, so that this node cannot become
// part of the cluster yet.
var ErrNoLeader = errors.New("cluster: no known member has a leader")

// ErrInstall reports that a copied state could not replace the old one.
var ErrInstall = errors.New("cluster: restore the copied state")

// errMoved reports that the leader no longer has the entries that follow the state that is
// being copied.
var errMoved = errors.New("cluster: the log was cut past the state that is being copied")

// PullerOptions configure a Puller.
type PullerOptions struct {
	Group     *raftgroup.Group
	Machine   machine.Machine
	RaftLog   *raftlog.Log
	Watermark *apply.Watermark
	Clock     *clock.Clock
	// Client calls the members, Copier their sources.
	Client, Copier *forward.Client
	// Members returns the ids of the other servers that may be members.
	Members func() []string
	// Vouch is called with the members that another node named, and with those that this
	// node knows.
	Vouch func(by trust.Name, members []raft.ServerID, own []raft.Server)
	// ClusterID returns the cluster that the data directory belongs to, Level the newest
	// feature level that this binary knows.
	ClusterID func() string
	Level     uint64
	// Room returns disk.ErrNoRoom if that many bytes of a state do not fit.
	Room     func(bytes int64) error
	Election time.Duration
	Log      *slog.Logger
}

// Puller replaces the state and the log of this node by a copy of a member's state, before
// Raft starts.
type Puller struct {
	PullerOptions
	receiver Receiver
	copied   atomic.Uint64

	// Only one goroutine uses the rest.
	alone   time.Time // since when no member knows a leader
	backoff backoff
	misfit  misfit
}

// NewPuller returns a puller.
func NewPuller(o PullerOptions) *Puller {
	p := &Puller{PullerOptions: o}
	p.receiver = Receiver{Call: o.Copier.Call, Room: o.Room, Restore: p.restore, Log: o.Log}
	return p
}

// Progress returns how much of a state was received, or why not; nil if the node waits for none.
func (p *Puller) Progress() *Progress {
	if p.Group.Started() {
		return nil
	}
	return p.receiver.progress.Load()
}

// Copied returns the number of states that were copied.
func (p *Puller) Copied() uint64 { return p.copied.Load() }

// Survey contains the answers of the members about their logs.
type Survey []HoldReply

// Leader returns the answer of the leader; nil if there is none.
func (s Survey) Leader() *HoldReply {
	for i := range s {
		if s[i].Leads {
			return &s[i]
		}
	}
	return nil
}

// sources returns the members to copy from. Those that need no disk space for it come first, and
// followers before the leader, which has more to do.
func (s Survey) sources() (servers []string) {
	cost := func(r HoldReply) (n int) {
		if !r.Streams {
			n += 2
		}
		if r.Leads {
			n++
		}
		return n
	}
	for _, r := range slices.SortedStableFunc(slices.Values(s), func(a, b HoldReply) int { return cmp.Compare(cost(a), cost(b)) }) {
		servers = append(servers, r.Server)
	}
	return servers
}

// Guide returns the member whose log decides which state is new enough: the leader or,
// after a long wait for one, the member that has applied most. Applied entries are
// committed, whichever server leads.
func (p *Puller) Guide(s Survey) *HoldReply {
	best := s.Leader()
	if best != nil || !p.Waited() {
		return best
	}
	for i := range s {
		if best == nil || s[i].Held > best.Held {
			best = &s[i]
		}
	}
	return best
}

// Waited reports whether there was no leader for much longer than an election takes.
func (p *Puller) Waited() bool {
	if p.alone.IsZero() {
		p.alone = time.Now()
	}
	return time.Since(p.alone) > 5*p.Election
}

// Ask asks all members at once where their logs begin, and to hold them from an index on
// unless that is 0. It waits for all answers, or for an election time.
func (p *Puller) Ask(ctx context.Context, index uint64) (Survey, error) {
	members := p.Members()
	request := HoldRequest{Server: string(p.Group.Self), Cluster: p.ClusterID(), Index: index, Level: p.Level}
	if progress := p.Progress(); progress != nil {
		request.Failure = progress.Failure
	}
	payload, err := json.Marshal(request)
	if err != nil {
		return nil, fmt.Errorf("cluster: encode a call: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, p.Election)
	defer cancel()
	type answer struct {
		HoldReply
		from trust.Name
		err  error
	}
	answers := make(chan answer, len(members))
	for _, member := range members {
		go func() {
			a := answer{}
			b, conn, err := p.Client.Ask(ctx, member, MethodHold, payload)
			a.err = err
			if err == nil {
				a.from = conn.(*mux.Conn).Name()
				a.err = json.Unmarshal(b, &a.HoldReply)
			}
			if a.err == nil && a.Server != member {
				a.err = fmt.Errorf("cluster: %s answers for %s", a.Server, member)
			}
			answers <- a
		}()
	}
	own, unread := apply.DecodeConfiguration(p.Machine.Position().Configuration)
	var survey Survey
	for range members {
		a := <-answers
		if a.err != nil {
			err = a.err
			continue
		}
		survey = append(survey, a.HoldReply)
		p.Vouch(a.from, a.Members, own.Servers)
	}
	return survey, errors.Join(err, unread)
}

// Copy replaces the state and the log of this node, which end at last, by a copy of a member's
// state. After a failure it returns the same error until the next attempt is due. It does not wait
// for that, since the vote of this node may be needed meanwhile.
func (p *Puller) Copy(ctx context.Context, last uint64, survey Survey) error {
	if err := p.backoff.check(); err != nil {
		return err
	}
	err := p.attempt(ctx, last, survey)
	if err == nil || errors.Is(err, ErrNoLeader) || ctx.Err() != nil {
		p.receiver.progress.Store(nil)
		return err
	}
	p.backoff = p.backoff.after(err)
	p.receiver.progress.Store(&Progress{Failure: err.Error()})
	p.Log.Warn("failed to copy the state", "error", err, "retry_in", p.backoff.pause)
	return err
}

func (p *Puller) attempt(ctx context.Context, last uint64, survey Survey) error {
	if err := p.misfit.check(p.Room); err != nil {
		return err
	}
	p.receiver.progress.Store(&Progress{})
	after, err := p.hold(ctx, survey)
	if err != nil {
		return err
	}
	after = max(after, last+1) // the new state must contain what this node acknowledged
	receiving, cancel := context.WithCancelCause(ctx)
	var holding sync.WaitGroup
	defer holding.Wait()
	defer cancel(nil)
	holding.Go(func() { p.keepHolding(receiving, after, cancel) })
	switch err := p.receiver.Receive(receiving, after, survey.sources()); {
	case err == nil:
		return p.finish()
	case errors.Is(context.Cause(receiving), errMoved):
		return context.Cause(receiving)
	case errors.Is(err, disk.ErrNoRoom):
		p.misfit = misfit{p.receiver.progress.Load().Size, time.Now()}
		return err
	default:
		return err
	}
}

// hold has the members hold their logs, and returns the index that the state must have reached.
func (p *Puller) hold(ctx context.Context, survey Survey) (uint64, error) {
	var index uint64
	if guide := p.Guide(survey); guide != nil {
		index = guide.Held
	}
	survey, err := p.Ask(ctx, index)
	guide := p.Guide(survey)
	if guide == nil {
		return 0, errors.Join(ErrNoLeader, err)
	}
	return guide.Held, nil
}

// keepHolding renews the holds until the context ends. It cancels the context when the
// leader's log was cut past the state.
func (p *Puller) keepHolding(ctx context.Context, after uint64, cancel context.CancelCauseFunc) {
	tick := time.Tick(holdEvery)
	for sleep.Until(ctx, tick) {
		index := max(p.receiver.progress.Load().Index, after)
		survey, _ := p.Ask(ctx, index) // a member that does not answer is asked again
		if leader := survey.Leader(); leader != nil && leader.Held != index {
			cancel(fmt.Errorf("%w: node %s lacks the disk space or the --log-bytes to keep it", errMoved, raftgroup.NodeOf(raft.ServerID(leader.Server))))
			return
		}
	}
}

// restore makes an arriving state the state of this node. A crash leaves the old state with the
// old log, or the new one with a log that Reconcile wipes at the next start.
func (p *Puller) restore(m *Manifest, state io.Reader) error {
	at := machine.Position{
		Index: m.Index, Term: m.Term, Configuration: m.Configuration, ConfigurationIndex: m.ConfigurationIndex,
	}
	err := pointInstall.Hit()
	if err == nil {
		err = p.Machine.Restore(state, at)
	}
	if err != nil {
		return fmt.Errorf("%w at index %d: %w", ErrInstall, at.Index, err)
	}
	return nil
}

// finish publishes the restored state and wipes the log.
func (p *Puller) finish() error {
	position := p.Machine.Position()
	p.Watermark.Set(position)
	p.Clock.Observe(position.Time)
	p.copied.Add(1)
	if err := pointRestored.Hit(); err != nil {
		return err
	}
	if err := errors.Join(p.RaftLog.Reconcile(position.Index, position.Term), pointWiped.Hit()); err != nil {
		return err
	}
	p.Log.Info("installed the copied state", "index", position.Index, "revision", position.Revision)
	return pointFirst.Hit()
}
