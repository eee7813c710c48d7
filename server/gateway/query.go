package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/server/transfer"
	"github.com/weir-store/weir/storage"
)

// runQuery answers a query. Credentials, permissions and data come from one confirmed
// state.
func (g *Gateway) runQuery(ctx context.Context, call *op.Call, o *op.Operation) (*op.Reply, error) {
	q := &query{call: call, operation: o}
	s, caller, err := g.authenticator.reader(ctx, call, o)
	if err != nil {
		return nil, err
	}
	defer func() { s.close() }()
	q.caller = caller
	if err := g.limiter.charge(s, &q.caller, call); err != nil {
		return nil, err
	}
	if call.Stale && !q.caller.HoldsAny(op.ReadStale, op.Administer) {
		return nil, fault.New(fault.PermissionDenied, "stale reads require the permission %s; omit the consistency parameter", op.ReadStale).
			With("missing_permissions", []string{string(op.ReadStale)})
	}
	err = g.queries.decode(s, q)
	if q.caller.ID == op.Visitor {
		err = admitVisitor(s, q, err)
	}
	if err != nil {
		return nil, err
	}
	reopen := func() error {
		newer, again, err := g.authenticator.reader(ctx, call, o)
		if err == nil {
			s.close()
			s, q.caller = newer, again
		}
		return err
	}
	if before := g.config.Before[o.Name]; before != nil && call.At == "" && !call.Stale {
		changed, err := before(ctx, q.in)
		if err == nil && changed {
			err = reopen()
		}
		if err != nil {
			return nil, err
		}
	}
	for range maxAttempts {
		reply, err := g.queries.run(ctx, s, q)
		if !errors.Is(err, op.ErrNewerState) {
			return reply, err
		}
		if err := reopen(); err != nil {
			return nil, err
		}
	}
	return nil, fault.New(fault.IndexNotReached, "this node's cache changes too fast to answer the query; try again").With("retry_after", int64(1))
}

// query is a query that passed validation.
type query struct {
	call      *op.Call
	operation *op.Operation
	caller    op.Caller
	// input is the input as the caller sent it, and in is the typed one.
	input canon.Value
	in    any
}

// queryRunner answers queries from an open state.
type queryRunner struct {
	catalog     *op.Catalog
	engine      storage.Engine
	index       op.AuditIndex
	keys        Keys
	environment *environment
	traces      *traceWriter
	reads       *readLog
	download    func(s *openState, q *query, c *op.Content) (io.ReadCloser, error)
}

// run answers a query, once the audit trail has the reads that it must have first.
func (r *queryRunner) run(ctx context.Context, s *openState, q *query) (*op.Reply, error) {
	result, err := r.answer(ctx, s, q, q.in)
	if err == nil && q.call.Count {
		result.out, err = r.count(ctx, s, q, result.out)
	}
	if err != nil {
		return nil, r.recordFailure(ctx, q, result.strict, err)
	}

	if content, isDownload := result.out.(*op.Content); isDownload {
		if err := transfer.UseMemory(memory.Of(q.call), content); err != nil {
			return nil, err
		}
	}

	setRepeatable(q.call, false) // the reads are recorded once
	if err := r.record(ctx, q, &result); err != nil {
		return nil, err
	}

	reply := &op.Reply{Revision: result.revision, Stale: q.call.Stale}
	if cached, ok := result.out.(*CachedAnswer); ok {
		reply.Version = cached.Version
		reply.View = cached.View
		reply.Output, err = op.Unseal(q.operation, cached.Output, r.environment.unseal)
		return reply, err
	}

	if v, ok := result.out.(interface{ ETagVersion() uint64 }); ok {
		reply.Version = v.ETagVersion()
		reply.View = result.view
	}

	switch out := result.out.(type) {
	case *op.Content:
		reply.Download = &out.Download
		reply.Stream, err = r.download(s, q, out)
		return reply, err
	case op.Located:
		result.out = out.Below(q.call.BaseURL)
	}

	out, err := r.sealCursor(s, q, result.out)
	if err != nil {
		return nil, err
	}

	if raw, ok := out.(op.Raw); ok {
		reply.Raw = &raw
		return reply, nil
	}

	raw, err := op.Marshal(out)
	if err != nil {
		return nil, err
	}

	reply.Output, err = op.Unseal(q.operation, raw, r.environment.unseal)
	return reply, err
}

// record commits the strict reads of a query, and adds the others to the open batch.
func (r *queryRunner) record(ctx context.Context, q *query, result *queryResult) error {
	for strict := range slices.Chunk(result.strict, reads.Max) { // included objects can have more types than a command has traces
		if err := r.traces.Commit(ctx, q.caller, q.call, q.operation, strict); err != nil {
			return err
		}
	}
	for i := range result.ordinary {
		if err := r.reads.add(ctx, &q.caller, q.operation, result.ordinary[i]); err != nil {
			return err
		}
	}
	return nil
}

// recordFailure commits the strict reads of a query whose error can depend on content, such as an exceeded limit. It
// returns that error, unless they cannot be committed.
func (r *queryRunner) recordFailure(ctx context.Context, q *query, strict []op.Record, failure error) error {
	strict = slices.DeleteFunc(strict, func(read op.Record) bool { return !read.Ordinary && !read.Tested })
	if len(strict) == 0 || !isAnswer(failure) || isShortage(failure) {
		return failure
	}

	setRepeatable(q.call, false)

	return cmp.Or(r.record(ctx, q, &queryResult{strict: strict}), failure)
}

// queryResult is the output of a query, with its audit records: strict ones are
// committed before the reply, ordinary ones soon after.
type queryResult struct {
	out      any
	view     op.TagView
	revision uint64
	strict   []op.Record
	ordinary []*op.Record
}

// answer authorizes a query and runs its handler, in the newest state or an earlier one.
func (r *queryRunner) answer(ctx context.Context, s *openState, q *query, in any) (result queryResult, err error) {
	defer state.Guard(&err)
	o := q.operation
	v := s.viewFor(q.caller, q.call.Trace)
	v.AuditIndex, v.Sealer, v.Services = r.index, r.environment, r.environment.services
	turn := s.compute(ctx, q.call, &q.caller)
	defer turn.end()
	v.Context, v.Count, v.PublicIn = turn, q.call.Count, op.PublicReadOf(o, q.call, in).In
	v.Continues = q.call.Continues
	if q.call.At != "" {
		past, at, err := r.openPast(s, q.call.At)
		if err != nil {
			return result, err
		}
		defer past.Close()
		v.View, v.At = state.NewPastView(past, s.view), at
	}

	result.revision = v.Revision()
	if f := audit.CheckParentTrace(&v, q.call.Trace.ParentID); f != nil {
		return result, f
	}

	if f := system.CheckMaintenance(v.Now, o, &v.Caller, v.Time); f != nil {
		return result, f
	}

	v.Caller.AllData = v.Caller.UsesAllData(o, in)
	authorizing := v
	authorizing.AllReasons = reads.HasScopePolicies(v.Now)
	decision := op.Authorize(o, authorizing, in)
	if f := decision.Fault(o.Need); f != nil {
		return result, r.deny(s, q, op.TargetOf(o, in), decision, f)
	}

	if o.Prepares {
		turn.Pause() // Prepare may wait for the network
		if in, _, err = r.environment.prepare(ctx, q.call, &q.caller, o, in); err != nil {
			return result, err
		}
	}

	if o.Cost > 1 { // it may compute for long before it reads a row
		turn.Yield()
	}

	var records []op.Record
	if cached := cachedAnswer(v, q, in); cached != nil {
		turn.Use(len(cached.Output)) // the cache may drop it before the client has it
		result.out, records = cached, cached.Records
	} else {
		handlerView := op.NewView(v, &records)
		if result.out, err = o.Answer(handlerView, in); err == nil {
			result.view = op.TagViewOf(handlerView, result.out)
		}
	}

	if err == nil && v.Past() {
		err = personal.CheckPast(v.Now, op.IDInPath(o, in))
	}

	if err == nil && q.caller.OnBehalfOf() != "" && !slices.ContainsFunc(records, isUntested) {
		records = append(slices.Clip(records), impersonatedRead(o, in))
	}

	if q.caller.ID != op.Visitor { // the decision has kept it from everything whose reads are strict
		v.AllReasons = authorizing.AllReasons
		result.addRecords(&v, records, decision)
	}

	if denied, ok := errors.AsType[*op.AccessDenied](err); ok {
		err = r.deny(s, q, denied.Target, &denied.Decision, err)
	} else if f, ok := fault.Of(err); ok && f.Code == fault.PermissionDenied {
		err = r.deny(s, q, op.TargetOf(o, in), &op.Decision{Visible: true}, err)
	}

	return result, err
}

// deny records the denial of a query, and returns the error for its caller.
func (r *queryRunner) deny(s *openState, q *query, target op.Target, d *op.Decision, denial error) error {
	if q.caller.ID == op.Visitor {
		return op.CredentialRequired()
	}
	if isUnrecordedEvaluation(&q.caller, q.operation) {
		if err := checkAuditBudget(s, &q.caller); err != nil {
			return err
		}
	}
	r.traces.denied(q.caller, q.call, q.operation, target, d)
	return denial
}

// impersonatedRead is the audit record of a query that leaves none unless the caller
// impersonates a user.
func impersonatedRead(o *op.Operation, in any) op.Record {
	target := op.TargetOf(o, in)
	if target.Entity == "" || target.ID == "" {
		target = op.Target{Entity: "operation", ID: urn.ID(o.Name)}
	}
	return op.Record{Action: o.Action, Entity: target.Entity, TargetType: target.Entity, TargetID: target.ID}
}

func isUntested(read op.Record) bool { return !read.Tested }

// addRecords sorts records by the policy for reads, which may also drop them. Reads
// under impersonation are always strict, unless they only test content. So are all reads with all_data.
func (r *queryResult) addRecords(v *op.View, records []op.Record, decision *op.Decision) {
	if v.Caller.AllData {
		r.strict = append(r.strict, objects.AllDataReads(v.Now, records)...)
		return
	}

	var strictLists, batchedLists, testedTypes []op.Record
	for i := range records {
		read, mode := &records[i], reads.Strict
		if read.Ordinary && (read.Tested || v.Caller.OnBehalfOf() == "") {
			mode = reads.Mode(v.Now, &v.Caller, read, decisionFor(v, read, decision))
		}

		switch included := read.Related && read.TargetID != ""; {
		case read.Tested && mode != reads.Strict:
		case read.Tested && read.TargetID == "":
			testedTypes = append(testedTypes, *read)
		case included && mode == reads.Strict:
			strictLists = addToList(strictLists, read)
		case included && mode == reads.Batched:
			batchedLists = addToList(batchedLists, read)
		default:
			r.add(v, read, mode)
		}
	}

	for i := range strictLists {
		r.add(v, &strictLists[i], reads.Strict)
	}
	for i := range batchedLists {
		r.add(v, &batchedLists[i], reads.Batched)
	}

	for _, read := range testedTypes { // one entry for a type is enough
		hasType := func(list op.Record) bool { return list.TargetID == "" && list.TargetType == read.TargetType }
		if !slices.ContainsFunc(r.strict, hasType) {
			r.strict = append(r.strict, read)
		}
	}
}

// add adds a record with its mode.
func (r *queryResult) add(v *op.View, read *op.Record, mode string) {
	if len(read.IDs) > 0 && !feature.ListedReads.Enabled(v.Now) {
		read.IDs = nil
	}
	switch mode {
	case reads.Strict:
		r.strict = append(r.strict, *read)
	case reads.Batched:
		r.ordinary = append(r.ordinary, read)
	}
}

// openPast opens the state that the parameter at names: a revision, or the newest state
// at or before a time. It returns the time that the state stands for.
func (r *queryRunner) openPast(s *openState, at string) (storage.Snapshot, state.Time, error) {
	revision, err := strconv.ParseUint(at, 10, 64)
	when := state.Time(0)
	if err != nil {
		t, f := state.ParseTime(at)
		if f != nil {
			return nil, 0, badAt("must be a revision or an RFC 3339 time")
		}
		if t > s.time {
			return nil, 0, badAt("is in the future")
		}
		when = t
		if t >= s.head.Time {
			revision = s.head.Revision
		} else if revision = audit.RevisionAt(s.view, t); revision == 0 {
			return nil, 0, beforeTrail(s.view, "is before the first revision")
		}
	}
	if revision == 0 {
		return nil, 0, badAt("is before the first revision, 1")
	}
	if revision > s.head.Revision {
		return nil, 0, badAt("is after the newest revision, " + strconv.FormatUint(s.head.Revision, 10))
	}
	if when == 0 {
		if when = audit.TimeNear(s.view, revision); when == 0 {
			return nil, 0, beforeTrail(s.view, "is before the first entry of the audit trail")
		}
	}
	snapshot, err := r.engine.Snapshot(revision)
	if err != nil {
		return nil, 0, fmt.Errorf("gateway: open revision %d: %w", revision, err)
	}
	return s.request.Over(snapshot), when, nil
}

// beforeTrail returns the fault for a time before the oldest entry of the audit trail.
func beforeTrail(v state.View, detail string) error {
	if audit.Pruned(v) > 0 {
		return fault.New(fault.StateCompacted, "the audit trail of that time was pruned; ask for a later time")
	}
	return badAt(detail)
}

func badAt(detail string) *fault.Fault {
	return fault.New(fault.MalformedRequest, "at %s", detail).At(fault.Item{Parameter: "at", Code: "bad-at", Detail: detail})
}
