package catchup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/clock"
	"github.com/weir-store/weir/cluster/forward"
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
	pointInstall   = failpoint.New("install.begin")
	pointRestored  = failpoint.New("install.restored")
	pointWiped     = failpoint.New("install.log-wiped")
	pointInstalled = failpoint.New("install.spool-removed")
	pointFirst     = failpoint.New("install.first-start")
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
	// Dir is the data directory.
	Dir       string
	Group     *raftgroup.Group
	Machine   apply.Machine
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
	// Room returns an error while the disk is full.
	Room     func() error
	Election time.Duration
	Log      *slog.Logger
}

// Puller replaces the state and the log of this node by a copy of a member's state, before
// Raft starts.
type Puller struct {
	PullerOptions
	spool  atomic.Pointer[Spool] // the state that is being received; nil if none is
	copied atomic.Uint64
	// alone is since when no member knows a leader. Only one goroutine uses it.
	alone time.Time
}

// NewPuller returns a puller.
func NewPuller(o PullerOptions) *Puller { return &Puller{PullerOptions: o} }

// Progress returns how much of a state was received; nil if none is being copied.
func (p *Puller) Progress() *Progress {
	spool := p.spool.Load()
	if spool == nil {
		return nil
	}
	progress := spool.Progress()
	return &progress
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

// sources returns the members to copy from: followers first, which have less to do.
func (s Survey) sources() []string {
	var followers, leader []string
	for _, r := range s {
		if r.Leads {
			leader = append(leader, r.Server)
		} else {
			followers = append(followers, r.Server)
		}
	}
	return append(followers, leader...)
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
	payload, err := json.Marshal(HoldRequest{Server: string(p.Group.Self), Cluster: p.ClusterID(), Index: index, Level: p.Level})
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
			if a.err = err; err == nil {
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

// Copy replaces the state and the log of this node, which end at last, by a copy of a
// member's state.
func (p *Puller) Copy(ctx context.Context, last uint64, survey Survey) (err error) {
	_, in := Path(p.Dir)
	spool, err := OpenSpool(in, p.Room)
	if err != nil {
		return err
	}
	p.spool.Store(spool)
	defer p.spool.Store(nil)
	after, err := p.holdFor(ctx, spool, survey)
	if err != nil {
		return errors.Join(err, spool.Close())
	}
	after = max(after, last+1) // the new state must contain what this node acknowledged
	receiver := Receiver{Spool: spool, Log: p.Log, Call: p.Copier.Call}
	receiving, cancel := context.WithCancelCause(ctx)
	var holding sync.WaitGroup
	holding.Go(func() { p.keepHolding(receiving, spool, after, cancel) })
	err = receiver.Receive(receiving, after, survey.sources())
	if err != nil && errors.Is(context.Cause(receiving), errMoved) {
		err = errMoved
	}
	if err == nil {
		err = p.install(spool)
	}
	cancel(nil)
	holding.Wait()
	if err != nil {
		return errors.Join(err, spool.Close())
	}
	return pointFirst.Hit()
}

// holdFor has the members hold their logs, if possible from the state on that an earlier
// process began to copy, and returns the index that the state must have reached.
func (p *Puller) holdFor(ctx context.Context, spool *Spool, survey Survey) (uint64, error) {
	var index uint64
	if guide := p.Guide(survey); guide != nil {
		index = guide.Held
	}
	if m := spool.Manifest(); m != nil {
		index = m.Index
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
func (p *Puller) keepHolding(ctx context.Context, spool *Spool, after uint64, cancel context.CancelCauseFunc) {
	tick := time.Tick(holdEvery)
	for sleep.Until(ctx, tick) {
		index := max(spool.Progress().Index, after) // the spool may still contain an older state
		survey, _ := p.Ask(ctx, index)              // a member that does not answer is asked again
		if leader := survey.Leader(); leader != nil && leader.Held != index {
			cancel(errMoved)
			return
		}
	}
}

// install makes a received state the state of this node, followed by an empty log. A crash
// at any step leaves the old state with the old log, or the new one with a log that
// Reconcile wipes at the next start.
func (p *Puller) install(spool *Spool) error {
	payload, err := spool.State()
	if err != nil {
		// It is not what the source wrote; no part of it can be used.
		return errors.Join(err, spool.Remove())
	}
	m := spool.Manifest()
	at := apply.Position{Index: m.Index, Term: m.Term, Configuration: m.Configuration, ConfigurationIndex: m.ConfigurationIndex}
	if err := pointInstall.Hit(); err != nil {
		return err
	}
	if err := p.Machine.Restore(payload, at); err != nil {
		return fmt.Errorf("%w at index %d: %w", ErrInstall, at.Index, err)
	}
	position := p.Machine.Position()
	p.Watermark.Set(position)
	p.Clock.Observe(position.Time)
	p.copied.Add(1)
	if err := pointRestored.Hit(); err != nil {
		return err
	}
	if err := errors.Join(p.RaftLog.Reconcile(at.Index, at.Term), pointWiped.Hit()); err != nil {
		return err
	}
	if err := spool.Remove(); err != nil {
		return err
	}
	p.Log.Info("installed the copied state", "index", at.Index, "revision", position.Revision)
	return pointInstalled.Hit()
}
