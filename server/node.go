// Package server composes a node of its parts. Open lists them all.
package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/cluster/scrub"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/auth/oauth"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/internal/buildinfo"
	"github.com/weir-store/weir/server/backupsource"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/metrics"
	documents "github.com/weir-store/weir/server/oauth"
	"github.com/weir-store/weir/server/oidc"
	"github.com/weir-store/weir/transport"
	"github.com/weir-store/weir/worker/backup"
	"github.com/weir-store/weir/worker/plugin"
	"github.com/weir-store/weir/worker/runner"
)

// Node is a running node. Its fields are its parts in the order in which Open creates them.
type Node struct {
	config      *Config
	url         string
	catalog     *op.Catalog
	metrics     *metrics.Registry
	tracing     *traceExporter
	backend     *backend
	outbound    *outboundCalls
	reports     *nodeReports
	series      *clusterSeries
	federation  *federation
	admission   *admission
	limits      *limitGossip
	credentials *credentials
	store       *store
	keys        *keyring.Store
	epochs      *epochKeys
	index       *trailIndex
	leader      *leaderTasks
	backups     *backupsource.Source
	health      *healthChecks
	calls       *metrics.Calls
	http        *httpServers

	failed     chan error
	background sync.WaitGroup
	stop       context.CancelFunc // ends the background tasks
}

// Open starts a node and returns when it serves HTTP. Its probes show when it is ready.
func Open(config Config) (_ *Node, err error) {
	c := &config
	n := &Node{config: c, failed: make(chan error, 1)}
	opened := closers{}
	defer func() {
		if err != nil {
			err = errors.Join(err, opened.close())
		}
	}()
	listener, err := net.Listen("tcp", c.Listen)
	if err != nil {
		return nil, fmt.Errorf("listen for HTTP: %w", err)
	}
	opened.add(listener.Close)
	n.url = publicURL(c, listener)
	c.People.Template.NodeURL, c.People.Template.Console = n.url, c.Console

	// Parts that the cluster calls while it opens.
	n.catalog, n.metrics, n.backend = core.NewCatalog(), metrics.New(), newBackend()
	if n.tracing, err = newTraceExporter(c); err != nil {
		return nil, err
	}
	n.outbound = newOutboundCalls(c, n.backend, n.tracing.tracer, n.metrics.All)
	runs := metrics.NewPlugins(n.metrics.All, func() int { return n.outbound.plugins.Pool.Processes() })
	n.outbound.plugins = plugin.New(plugin.Config{Outbound: n.outbound.clients, Observe: runs.Observe, Log: c.Log})
	n.reports = newNodeReports(c, n.backend, n.metrics.Requests, n.outbound)
	n.series = newClusterSeries(n.backend)
	if n.federation, err = newFederation(c, n.backend, n.metrics); err != nil {
		return nil, err
	}
	if l := n.federation.listener; l != nil {
		opened.add(l.Close)
	}
	n.admission = newAdmission(n.backend)
	n.limits = newLimitGossip(n.backend)
	n.store = newStore(n.catalog, c, n.metrics, n.backend)
	if n.credentials, err = openCredentials(c); err != nil {
		return nil, err
	}
	if n.keys, err = openKeyring(c, n.fail); err != nil {
		return nil, err
	}
	n.epochs = newEpochKeys(n.backend, n.keys, n.store)
	raft, err := n.openCluster()
	if err != nil {
		return nil, err
	}
	opened.add(raft.Close)

	// Parts that need the state of the cluster.
	n.backend.cluster = raft
	if n.index, err = openTrailIndex(c, n.store.engine); err != nil {
		return nil, err
	}
	opened.add(n.index.Close)
	n.leader = newLeaderTasks(c, n.backend, n.store.files, n.keys, n.outbound.clients)
	n.backups = backupsource.New(backupsource.Config{
		NodeID: c.NodeID, File: filepath.Join(c.Data, backupsource.FileName), Engine: n.store.engine, Keys: n.keys,
		Chunks: n.store.files.chunksForBackups(), Sign: n.leader.signer.Sign, Clock: raft.Now, Log: c.Log,
	})
	n.health = newHealthChecks(c.NodeID, n.backend, n.epochs, n.store.preloader, n.store.files)
	if err := n.openGateway(); err != nil {
		return nil, err
	}
	n.calls = metrics.CountCalls(newCallTimer(newKeyringGate(n.backend.gateway, n.catalog, n.keys), n.catalog, n.series.recorder))
	if err := n.metrics.AddSources(n.metricSources()); err != nil {
		return nil, err
	}
	if err := n.serve(listener); err != nil {
		return nil, err
	}
	n.startBackground()
	return n, nil
}

// closers close what Open has opened if it fails.
type closers []func() error

func (c *closers) add(f func() error) { *c = append(*c, f) }

func (c *closers) close() (err error) {
	for _, f := range slices.Backward(*c) {
		err = errors.Join(err, f())
	}
	return err
}

// openCluster opens the storage, the state machine and Raft.
func (n *Node) openCluster() (*cluster.Node, error) {
	c := n.config
	listener, err := net.Listen("tcp", cmp.Or(c.ClusterListen, "127.0.0.1:0"))
	if err != nil {
		return nil, fmt.Errorf("listen for the cluster: %w", err)
	}
	gossip, err := openGossip(c, n.credentials.identity, n.limits.receive)
	if err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	expect := c.BootstrapExpect
	if c.GossipListen == "" {
		expect = max(expect, 1) // a store of one node founds its cluster alone
	}
	return cluster.Open(cluster.Config{
		Dir: c.Data, Node: c.NodeID, Identity: n.credentials.identity,
		Listener: listener, Advertise: advertised(c.Advertise, listener.Addr().String()),
		Gossip: gossip, Expect: expect, HTTP: n.url, Level: system.Level, InForce: n.admission.featureLevel,
		Engine: n.store.openEngine, Machine: n.store.openMachine,
		Proposals: cluster.Proposals{Weigh: gateway.DiskUse(n.catalog), Check: n.backend.checkScanned, Classify: n.backend.classify},
		Measures:  cluster.Measures{Took: n.metrics.ObserveStep, Tracer: n.tracing.tracer},
		Exchange: cluster.Exchange{
			Tell: n.reports.encoded, Answer: n.store.preloader.answerPeer(n.series.answerPeer(n.federation.answerPeer)),
			OnLeader: n.serveForwarded, Files: n.store.files.replicated(),
		},
		Keyring: n.keys,
		Scrub:   []scrub.Part{scrubIndex(n.backend, func() *trailIndex { return n.index })},
		Door:    n.admission.callbacks(),
		Lead: func(ctx context.Context) {
			if n.backend.wait(ctx) == nil {
				n.epochs.await(ctx)
				n.backend.tasks.Run(ctx)
			}
		},
		Fatal:  n.fail,
		Log:    c.Log,
		Tuning: c.Tuning,
	})
}

// serveForwarded implements cluster.Exchange.OnLeader.
func (n *Node) serveForwarded(ctx context.Context, request []byte) ([]byte, error) {
	if !n.backend.isOpen() || n.keys.Locked() != nil {
		return nil, gateway.NotForwardable()
	}
	return n.backend.gateway.ServeForwarded(ctx, request)
}

// ErrIncomplete is returned by Open if an operation needs a service that the node lacks.
var ErrIncomplete = errors.New("the node is incomplete")

// openGateway opens the gateway with the handlers of all operations of this node.
func (n *Node) openGateway() error {
	c, b := n.config, n.backend
	level, scrubs, snapshots, members := newLogLevel(c.NodeID, c.LogLevel), newScrubs(b.cluster), newSnapshots(c.NodeID, b.cluster), newMemberActions(b.cluster, n.store.files)

	services := c.People.services(oidc.New(n.outbound.clients, c.Log), n.outbound.clients, n.keys, n.federation)
	op.Provide(services, session.Grace{Period: state.Time(c.People.RefreshGrace.Microseconds()), Keys: n.keys})
	op.Provide[objects.Cache](services, n.store.search)
	op.Provide[growth.WorkMeter](services, n.store.work)
	op.Provide[oauth.Documents](services, documents.NewDocuments(n.outbound.clients))
	op.Provide[integrations.Runtime](services, n.outbound.plugins)
	g := gateway.New(gateway.Config{
		Catalog: n.catalog, Engine: n.store.engine, Log: b.cluster, Keys: n.keys, AuditIndex: n.index, Chunks: n.store.files.chunks(),
		Local: map[string]gateway.Local{
			system.StatusQuery.Name:  b.status,
			system.AdminStatus.Name:  b.adminStatus,
			system.ShowScrubs.Name:   scrubs.show,
			system.ShowChecks.Name:   n.health.check,
			system.ShowCircuits.Name: n.reports.showCircuits,
			system.ShowLogLevel.Name: level.get,
			system.ShowTasks.Name:    n.reports.showTasks,
			system.ShowSLO.Name:      n.reports.showObjectives,
			system.ShowSeries.Name:   n.series.show,
			system.ShowStorage.Name:  n.store.files.status,
			system.Diagnose.Name:     newDiagnostics(b, n.health, n.reports).collect,
		},
		LocalActions: map[string]gateway.LocalAction{
			system.StartScrub.Name:   scrubs.start,
			system.SetLogLevel.Name:  level.set,
			system.TakeSnapshot.Name: snapshots.take,
		},
		Before: map[string]gateway.Before{
			audit.Checkpoint.Name:  n.leader.signBefore,
			system.RaiseLevel.Name: b.checkRaiseLevel,
			webhook.Runs.Name:      func(ctx context.Context, _ any) (bool, error) { return n.outbound.plugins.Flush(ctx) },
			ratelimit.Set.Name:     ratelimit.CheckOperation(n.catalog),
		},
		Streams:         map[*op.Operation]gateway.Stream{system.Backup.Operation: n.backups.Prepare},
		ExternalActions: members.actions(),
		Services:        services,
		Meter:           n.limits.meter,
		CallMemory:      c.CallMemory,
		MaxStreams:      c.MaxStreams,
		Members:         n.epochs.members,
		Leader:          b.cluster,
		LeadingTerm:     func() uint64 { return b.cluster.LeadingTerm() },
		// The clock of the cluster is right even if the clock of this machine is not.
		Clock: b.cluster.Now, Random: rand.Reader, Logger: c.Log,
	})
	n.store.search.Calls = g.Calls
	if err := g.MissingService(); err != nil {
		return fmt.Errorf("%w: %w", ErrIncomplete, err)
	}
	n.outbound.plugins.Store = g
	sender := n.federation.open(g, connector.NewKeys(n.keys), n.outbound.clients)
	b.open(g, runner.New(g, c.Log, append(n.leader.tasks(g, n.catalog, n.outbound.plugins), n.epochs.open(g, c), sender)...))
	return nil
}

func (n *Node) metricSources() *metrics.Sources {
	return &metrics.Sources{
		Cluster: n.backend.cluster, Gateway: n.backend.gateway, Tasks: n.backend.tasks, Engine: n.store.disk, Cache: n.store.engine, Search: n.store.search, Keys: n.keys,
		Calls: n.calls, Circuits: &n.outbound.circuits, Notified: &n.leader.notified, Witnesses: n.leader.witnesses,
		BackupEnded: &n.backups.Ended, BackupsFailed: &n.backups.Failed, Certificates: n.credentials.certificates,
		Network: n.federation, PeerTimeout: peerTimeout, Work: n.store.work,
	}
}

// serve starts the HTTP servers.
func (n *Node) serve(listener net.Listener) error {
	c, h, raft := n.config, n.health, n.backend.cluster
	ops := operatorRoutes(c, h.check)
	clients, err := transport.NewServer(transport.Config{
		Sets: core.Sets(), Runner: n.calls, Version: buildinfo.Version(), Logger: c.Log, Metrics: metrics.Page{Registerer: n.metrics.Requests, Gatherer: n.metrics.All},
		Live: h.live, Ready: h.ready, Started: h.starting, Degraded: h.degraded, Checks: system.ShowChecks.Operation,
		Origins: c.Origins, Proxies: c.Proxies, StrictTransport: c.StrictTransport, Console: c.Console,
		Inspector: gateway.NewInspector(n.backend.gateway), APIURL: c.People.Template.APIURL,
		Memory:  n.backend.gateway.Memory,
		Timeout: c.RequestTimeout, BodyTimeout: c.BodyTimeout, IdleTimeout: c.IdleTimeout, Ops: ops, Tracer: n.tracing.tracer,
		Term: func() uint64 { return raft.Term() }, Incarnation: func() uint64 { return incarnation(raft.ClusterID()) },
		RestoreID: gateway.NewInspector(n.backend.gateway).RestoreID,
	})
	if err != nil {
		return err
	}

	n.http = newHTTPServers(clients, c.Log)
	n.http.serveClients(delayed(listener, c.AcceptFrom), n.credentials.serverTLS(), n.fail)
	return n.http.serveOperators(c, ops)
}

// incarnation returns the incarnation in the name of a cluster; 0 without a name.
func incarnation(name string) uint64 {
	if name == "" {
		return 0
	}
	_, number := cluster.SplitName(name)
	return number
}

// startBackground starts the tasks that run on every node. The tasks of the leader are in
// leaderTasks.
func (n *Node) startBackground() {
	var ctx context.Context
	ctx, n.stop = context.WithCancel(context.Background())
	n.background.Go(func() { n.credentials.watch(ctx, n.backend.cluster) })
	n.background.Go(func() { n.index.Run(ctx, n.backend.gateway.WaitChange) })
	n.background.Go(func() { runKeyring(ctx, n.keys, n.backend.cluster.Health()) })
	n.background.Go(func() { n.epochs.member.Run(ctx) })
	n.background.Go(func() { n.epochs.member.RunRewrites(ctx) })
	n.background.Go(func() { n.federation.run(ctx, n.fail) })
	n.background.Go(func() { n.series.recorder.Run(ctx) })
	n.background.Go(func() { n.store.preloader.run(ctx, n.backend.gateway.Sealer()) })
	n.background.Go(func() { n.store.files.collect(ctx) })
	n.background.Go(func() { n.outbound.plugins.Run(ctx) })
	n.background.Go(func() { n.newScheduler().Run(ctx) })
	if n.config.GossipListen != "" {
		n.background.Go(func() { n.limits.run(ctx) })
	}
}

func (n *Node) newScheduler() *backup.Scheduler {
	return &backup.Scheduler{
		Settings: n.config.Backups, Store: n.backend.gateway, Self: n.backend.gateway.Self(), Keys: n.keys, Data: n.config.Data, Log: n.config.Log,
		Footprint: n.store.disk.Footprint, Servers: n.epochs.Servers, Leading: func() bool { return n.backend.cluster.LeadingTerm() != 0 },
	}
}

// fail records an error after which the node must not go on.
func (n *Node) fail(err error) {
	select {
	case n.failed <- err:
	default:
	}
}

// Failed returns the channel for the error after which the node must not go on.
func (n *Node) Failed() <-chan error { return n.failed }

// Ready returns the reason why the node can't answer now; nil if it can.
func (n *Node) Ready() error { return n.health.ready() }

// Activity returns a number that grows with each call of a client, and with each change that the node applies for the calls of
// other nodes. Probes and monitoring do not count.
func (n *Node) Activity() uint64 { return n.series.recorder.Calls() + n.store.engine.Published() }

// URL returns the URL by which clients reach the node.
func (n *Node) URL() string { return n.url }

// Runner returns a runner for calls from the process of the node. They need a token like all others.
func (n *Node) Runner() op.Runner { return n.calls }

// RootFile returns the file with the token of the first administrator, if the node
// generated it.
func (n *Node) RootFile() string { return filepath.Join(n.config.Data, datadir.RootKeyFile) }

// Drain makes the readiness probe fail, and gives load balancers some time to send calls
// elsewhere. The node answers during that time. Drain returns early if the node fails.
func (n *Node) Drain(delay time.Duration) error {
	n.health.draining.Store(true)
	n.backend.gateway.LongPolls.Close()
	select {
	case <-time.After(delay):
		return nil
	case err := <-n.failed:
		return err
	}
}

// transferTimeout is how long a node that stops tries to make another node the leader.
const transferTimeout = 5 * time.Second

// Close stops the node: another node becomes the leader, and running calls are answered as
// long as ctx lasts.
func (n *Node) Close(ctx context.Context) error {
	n.health.draining.Store(true)
	n.backend.gateway.LongPolls.Close()
	n.transferLeadership(ctx)
	n.stop()
	n.backend.gateway.EndStreams() // they would hold up the HTTP server
	n.backups.Close()
	err := n.http.shutdown(ctx, n.calls)
	n.background.Wait()
	n.outbound.plugins.Pool.Close()
	n.store.search.Close()
	n.backend.gateway.Close()
	err = errors.Join(err, n.index.Close(), n.backend.cluster.Close())
	n.tracing.close()
	return err
}

// transferLeadership makes another node the leader, so that the cluster needs no election.
func (n *Node) transferLeadership(ctx context.Context) {
	if !n.backend.cluster.Status().Leading {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	if _, err := n.backend.cluster.HandOver(ctx, "", 0); err != nil {
		n.config.Log.Info("failed to transfer the leadership before the stop", "error", err)
	}
}

// RandomKeys returns cluster keys for a store of one node, which no other node needs.
func RandomKeys() (trust.Keys, error) {
	b := make([]byte, 32)
	_, _ = rand.Read(b) // never fails: see crypto/rand
	return trust.ParseKeys([]byte(hex.EncodeToString(b)))
}
