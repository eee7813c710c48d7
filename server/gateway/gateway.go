// Package gateway runs the requests of clients on a node. A request passes these
// stages, and each stage has a file:
//
//	authenticate  find the caller by the credentials of the call
//	charge        take the cost of the call from the rate limits of the caller
//	validate      check the input; for a command, refuse secrets (leaks.go) and build the log entry
//	rehearse      compute what the state machine must not, such as the verdict of a schema
//	authorize     reject what the caller may not do
//	propose       have the Raft log apply the command
//	reply         turn the outcome into what the caller sees
//
// Commands pass all of them (Gateway.runCommand). Queries are answered from one
// confirmed state (query.go), and operations of the node itself by handlers
// (local.go). Streams stay open as long as their caller has access (stream.go).
// Messages of other systems are charged to their source, not to their caller (inbound.go).
// An upload is admitted and stored before validate (intake.go), and a download follows its query (download.go).
// A long poll waits after validate until it has items to take (longpoll.go).
// Long queries and rehearsals take turns on the cores (compute.go).
//
// Everything that needs a clock, randomness, the network or a secret happens here,
// because the state machine must be deterministic.
package gateway

import (
	"context"
	"io"
	"log/slog"
	"maps"
	"time"

	"github.com/weir-store/weir/cluster"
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
	"github.com/weir-store/weir/server/ratelimit"
	"github.com/weir-store/weir/server/seal"
	"github.com/weir-store/weir/server/secretscan"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/blobfs"
)

// Log is the Raft log as the gateway uses it.
type Log interface {
	// Propose has a command applied and returns its outcome, encoded if another node
	// applied it. Errors are faults; their code shows whether the command may have been
	// applied.
	Propose(ctx context.Context, command []byte) (outcome cluster.Reply, err error)
	// Confirm returns when the published state of this node includes every command
	// that any node acknowledged before the call.
	Confirm(ctx context.Context) error
	// WaitRevision returns when the published state has reached a revision.
	WaitRevision(ctx context.Context, revision uint64) error
}

// Keys is the keyring of the cluster.
type Keys interface {
	// Derive returns the key for a label, from the permanent secret.
	Derive(label string) ([]byte, error)
	seal.Keyring
}

// Local answers an operation about this node or its cluster.
type Local func(ctx context.Context, in any) (out any, err error)

// LocalAction prepares an action of this node. It returns the record for the audit
// trail, and the function that performs the action once that record is committed.
type LocalAction func(ctx context.Context, in any) (record op.Record, perform Local, err error)

// Before runs before a query is answered or a command is proposed, for callers who
// are authorized. It reports whether it may have changed the state.
type Before func(ctx context.Context, in any) (changed bool, err error)

// Stream prepares a reply of unlimited length, or rejects the call. The context applies
// only to the preparation.
type Stream func(ctx context.Context, in any) (*StreamedAnswer, error)

// StreamedAnswer is a reply of unlimited length before its first byte.
type StreamedAnswer struct {
	// Trace is the record for the audit trail.
	Trace op.Record
	// Open opens the reply once Trace is committed.
	Open func() (io.ReadCloser, error)
	// Cancel releases what was reserved for the reply. It is called instead of Open if
	// Trace can't be committed; nil if nothing was reserved.
	Cancel func()
}

// ExternalAction is the effect of a command outside of the state, such as the removal
// of a member from the Raft configuration. The node that received the call performs
// it, at most once. The log entry names its subject exactly (a server rather than a
// node name, a term rather than a leader), and so does the stored result of the
// command. A repeated call therefore completes the first attempt if that was cut off,
// and changes nothing if it was not.
type ExternalAction struct {
	// Check returns the reason why the action is impossible, before anything is
	// proposed, and completes the input with the exact subject. It is not called for a
	// call that is repeated.
	Check func(ctx context.Context, in any) (completed any, err error)
	// Do performs what the result of the committed command describes, unless that has
	// been done, and may complete the result.
	Do func(ctx context.Context, out op.JSON) (op.JSON, error)
}

// Config has the dependencies of a Gateway.
type Config struct {
	Catalog    *op.Catalog
	Authorizer op.Authorizer
	Engine     storage.Engine
	Log        Log
	Keys       Keys
	// Chunks stores the bytes of files; nil if the node has none.
	Chunks blobfs.Store
	// AuditIndex is the node's index of the audit trail; nil if it has none.
	AuditIndex op.AuditIndex
	// Local has the handlers of operations that only read, and LocalActions the handlers of
	// operations that change something on the node; both by name.
	Local        map[string]Local
	LocalActions map[string]LocalAction
	// Streams has the handlers of the streams of bytes.
	Streams map[*op.Operation]Stream
	// Before has functions that run before some queries and commands, by name.
	Before map[string]Before
	// ExternalActions has the effects of some commands outside of the state, by name.
	ExternalActions map[string]ExternalAction
	// Services are the services of the node that operations use. The gateway adds
	// keys.Service, blob.Links, blob.Bodies, auth.GuessLimit and fingerprint.Scanner.
	Services op.Services
	// LeadingTerm returns the term in which this node leads, or 0. It is nil for a store without other nodes.
	LeadingTerm func() uint64
	// Members returns the server IDs of the members. It is nil for a store without other nodes.
	Members func() []string
	// Clock is the cluster's clock; Random is the source of secrets.
	Clock  func() time.Time
	Random io.Reader
	// ReadDelay is how long a batch of ordinary reads is collected before it is
	// committed to the audit trail; 250 ms if 0.
	ReadDelay time.Duration
	// Hold is added to the time for which denials, ends of streams and failures of inbound sources are collected. With a long Hold
	// and ReadDelay, the log grows only during calls, and when a batch of reads is full.
	Hold time.Duration
	// Meter counts the use of rate limits; the gateway creates one if it is nil.
	Meter  *ratelimit.Meter
	Logger *slog.Logger
}

// Gateway implements op.Runner over a log and an engine.
type Gateway struct {
	// DataKeys has the keys that this node has opened.
	DataKeys *seal.DataKeys
	// LongPolls can be closed before the gateway, when the node begins to drain.
	LongPolls *LongPolls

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
	streams       *streamMonitor
	traces        *traceWriter
	reads         *readLog
	wrongSecrets  *wrongSecrets
	refusals      *refusalLog
	internal      *internalRunner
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
	dataKeys := seal.New(seal.Config{Keyring: c.Keys, Look: g.Look, Confirm: pausing{g}.confirm, WaitChange: pausing{g}.waitChange, Members: c.Members, Random: c.Random})
	g.DataKeys = dataKeys
	op.Provide[keys.Service](services, dataKeys)
	g.sealer = newSealer(c.Random, c.Keys, dataKeys)
	op.Provide[blob.Links](services, g.sealer)
	bodies := bodyStore{chunks: c.Chunks, random: g.sealer.Random, now: c.Clock}
	op.Provide[blob.Bodies](services, bodies)
	op.Provide[objects.ColdStore](services, &coldStore{bodyStore: bodies})
	g.states = newStateReader(c.Engine, c.Clock, c.Catalog, c.Authorizer)
	available := newAvailability(c.Log, g.states)
	g.lease = newLease(c.Log, c.LeadingTerm)
	g.proposer = newProposer(c.Log)
	g.internal = newInternalRunner(c.Catalog, available, g.proposer)
	g.traces = newTraceWriter(c.Catalog, g.internal, g.states, c.Hold, c.Logger)
	g.reads = newReadLog(readLogConfig{system: g.internal, states: g.states, random: g.sealer.Random, clock: c.Clock, delay: c.ReadDelay, logger: c.Logger})
	g.authenticator = newAuthenticator(c.Catalog, c.Log, g.states, g.traces)
	g.limiter = newRateLimiter(c.Catalog, c.Meter, c.Clock, g.states)
	op.Provide[auth.GuessLimit](services, g.limiter)
	scanner := secretscan.New(c.Keys)
	op.Provide[fingerprint.Scanner](services, scanner)
	environment := newEnvironment(g.sealer, c.Log, g.states, c.AuditIndex, services)
	g.wrongSecrets = newWrongSecrets(g.limiter, g.internal)
	g.refusals = newRefusalLog(g.internal, c.Hold, c.Logger)
	g.config.Before = map[string]Before{inbox.Get.Name: g.refusals.beforeGet}
	maps.Copy(g.config.Before, c.Before)
	g.authorizer = newAuthorizer(authorizerConfig{
		log: c.Log, states: g.states, authenticator: g.authenticator, traces: g.traces, wrongSecrets: g.wrongSecrets,
		before: c.Before, externalActions: c.ExternalActions, clock: c.Clock,
	})
	g.validator = newValidator(c.Catalog, available, environment, newLeakScanner(scanner, environment, g.traces, g.authorizer))
	g.rehearser = &rehearser{environment: environment, turns: &turns{queues: map[urn.ID]*turnQueue{}}}
	g.replies = newReplyBuilder(environment)
	g.discloser = newDiscloser(environment, g.traces, c.Logger)
	g.queries = newQueryRunner(queryConfig{
		catalog: c.Catalog, engine: c.Engine, index: c.AuditIndex, keys: c.Keys, environment: environment, traces: g.traces, reads: g.reads,
		download: func(s *openState, q *query, c *op.Content) (io.ReadCloser, error) { return g.openDownload(s, q, c) },
	})
	g.streams = newStreamMonitor(c.Log, g.states, g.WaitChange)
	g.LongPolls = newLongPolls(c.Log, g.states, g.authenticator, g.validator, newWaitList(c.Log, g.states, g.WaitChange), g.commit)
	return g
}

// Close commits the audit records that are waiting, as far as the log accepts them.
func (g *Gateway) Close() {
	g.streams.close()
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
	reply, err := g.run(ctx, call)
	if err == nil {
		return reply, nil
	}
	err = withoutEngineError(err)
	if f, ok := fault.Of(err); ok {
		if readable := f.Unseal(g.sealer.unseal).Explained(); readable != f {
			err = readable
		}
	}
	if isAuthFailure(err) && !isInbound(g.config.Catalog, call) {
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
		if limit, err = g.useLink(call, o); err != nil {
			return nil, err
		}
	}
	switch o.Kind {
	case op.KindCommand:
		if o.Intake != nil && call.At == "" && !call.Stale { // runCommand refuses these
			return g.runIntake(ctx, call, o, limit)
		}
		if o.Inbound != nil {
			return g.runInbound(ctx, call)
		}
		return g.runCommand(ctx, call)
	case op.KindLocal:
		return g.runLocal(ctx, call, o)
	case op.KindStream:
		return g.runStream(ctx, call, o)
	}
	return g.runQuery(ctx, call, o)
}

// runCommand takes the operations of a call through all stages.
func (g *Gateway) runCommand(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if len(call.Items) > maxItems {
		return nil, fault.New(fault.LimitExceeded, "a batch has at most %d operations; split it", maxItems)
	}
	if call.At != "" || call.Stale {
		return nil, fault.New(fault.MalformedRequest, "at and consistency are for reads; omit them in a command")
	}
	caller, err := g.limiter.chargeSender(ctx, g.authenticator, call, isInbound(g.config.Catalog, call))
	if err != nil {
		return nil, err
	}
	return g.runCharged(ctx, call, caller)
}

// runCharged takes a command through the stages after charge.
func (g *Gateway) runCharged(ctx context.Context, call *op.Call, caller op.Caller) (_ *op.Reply, err error) {
	g.states.noteShort(caller.Accountable(), call.Address)
	leaveWindow, err := g.states.enterWindow(ctx, call, &caller)
	if err != nil {
		return nil, err
	}
	defer leaveWindow()
	rehearsals := rehearsals{rehearser: g.rehearser, call: call, caller: caller, leaveWindow: leaveWindow}
	defer rehearsals.end()
	var c *command
	for attempt := 1; ; attempt++ {
		if c == nil {
			if c, err = g.validator.command(ctx, call, caller); err != nil {
				return nil, err
			}
			if c.ops[0].Waiting != nil && !c.entry.Batch {
				leaveWindow()
				return g.LongPolls.run(ctx, call, caller, c)
			}
			if attempt == 1 { // later ones follow a read round
				c.entry.Unscanned = c.unscanned
			}
		}
		var reply *op.Reply
		changed, err := rehearsals.setBasis(ctx, c)
		if err == nil {
			reply, err = g.commit(ctx, call, caller, c)
		}
		switch {
		case op.IsOutdatedBasis(err):
			rehearsals.outdated = true
			if changed {
				attempt = 1 // another command has made progress, so only the deadline ends the attempts
			}
		case keys.IsOutdated(err):
			c, rehearsals.outdated, rehearsals.basis = nil, false, nil
		default:
			return reply, err
		}
		if attempt == maxAttempts {
			return nil, err
		}
		if err := catchUp(ctx, g.config.Log, c); err != nil {
			return nil, err
		}
	}
}

// catchUp waits for the state that has outdated a command. A read round would also wait for the rejected entry itself, of whose
// commit an idle follower learns only after Raft's CommitTimeout.
func catchUp(ctx context.Context, log Log, c *command) error {
	if c == nil || c.rejectedAt == 0 {
		return log.Confirm(ctx)
	}
	revision := c.rejectedAt
	c.rejectedAt = 0
	return log.WaitRevision(ctx, revision)
}

// maxAttempts bounds how often a command is prepared, if another node stored a data key or a secret first, and how often the
// same basis is proposed.
const maxAttempts = 8

// commit takes a validated command through the remaining stages.
func (g *Gateway) commit(ctx context.Context, call *op.Call, caller op.Caller, c *command) (*op.Reply, error) {
	action, err := g.authorizer.authorize(ctx, call, caller, c)
	if err != nil {
		return nil, err
	}
	outcome, rejected, err := g.proposer.propose(ctx, &c.entry)
	if keys.IsOutdated(err) {
		if err = g.validator.leaks.catchUp(ctx, c); err == nil {
			outcome, rejected, err = g.proposer.propose(ctx, &c.entry)
		}
	}
	if err != nil {
		return nil, err
	}
	if rejected != nil {
		g.authorizer.countDenied(caller, rejected)
		c.rejectedAt = outcome.Revision
		return nil, rejected
	}
	reply, err := g.replies.reply(ctx, call, c, outcome)
	if err == nil && op.Discloses(c.ops[0]) {
		err = g.discloser.open(ctx, call, caller, c.ops[0], reply)
	}
	if err == nil && action != nil {
		reply.Output, err = action.Do(ctx, reply.Output)
	}
	return reply, err
}

// Founded returns the reason why the store can't accept calls yet; nil once the
// cluster is founded as far as this node has heard. Entries of the Raft configuration
// come before that.
func (g *Gateway) Founded() (err error) {
	s, err := g.states.open(context.Background())
	if err != nil {
		return err
	}
	defer s.close()
	defer state.Guard(&err)
	if _, ok := system.Load(s.view); !ok {
		return fault.New(fault.NoLeader, "the cluster has not been founded yet; try again shortly").With("retry_after", int64(1))
	}
	return nil
}

// OpenStates returns how many states were opened and closed for requests since the
// node started, and how many more may be open at the same time.
func (g *Gateway) OpenStates() (opened, closed, free uint64) { return g.states.slots.count() }
