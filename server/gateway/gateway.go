// Package gateway runs the requests of clients on a node. Gateway.Run selects the path of a call by its operation:
//
//	command.go   the stages of a command, in order
//	query.go     a query, which is answered from one confirmed state
//	visitor.go   admits a query about a public scope that has no credential
//	local.go     an operation about the node, which a handler answers
//	composite.go an operation that package rowfile answers with other queries
//	stream.go    admits a feed or a stream of bytes, and passes it to package stream
//	transfer.go  admits an upload or a download, and passes it to package transfer
//	inbound.go   a message of another system, which is charged to its source
//
// Everything that needs a clock, randomness, the network or a secret happens here,
// because the state machine must be deterministic.
package gateway

import (
	"cmp"
	"context"
	"maps"
	"sync/atomic"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/events/inbox"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/server/ratelimit"
	"github.com/weir-store/weir/server/seal"
	"github.com/weir-store/weir/server/secretscan"
	"github.com/weir-store/weir/server/stream"
	"github.com/weir-store/weir/server/transfer"
)

// Gateway implements op.Runner over a log and an engine.
type Gateway struct {
	// DataKeys has the keys that this node has opened.
	DataKeys *seal.DataKeys
	// LongPolls can be closed before the gateway, when the node begins to drain.
	LongPolls *stream.LongPolls
	// Memory bounds the calls that have a lease of it.
	Memory *memory.Budget

	config        Config
	sealer        sealer
	states        *stateReader
	authenticator *authenticator
	limiter       *rateLimiter
	validator     *validator
	rehearser     *rehearser
	authorizer    *authorizer
	proposer      *proposer
	lease         *lease
	replies       *replyBuilder
	discloser     *discloser
	queries       *queryRunner
	streams       *stream.Monitor
	transfers     *transfer.Service
	traces        *traceWriter
	reads         *readLog
	wrongSecrets  *wrongSecrets
	refusals      *refusalLog
	internal      *internalRunner
	// restoreID caches Inspector.RestoreID.
	restoreID atomic.Uint32
}

// New returns a Gateway. Close ends its background work.
func New(c Config) *Gateway {
	if c.Meter == nil {
		c.Meter = ratelimit.New()
	}
	services := maps.Clone(c.Services)
	if services == nil {
		services = op.Services{}
	}
	c.Services = services
	g := &Gateway{config: c}
	g.Memory = memory.New(cmp.Or(c.CallMemory, defaultCallMemory), g.memoryTenant)
	dataKeys := seal.New(seal.Config{Keyring: c.Keys, Look: g.Look, Confirm: pausing{g}.confirm, WaitChange: pausing{g}.waitChange, Members: c.Members, Random: c.Random})
	g.DataKeys = dataKeys
	op.Provide[keys.Service](services, dataKeys)
	g.sealer = newSealer(c.Random, c.Keys, dataKeys)
	g.states = newStateReader(c.Engine, c.Clock, c.Catalog)
	available := &availability{log: c.Log, states: g.states}
	g.lease = newLease(c.Log, c.LeadingTerm)
	g.proposer = &proposer{log: c.Log}
	g.internal = &internalRunner{catalog: c.Catalog, available: available, proposer: g.proposer}
	g.traces = newTraceWriter(&c, g.internal, g.states)
	g.reads = newReadLog(readLogConfig{system: g.internal, states: g.states, random: g.sealer.Random, clock: c.Clock, delay: c.ReadDelay, logger: c.Logger})
	g.authenticator = &authenticator{catalog: c.Catalog, log: c.Log, states: g.states, traces: g.traces}
	g.limiter = &rateLimiter{catalog: c.Catalog, meter: c.Meter, clock: c.Clock, states: g.states}
	op.Provide[auth.GuessLimit](services, &guessLimit{rateLimiter: g.limiter, turns: map[op.Digest]*guessTurn{}})
	scanner := secretscan.New(c.Keys)
	op.Provide[fingerprint.Scanner](services, scanner)
	environment := &environment{sealer: g.sealer, log: c.Log, states: g.states, index: c.AuditIndex, services: services}
	g.wrongSecrets = &wrongSecrets{limiter: g.limiter, system: g.internal}
	g.refusals = newRefusalLog(g.internal, c.Hold, c.Logger)
	g.config.Before = map[string]Before{inbox.Get.Name: g.refusals.beforeGet}
	maps.Copy(g.config.Before, c.Before)
	g.authorizer = &authorizer{
		log: c.Log, states: g.states, authenticator: g.authenticator, traces: g.traces, wrongSecrets: g.wrongSecrets,
		before: c.Before, externalActions: c.ExternalActions, clock: c.Clock, denied: ratelimit.New(),
	}
	leaks := newLeakScanner(scanner, environment, g.traces, g.authorizer)
	g.validator = &validator{catalog: c.Catalog, available: available, environment: environment, leaks: leaks}
	g.rehearser = &rehearser{environment: environment, turns: newTurns()}
	g.replies = newReplyBuilder(environment)
	g.discloser = &discloser{environment: environment, traces: g.traces, logger: c.Logger}
	g.queries = &queryRunner{
		catalog: c.Catalog, engine: c.Engine, index: c.AuditIndex, keys: c.Keys, environment: environment, traces: g.traces, reads: g.reads,
		download: g.openDownload,
	}

	store := stream.Store{Newest: g.states.newest, Confirm: c.Log.Confirm, Published: g.Published, WaitChange: g.WaitChange}
	store.Compute = g.computeForStream
	g.streams = stream.NewMonitor(stream.Config{
		Store: store, Trail: g.traces, AuditIndex: c.AuditIndex, Sealer: environment, Services: services,
		MaxFeeds: c.MaxStreams,
	})
	g.LongPolls = stream.NewLongPolls(store, g.authenticator.callerIn)
	g.transfers = transfer.New(transfer.Config{
		Chunks: c.Chunks, Streams: g.streams, System: g.internal, Look: g.Look, Confirm: c.Log.Confirm,
		Keys: c.Keys, Random: g.sealer.Random, Clock: c.Clock, Logger: c.Logger,
	})
	op.Provide[blob.Links](services, g.transfers)
	op.Provide[blob.Bodies](services, g.transfers)
	op.Provide[objects.ColdStore](services, g.transfers.ColdStore(pause))
	return g
}

// Close commits the audit records that are waiting, as far as the log accepts them.
func (g *Gateway) Close() {
	g.streams.Close()
	g.LongPolls.Close()
	g.wrongSecrets.close()
	g.refusals.close()
	g.reads.close()
	g.traces.close()
}

// MissingService returns an error if an operation needs a service that the node does not
// provide.
func (g *Gateway) MissingService() error { return g.config.Services.Missing(g.config.Catalog) }

// Flush commits the ordinary reads that wait for their batch.
func (g *Gateway) Flush(ctx context.Context) error { return g.reads.flush(ctx) }

// Run implements op.Runner. If the call of an authenticated caller fails, the reply
// has only the revision of this node.
func (g *Gateway) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	reply, err := runWithRoom(ctx, call, g.run)
	if err == nil {
		return reply, nil
	}

	err = withoutEngineError(err)
	if f, ok := fault.Of(err); ok {
		if readable := g.withRuleMessage(f.Unseal(g.sealer.unseal).Explained()); readable != f {
			err = readable
		}
	}

	if isAuthFailure(err) && !isInbound(g.config.Catalog, call) {
		if o, ok := g.config.Catalog.Lookup(call.Op); ok && isVisitor(call, o) { // it has guessed no secret
			call.Budgets = nil // the response is the same as from every other route
			return nil, err
		}
		if limited := g.limiter.chargeAuthFailure(ctx, call); limited != nil {
			return nil, limited
		}
		return reply, err
	}
	return &op.Reply{Revision: g.config.Engine.Published()}, err
}

func (g *Gateway) run(ctx context.Context, call *op.Call) (reply *op.Reply, err error) {
	defer state.Guard(&err) // any read can fail, because a call can be canceled at any time
	if len(call.Items) > 0 {
		return g.runCommand(ctx, call)
	}
	o, ok := g.config.Catalog.Lookup(call.Op)
	if !ok || o.Internal {
		return nil, fault.New(fault.NotFound, "the operation does not exist")
	}
	if call.Proof != nil && urn.IsValid(call.Proof.Credential, urn.PrefixPlugin) {
		if err := g.screenPlugin(ctx, call, o); err != nil {
			return nil, err
		}
	}
	var limit int64
	if call.Link != "" {
		if limit, err = g.transfers.UseLink(call, o); err != nil {
			return nil, err
		}
	}
	switch o.Kind {
	case op.KindCommand:
		if o.Intake != nil && call.At == "" && !call.Stale { // checkCall refuses these
			return g.runUpload(ctx, call, o, limit)
		}
		if o.Inbound != nil {
			return g.runInbound(ctx, call)
		}
		if checksPassword(o) {
			return g.runAttempt(ctx, call)
		}
		return g.runCommand(ctx, call)
	case op.KindLocal:
		if o.Composite {
			return g.runComposite(ctx, call, o)
		}
		return g.runLocal(ctx, call, o)
	case op.KindStream:
		return g.runStream(ctx, call, o)
	}
	if isVisitor(call, o) {
		return g.runVisitor(ctx, call, o)
	}
	return g.runQuery(ctx, call, o)
}

// Founded returns the reason why the store can't accept calls yet; nil once the
// cluster is founded as far as this node has heard. Entries of the Raft configuration
// come before that.
func (g *Gateway) Founded() error {
	return g.states.read(context.Background(), func(s *openState) error {
		if _, ok := system.Load(s.view); !ok {
			return fault.New(fault.NoLeader, "the cluster has not been founded yet; try again shortly").With("retry_after", int64(1))
		}
		return nil
	})
}

// OpenStates returns how many states were opened and closed for requests since the
// node started, and how many more may be open at the same time.
func (g *Gateway) OpenStates() (opened, closed, free uint64) { return g.states.slots.count() }
