package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/bootstrap"
	"github.com/weir-store/weir/cluster/clock"
	"github.com/weir-store/weir/cluster/consistency"
	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/cluster/hclogger"
	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/propose"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/readindex"
	"github.com/weir-store/weir/cluster/snapshot"
	"github.com/weir-store/weir/core/fault"
)

// startRaft starts Raft on the state and the log as they are. The bootstrap calls it.
func (n *Node) startRaft() error {
	if n.ctx.Err() != nil || n.group.Started() {
		return n.ctx.Err()
	}
	notify := make(chan bool, 16) // Raft waits for the reader
	if err := n.openRaft(notify); err != nil {
		return fmt.Errorf("%w: %w", bootstrap.ErrStart, err)
	}
	n.running.Go(func() { n.leadership.follow(n.ctx, notify) })
	n.running.Go(func() { n.monitor.run(n.ctx) })
	n.running.Go(n.propose.Run)
	n.group.Start()
	n.running.Go(func() { n.failover.Run(n.ctx) })
	n.running.Go(func() { n.stalls.Run(n.ctx) })
	n.running.Go(func() { n.catchUp(n.ctx) })
	if members := n.group.Servers(); len(members) == 1 && members[0].ID == n.group.Self {
		n.running.Go(n.stand)
	}
	return nil
}

func (n *Node) openRaft(notify chan bool) (err error) {
	machine := apply.NewFSM(apply.Options{
		Machine: n.machine, Watermark: &n.watermark, Clock: n.clock, Repeats: &n.repeats, Watchdog: &n.watchdog, Installed: &n.installed,
		Applied: n.trans.Wake, LimitReplay: n.limitReplay, Fatal: n.fail,
	})
	snapshots := snapshot.New(n.ctx, snapshot.Options{
		State: apply.SnapshotState(n.machine, n.engine), Pins: &n.pins, Install: machine.Install,
		Room: func() error { return n.roomForCopy(0) }, // the sink does not know the size
	})
	config := n.tuning.raftConfig(n.group.Self, notify, hclogger.New(n.log, "raft"))
	n.group.Raft, err = raft.NewRaft(config, machine, n.trans.Log(n.raftLog), n.raftLog, snapshots, n.trans)
	if err != nil {
		return fmt.Errorf("cluster: start raft: %w", err)
	}

	deposed := &deposedLeaders{self: n.group.Self, client: n.client, timeout: n.tuning.Election / 2, start: n.running.Go}
	n.group.Raft.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		n.elections.observe(o, n.clock.Now())
		deposed.observe(n.ctx, o)
		return n.traffic.observe(o)
	}))
	deposed.begin(n.group.Raft)

	n.index = readindex.NewLeader(readindex.Options{
		Raft: n.group.Raft, Self: n.group.Self, Acks: &n.acks, Log: n.raftLog, Watermark: &n.watermark,
		Asker: n.asker, Leads: n.group.LeadsIn, Timeout: n.tuning.Election,
	})
	n.propose = propose.New(propose.Options{
		Raft: n.group.Raft, Pack: n.machine.Pack, Stamp: n.clock.Stamp, Admit: n.admitter.admit, Classify: n.config.Classify,
		Transferring: n.members.NoteTransfer, NextResignation: n.group.NextResignation,
	})
	return nil
}

// replayLimiter is an engine that flushes after an amount of work, however few bytes that work has written.
type replayLimiter interface {
	LimitReplay(took, limit time.Duration) error
}

// limitReplay implements apply.Options.LimitReplay.
func (n *Node) limitReplay(took time.Duration) error {
	if e, ok := n.engine.(replayLimiter); ok {
		return e.LimitReplay(took, n.tuning.Replay)
	}
	return nil
}

// leadership does the work of a leader while this node leads.
type leadership struct {
	group       *raftgroup.Group
	clock       *clock.Clock
	monitor     *monitor
	consistency *consistency.Checker
	members     *membership.Leader
	// lead is Config.Lead; nil if there is nothing to do.
	lead func(context.Context)
	// tasks runs lead in the last term in which this node led; nil before the first.
	tasks atomic.Pointer[termTasks]
	// start runs a function that the node waits for when it closes.
	start func(func())
	log   *slog.Logger
}

// follow runs the duties of a leader in each term in which this node leads, until ctx ends.
func (l *leadership) follow(ctx context.Context, notify <-chan bool) {
	end := func() {}
	for {
		select {
		case leads := <-notify:
			end()
			l.group.SetReady(0)
			if leads {
				var leading context.Context
				leading, end = context.WithCancel(ctx)
				tasks := newTermTasks()
				l.tasks.Store(tasks)
				l.start(func() { l.runDuties(leading, tasks) })
			}
		case <-l.group.NextResignation():
			end()
		case <-ctx.Done():
			end()
			return
		}
	}
}

// runDuties makes a new leader ready and works until ctx ends. Until the barrier has passed,
// entries of earlier leaders may be committed and not applied yet: this node answers nothing
// from its state.
func (l *leadership) runDuties(ctx context.Context, tasks *termTasks) {
	if l.clock.Unsure() {
		l.monitor.askAll(ctx)
	}
	term, leads := l.group.BecomeReady(ctx, l.members.NoteTransfer)
	if !leads {
		return
	}
	l.log.Info("this node leads", "term", term)
	if l.lead != nil {
		l.start(func() { tasks.run(ctx, l.lead) })
	}
	l.start(func() { l.consistency.Lead(ctx) })
	l.members.Maintain(ctx)
}

// suspendTasks stops Config.Lead until resume is called or the next term begins.
func (l *leadership) suspendTasks() (resume func()) {
	if tasks := l.tasks.Load(); tasks != nil {
		return tasks.suspend()
	}
	return func() {}
}

// LeadingTerm returns the term in which a node leads and answers from its state, or 0.
func (n *Node) LeadingTerm() uint64 {
	if term := n.Term(); term != 0 && n.group.LeadsIn(term) {
		return term
	}
	return 0
}

// admitter decides, on the leader, which commands may be proposed.
type admitter struct {
	group       *raftgroup.Group
	consistency *consistency.Checker
	disk        *disk.Guard
	monitor     *monitor
	Proposals
}

// admit rejects a command if this node does not lead, if the nodes disagree on their state,
// if Check fails, or if the disk is full on this node, or on so many voters that the others
// are no majority.
func (a *admitter) admit(command []byte) error {
	if !a.group.Leads() {
		return fault.New(fault.NoLeader, "this node does not lead, or not yet")
	}
	if err := a.consistency.CheckWrite(); err != nil {
		return err
	}
	if err := a.disk.Check(); err != nil {
		return err
	}
	if a.Check != nil {
		if err := a.Check(command); err != nil {
			return err
		}
	}
	voters, fuller := a.monitor.fullDisks(disk.Roomy)
	if a.disk.Space().Level == disk.Roomy && fuller == 0 {
		return nil
	}
	weight := disk.Growth
	if a.Weigh != nil {
		weight = a.Weigh(command)
	}
	if err := a.disk.CheckWeight(weight); err != nil {
		return err
	}
	if weight == disk.Relief {
		voters, fuller = a.monitor.fullDisks(disk.Full)
	}
	if voters-fuller <= voters/2 {
		return fault.New(fault.StorageFull, "the disks of %d of the %d voting nodes are nearly full; %s", fuller, voters, disk.Remedy)
	}
	return nil
}
