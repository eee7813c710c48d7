package cluster

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/bootstrap"
	"github.com/weir-store/weir/cluster/catchup"
	"github.com/weir-store/weir/cluster/consistency"
	"github.com/weir-store/weir/cluster/damage"
	"github.com/weir-store/weir/cluster/failover"
	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/integrity"
	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/raftnet"
	"github.com/weir-store/weir/cluster/readindex"
	"github.com/weir-store/weir/cluster/stall"
)

// compose makes the components of a node.
func (n *Node) compose() {
	n.removal = membership.NewRemoval(n.group, n.machine)
	n.composeFailover()
	n.router = &router{
		group: n.group, client: n.client, removal: n.removal, traffic: &n.traffic, stalls: n.stalls,
		seek: n.tuning.Seek, ctx: n.ctx,
	}
	n.readers = readindex.Share(func() (uint64, error) {
		ctx, cancel := context.WithTimeout(n.ctx, n.tuning.Seek+n.tuning.Election)
		defer cancel()
		return n.router.readIndex(ctx, func(ctx context.Context) (uint64, error) { return n.index.Index(ctx) })
	})
	n.members = membership.NewLeader(membership.LeaderOptions{
		Group: n.group, Acks: &n.acks, Watermark: &n.watermark, Peers: n.announced, ClusterID: n.ClusterID,
		Index: func(ctx context.Context, id raft.ServerID) (uint64, error) {
			s, err := n.StatusOf(ctx, Member{Server: string(id)})
			return s.Index, err
		},
		Admit: n.config.Admit, Level: n.config.InForce, Review: n.mux.Review, Fatal: n.fail, Log: n.log,
		Election: n.tuning.Election, Settled: n.tuning.Settled, SuspendTasks: func() func() { return n.leadership.suspendTasks() },
	})
	n.grants = membership.NewGrants(membership.GrantOptions{
		Identity: n.config.Identity, Group: n.group, Removal: n.removal, Peers: n.peers, Mux: n.mux, Gossip: n.gossip, ClusterID: n.ClusterID,
		Redeem: n.config.Redeem, Granted: n.config.Granted, Holds: n.config.Holds, Log: n.log, Go: n.running.Go,
	})
	n.composeCopies()
	if n.config.Files != nil {
		n.chunks = newChunks(n.config, &n.local, &n.network, n.group)
	}
	n.composeChecks()
	n.server = forward.NewServer(n.handlers(), n.log)
	n.server.Tracer = n.config.Tracer
}

// composeFailover makes the components that replace a failed leader.
func (n *Node) composeFailover() {
	n.stalls = &stall.Watcher{
		Group: n.group, Client: n.client, Syncs: &n.syncs, Watchdog: &n.watchdog, Watermark: &n.watermark,
		Probe: n.raftLog.Probe, Overdue: n.tuning.overdue(), Hanging: n.tuning.hanging(), Go: n.running.Go, Log: n.log,
	}
	n.failover = &failover.Detector{
		Group: n.group, Client: n.client, Peers: n.peers, Inbound: n.listeners.raft, Stand: n.stand,
		Timeout: n.tuning.Election / 4, Applied: n.watermark.Index, Log: n.log,
	}
	n.campaign = &failover.Campaign{
		Group: n.group, Client: n.client, Applied: n.watermark.Index, Election: n.tuning.Election,
		Degraded: func() bool { return len(n.health.Reasons()) > 0 }, Hangs: n.stalls.Hangs,
	}

	n.trans.BeforePreVote = func() { n.campaign.Wait(n.ctx) }
	n.trans.Attach(n.group, raftnet.Timing{Election: n.tuning.Election, Hanging: n.tuning.hanging()})
}

// composeCopies makes what brings a node up to date before Raft starts.
func (n *Node) composeCopies() {
	n.holder = &catchup.Member{
		Group: n.group, Log: n.raftLog, Pins: &n.pins, Holds: n.holds, Failures: &catchup.Failures{}, Watermark: &n.watermark,
		Check: n.members.CheckJoining, OtherDirectory: membership.ErrorOtherDirectory,
	}
	n.source = catchup.NewSource(catchup.SourceOptions{
		State: apply.SnapshotState(n.machine, n.engine), Footprint: n.footprint, Allow: n.holder.Allow, Log: n.log,
	})
	n.copyServer = forward.NewServer(n.source.Handlers(), n.log)
	n.trans.TransferTimeout = n.tuning.Election
	n.trans.Filter = catchup.NewFilter(n.ctx, n.group, n.raftLog, n.holder.Failures, func(ctx context.Context, id raft.ServerID) (catchup.Peer, error) {
		s, err := n.StatusOf(ctx, Member{Server: string(id)})
		return catchup.Peer{Index: s.Index, Copying: s.Preparing, Disk: s.Disk, Footprint: n.footprint()}, err
	})
	n.puller = catchup.NewPuller(catchup.PullerOptions{
		Group: n.group, Machine: n.machine, RaftLog: n.raftLog, Watermark: &n.watermark, Clock: n.clock,
		Client: n.client, Copier: n.copier, Members: func() []string { return n.bootstrap.Members() }, Vouch: n.admission.Vouch,
		ClusterID: n.dir.ClusterID, Level: n.config.Level, Room: n.roomForCopy, Election: n.tuning.Election, Log: n.log,
	})
	n.bootstrap = bootstrap.New(bootstrap.Options{
		Dir: n.dir, Group: n.group, Machine: n.machine, RaftLog: n.raftLog, Peers: n.peers, Client: n.client, Puller: n.puller, Gossip: n.gossip,
		StartRaft: n.startRaft, Stand: func() { n.running.Go(n.stand) }, Keyring: n.config.Keyring,
		Token:  func() string { return n.config.Identity.Granted().Token() },
		Expect: n.config.Expect, Level: n.config.Level, Fatal: n.fail, Log: n.log,
	})
}

// footprint returns the most disk space that a copy of the state needs, or math.MaxInt64 if the engine does not report it.
func (n *Node) footprint() int64 {
	if e, ok := n.engine.(interface{ Footprint() int64 }); ok {
		return e.Footprint()
	}
	return math.MaxInt64
}

// roomForCopy returns disk.ErrNoRoom unless that many bytes of a state fit on the disk.
func (n *Node) roomForCopy(bytes int64) error {
	if err := n.disk.Measure(); err != nil {
		return err
	}
	err := n.disk.Space().CheckCopy(n.config.Node, bytes)
	if err == nil {
		return nil
	}
	if aside := damage.SetAside(n.config.Dir); len(aside) > 0 {
		return fmt.Errorf("%w; delete the damaged files in %s, or move them to another disk", err, strings.Join(aside, " and "))
	}
	if n.watermark.Index() > 0 {
		return fmt.Errorf("%w; free space, or stop the node and give up its old state with `weir cluster heal --force`", err)
	}
	return fmt.Errorf("%w; free space or use a larger disk", err)
}

// composeChecks makes what watches this node and the others.
func (n *Node) composeChecks() {
	n.consistency = consistency.New(consistency.Options{
		Group: n.group, Client: n.client, Machine: n.machine, Engine: n.engine, Watermark: &n.watermark, Health: &n.health, Log: n.log,
		Every: n.tuning.CompareEvery, Rate: n.tuning.CompareRate, Transfer: n.members.Transfer, Stop: n.fail, Go: n.running.Go,
	})
	n.scrubber = integrity.NewScrubber(integrity.ScrubOptions{
		Dir: n.dir, Log: n.raftLog, Engine: n.engine, Others: slices.Concat(n.config.Scrub, n.chunks.scrubParts()),
		Every: n.tuning.ScrubEvery, Rate: n.tuning.ScrubRate, Found: n.fail, Logger: n.log,
	})
	n.monitor = &monitor{
		group: n.group, client: n.client, clock: n.clock, disk: n.disk, syncs: &n.syncs, health: &n.health, watermark: &n.watermark,
		members: n.members, removal: n.removal, stalls: n.stalls, slowSync: n.tuning.SlowSync, log: n.log,
	}
	n.admitter = &admitter{group: n.group, consistency: n.consistency, disk: n.disk, monitor: n.monitor, Proposals: n.config.Proposals}
	n.leadership = &leadership{
		group: n.group, clock: n.clock, monitor: n.monitor, consistency: n.consistency, members: n.members,
		lead: n.config.Lead, start: n.running.Go, log: n.log,
	}
	n.maintenance = &maintenance{
		group: n.group, engine: n.engine, raftLog: n.raftLog, pins: &n.pins, disk: n.disk, removal: n.removal,
		syncs: &n.syncs, review: n.mux.Review, took: n.config.Took, fatal: n.fail, tuning: n.tuning, log: n.log,
		outside: n.dir.ClusterID() == "", // no warning before this node was a member
	}
}
