package cluster

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/weir-store/weir/cluster/bootstrap"
	"github.com/weir-store/weir/cluster/catchup"
	"github.com/weir-store/weir/cluster/consistency"
	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/cluster/failover"
	"github.com/weir-store/weir/cluster/integrity"
	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/propose"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/readindex"
	"github.com/weir-store/weir/cluster/scrub"
	"github.com/weir-store/weir/cluster/stall"
	"github.com/weir-store/weir/cluster/term"
)

// Node is one running node. It is safe for concurrent use.
type Node struct {
	config Config
	tuning Tuning
	log    *slog.Logger
	group  *raftgroup.Group
	local
	network
	components

	caughtUp atomic.Bool // see CaughtUp

	mu       sync.Mutex
	failed   error
	stopping bool

	ctx           context.Context
	stop          context.CancelFunc
	bootstrapping sync.WaitGroup
	running       sync.WaitGroup
}

// components do the work of a node. Each lists what it needs in its options.
type components struct {
	bootstrap   *bootstrap.Bootstrapper
	puller      *catchup.Puller
	source      *catchup.Source
	holder      *catchup.Member
	removal     *membership.Removal
	grants      *membership.Grants
	members     *membership.Leader
	router      *router
	readers     *readindex.Shared
	consistency *consistency.Checker
	monitor     *monitor
	failover    *failover.Detector
	campaign    *failover.Campaign
	stalls      *stall.Watcher
	admitter    *admitter
	leadership  *leadership
	maintenance *maintenance
	scrubber    *scrub.Scrubber
	chunks      *chunks // nil without Config.Files
	traffic     traffic
	elections   elections
	installed   atomic.Uint64 // states that Raft installed
	// index and propose exist once Raft has started.
	index   *readindex.Leader
	propose *propose.Proposer
}

// Open starts a node and returns once others can call it. Raft starts later, as soon as the
// node has what it needs; see bootstrap.Bootstrapper.
func Open(config Config) (*Node, error) {
	n := newNode(config)
	if err := n.open(); err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

func newNode(config Config) *Node {
	n := &Node{config: config, tuning: config.Tuning.withDefaults(), log: config.Log}
	n.ctx, n.stop = context.WithCancel(context.Background())
	return n
}

func (n *Node) open() error {
	if err := datadir.CheckRecovered(n.config.Dir); err != nil {
		return err
	}
	if err := n.local.open(n.ctx, n.config, &n.tuning, n.fail); err != nil {
		return integrity.NoteDamage(n.config.Dir, err, n.watermark.Index(), n.log)
	}
	n.group = raftgroup.New(n.dir.Server)
	if err := n.network.open(n.ctx, n.config, &n.local, n.group); err != nil {
		return err
	}
	n.compose()
	n.serve()
	return nil
}

// serve starts the work of a node. Its bootstrap starts Raft.
func (n *Node) serve() {
	n.running.Go(func() { n.server.Serve(n.listeners.calls) })
	n.running.Go(func() { n.copyServer.Serve(n.listeners.copies) })
	n.running.Go(func() { n.grants.Serve(n.ctx, n.listeners.grants) })
	n.running.Go(func() { term.Serve(n.listeners.terms, n.group.Term, n.running.Go) })
	if n.chunks != nil {
		n.running.Go(func() { n.chunks.run(n.ctx) })
	}
	n.mux.Serve()
	n.bootstrapping.Go(func() { n.bootstrap.Run(n.ctx) })
	n.running.Go(func() { n.maintenance.run(n.ctx) })
	n.running.Go(func() { n.watchdog.Run(n.ctx, n.tuning.Stall, n.fail) })
	n.running.Go(func() {
		if err := n.scrubber.Run(n.ctx); err != nil && n.ctx.Err() == nil {
			n.log.Error("scrubbing stopped", "error", err)
		}
	})
	if n.config.Identity.Granted() != nil {
		n.running.Go(func() { n.grants.Renew(n.ctx, n.tuning.Renew) })
	}
}

// fail stops the node: its state or its log can no longer be trusted, or Raft is stuck. It
// may be called from any goroutine.
func (n *Node) fail(err error) {
	err = integrity.NoteDamage(n.config.Dir, err, n.watermark.Index(), n.log)
	n.mu.Lock()
	first := n.failed == nil && !n.stopping
	if first {
		n.failed = err
	}
	n.mu.Unlock()
	if !first {
		return
	}
	n.log.Error("the node must stop", "error", err)
	if n.config.Fatal == nil {
		panic(err)
	}
	n.config.Fatal(err)
}

// Close stops the node. Commands in progress end with an unknown outcome.
func (n *Node) Close() error {
	n.mu.Lock()
	again := n.stopping
	n.stopping = true
	n.mu.Unlock()
	if again {
		return nil
	}
	n.stop()
	n.bootstrapping.Wait() // from here on, Raft either runs or never will
	var errs []error
	if n.propose != nil {
		n.propose.Close()
	}
	if n.gossip != nil {
		errs = append(errs, n.gossip.Close())
	}
	if n.client != nil {
		n.asker.Close()
		errs = append(errs, n.client.Close(), n.copier.Close())
	}
	if n.mux != nil {
		// Before Raft, whose replication waits for answers on these connections.
		errs = append(errs, n.mux.Close())
	}
	if n.group != nil && n.group.Raft != nil {
		stopped := n.group.Raft.Shutdown()
		n.trans.Wake() // idle pipelines would delay it
		errs = append(errs, stopped.Error())
	} else if n.trans != nil {
		errs = append(errs, n.trans.Close())
	}
	if n.server != nil {
		n.server.Close()
		n.copyServer.Close()
	}
	if n.source != nil {
		n.source.Close()
	}
	n.running.Wait()
	if n.raftLog != nil {
		errs = append(errs, n.raftLog.Close())
	}
	if n.engine != nil {
		errs = append(errs, n.engine.Close())
	}
	return errors.Join(errs...)
}
