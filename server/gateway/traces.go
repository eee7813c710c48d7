package gateway

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/server/stream"
)

const (
	// traceDelay is how long denials are collected. Equal denials of that time share one
	// audit entry with a count.
	traceDelay = 250 * time.Millisecond
	// maxTraces is how many different denials are kept with their target while the log accepts none. As many more are kept without it.
	maxTraces = 512
	// tracePause is the pause before denials are sent again, and how long a gateway that
	// closes waits for the log.
	tracePause = 2 * time.Second
)

// traceWriter writes audit records of calls that are not commands: strict reads before
// they are answered, denials and the ends of streams in batches soon after.
type traceWriter struct {
	catalog *op.Catalog
	system  op.Runner
	states  *stateReader
	logger  *slog.Logger
	ctx     context.Context
	cancel  context.CancelFunc
	ended   sync.WaitGroup
	// maxStreamEnds is how many ends of streams are kept before they share entries, too.
	maxStreamEnds int

	mu      sync.Mutex // guards the fields below
	waiting []audit.Trace
	at      map[denial]int
	// lost counts denials that could not be kept.
	lost uint64
	wake chan struct{}
}

// denial has the fields in which two denials must be equal to share an audit entry.
type denial struct {
	actor, host, target, behalf urn.ID
	action, operation           string
	public                      op.Public
}

func newTraceWriter(c *Config, system op.Runner, states *stateReader) *traceWriter {
	t := &traceWriter{
		catalog: c.Catalog, system: system, states: states, logger: c.Logger,
		maxStreamEnds: 2 * max(c.MaxStreams, stream.MaxFeeds), at: map[denial]int{}, wake: make(chan struct{}, 1),
	}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	t.ended.Go(func() { t.run(c.Hold + traceDelay) })
	return t
}

// close commits the waiting denials, if the log accepts them within tracePause.
func (t *traceWriter) close() {
	t.cancel()
	t.ended.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), tracePause)
	defer cancel()
	for !t.flush(ctx) && ctx.Err() == nil {
		sleep.For(ctx, traceDelay) // a leader that stops has just caused an election
	}
}

// Commit returns when the records of a strict read are committed.
func (t *traceWriter) Commit(ctx context.Context, caller op.Caller, call *op.Call, o *op.Operation, records []op.Record) error {
	actor := op.Actor{Caller: caller, RequestID: call.RequestID, Trace: call.Trace}
	in := audit.TraceInput{}
	for i, r := range records {
		r.Operation = cmp.Or(r.Operation, o.Name)
		in.Traces = append(in.Traces, audit.NewTrace(actor, r))
		if len(r.IDs) > 0 {
			in.Lists = append(in.Lists, reads.List{Of: uint64(i), IDs: r.IDs})
		}
	}
	in.Public = t.publicKinds(ctx, in.Traces)
	_, err := audit.Commit.Call(ctx, inQueue{op.CausedBy(t.system, causeOf(caller.Accountable(), caller.Public())), call.Queue}, in)
	if fault.Is(err, fault.OutcomeUnknown) {
		// The read itself changed nothing, so it can be repeated even if its record was
		// committed.
		return fault.New(fault.HandlerTimeout, "the audit record of this read could not be committed in time; read again").Wrap(err)
	}
	return err
}

// publicKinds returns audit.TraceInput.Public. It is nil if no credential is public, or if the feature level lacks the member.
func (t *traceWriter) publicKinds(ctx context.Context, traces []audit.Trace) []op.Public {
	isPublic := func(trace audit.Trace) bool { return trace.Public != "" }
	if !slices.ContainsFunc(traces, isPublic) || !t.states.enabled(ctx, feature.PublicBudgets) {
		return nil
	}
	return slicesx.Map(traces, func(trace audit.Trace) op.Public { return trace.Public })
}

// checkAuditBudget returns a fault if a caller has used up its budget of audit records. It is for denials that checkGrowth does not
// precede with that check. The fault replaces the denial, so the trail still has each denial that a caller saw.
func checkAuditBudget(s *openState, caller *op.Caller) (err error) {
	defer state.Guard(&err)
	return growth.Reads.Check(s.view, s.time, growth.AccountOf(caller)).ErrorOrNil()
}

// checkBudget is checkAuditBudget in the published state.
func (t *traceWriter) checkBudget(ctx context.Context, caller *op.Caller) error {
	return t.states.read(ctx, func(s *openState) error { return checkAuditBudget(s, caller) })
}

// denied records that a call was denied.
func (t *traceWriter) denied(caller op.Caller, call *op.Call, o *op.Operation, target op.Target, d *op.Decision) {
	t.Add(caller, call, op.DeniedRecord(o.Action, o.Name, target, d))
}

// deniedActing records that a principal asked to act for a user without permission.
func (t *traceWriter) deniedActing(caller op.Caller, call *op.Call) {
	operation := call.Op
	if len(call.Items) > 0 {
		operation = op.Batch
	}
	claim := claimOf(t.catalog, call, apikey.Claim{})
	action, target, d := claim.DeniedAction()
	t.Add(caller, call, op.DeniedRecord(action, operation, target, d))
}

// Add commits a record with the next batch.
func (t *traceWriter) Add(caller op.Caller, call *op.Call, r op.Record) {
	t.keep(audit.NewTrace(op.Actor{Caller: caller, RequestID: call.RequestID, Trace: call.Trace}, r))
	sleep.Wake(t.wake)
}

func (t *traceWriter) keep(trace audit.Trace) {
	t.mu.Lock()
	defer t.mu.Unlock()

	k := denial{trace.ActorID, trace.ImpersonatorID, trace.TargetID, trace.OnBehalfOf(), trace.Action, trace.Operation, trace.Public}
	if len(trace.Facts) > 0 && trace.Facts[0].Name == stream.Fact && len(t.waiting) < t.maxStreamEnds {
		t.waiting = append(t.waiting, trace) // each has its own number of items
		return
	}
	if _, known := t.at[k]; !known && len(t.at) >= maxTraces { // so that a caller that tries many targets does not displace the denials of others
		k.target, trace.TargetID, trace.ScopeID = "", "", ""
	}
	if i, ok := t.at[k]; ok {
		t.waiting[i].Count += trace.Count
		return
	}
	if len(t.at) == 2*maxTraces {
		t.lost += trace.Count
		return
	}
	t.at[k] = len(t.waiting)
	t.waiting = append(t.waiting, trace)
}

func (t *traceWriter) take() []audit.Trace {
	t.mu.Lock()
	defer t.mu.Unlock()
	taken := t.waiting
	t.waiting, t.at = nil, map[denial]int{}
	if t.lost > 0 {
		t.logger.Error("dropped audit records of denied calls", "reason", "the log accepted none for too long", "count", t.lost)
		t.lost = 0
	}
	return taken
}

func (t *traceWriter) run(delay time.Duration) {
	for sleep.Until(t.ctx, t.wake) && sleep.For(t.ctx, delay) {
		t.flush(t.ctx)
	}
}

// flush commits the waiting denials. Those that the log did not accept wait on. Those
// that it may have accepted are not sent again, because they would be counted twice.
func (t *traceWriter) flush(ctx context.Context) (done bool) {
	var later []audit.Trace
	for batch := range slices.Chunk(t.take(), maxTraces) {
		later = append(later, t.send(ctx, batch)...)
	}
	if len(later) == 0 {
		return true
	}
	for _, trace := range later {
		t.keep(trace)
	}
	timer := time.AfterFunc(tracePause, func() { sleep.Wake(t.wake) })
	context.AfterFunc(ctx, func() { timer.Stop() })
	return false
}

// send commits a batch and returns the denials to send again. A batch that is rejected
// for good is halved until the rejected denial is alone, so that it never blocks others.
func (t *traceWriter) send(ctx context.Context, batch []audit.Trace) (later []audit.Trace) {
	if len(batch) == 0 {
		return nil
	}
	cause := op.SoleCause(batch, func(trace audit.Trace) urn.ID { return causeOf(trace.ActorID, trace.Public) })
	_, err := audit.Commit.Call(ctx, op.CausedBy(t.system, cause), audit.TraceInput{Traces: batch, Public: t.publicKinds(ctx, batch)})
	f, isFault := fault.Of(err)
	log := t.logger.With("kinds", len(batch), "error", err)
	switch {
	case err == nil:
		return nil
	case fault.Is(err, fault.OutcomeUnknown):
		log.Warn("audit records of denied calls may be missing")
		return nil
	case !isFault || retryable(f):
		log.Warn("failed to commit audit records of denied calls; they are sent again")
		return batch
	case len(batch) == 1:
		log.Error("failed to commit the audit record of a denied call", "operation", batch[0].Operation, "actor", batch[0].ActorID)
		return nil
	}
	half := len(batch) / 2
	return append(t.send(ctx, batch[:half]), t.send(ctx, batch[half:])...)
}

// causeOf returns the principal in whose turn the records of a caller are committed. It is empty for the cluster itself, and for a
// public credential, which must not use the turns of its owner.
func causeOf(caller urn.ID, public op.Public) urn.ID {
	if caller == op.System || public != "" {
		return ""
	}
	return caller
}

func retryable(f *fault.Fault) bool {
	info, _ := fault.Lookup(f.Code)
	return info.Retryable
}
