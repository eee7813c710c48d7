package main

// edit replaces a text that occurs exactly once in a file.
type edit struct{ from, to string }

// mutant is a defect to plant. It changes a source file only during the build of a program or test.
type mutant struct {
	name string
	// says describes the defect.
	says  string
	file  string
	edits []edit
	// more is appended to the file.
	more string
	// with has the edits of a further file.
	with *mutant
	// test contains the arguments of go test for the test that must fail. If it is empty, a run
	// with faults must detect the defect.
	test              string
	faults, workloads string
	// linkFault replaces faults and workloads for a defect that a run with two clusters must detect.
	linkFault string
}

// mutants contains all defects.
var mutants = []mutant{
	{
		name: "stale-reads", says: "reads are answered without confirming the leadership",
		file:   "cluster/calls.go",
		edits:  []edit{{"func (n *Node) Confirm(ctx context.Context) (err error) {\n", "func (n *Node) Confirm(ctx context.Context) (err error) {\n\treturn nil\n"}},
		faults: "kill-leader", workloads: "register,access",
	},
	{
		name: "unsynced-log", says: "entries of the Raft log are acknowledged without a sync",
		file:   "cluster/raftlog/bolt.go",
		edits:  []edit{{"BoltOptions: options}", "BoltOptions: options, NoSync: true}"}},
		faults: "power-cut", workloads: "register",
	},
	{
		name: "verify-leader", says: "reads are confirmed by the leadership check of the Raft library",
		file:  "cluster/readindex/round.go",
		edits: []edit{{"term uint64, t0 time.Time) error {\n\tothers, missing :=", "term uint64, t0 time.Time) error {\n\tif r != nil {\n\t\treturn r.Raft.VerifyLeader().Error()\n\t}\n\tothers, missing :="}},
		test:  "./cluster/readindex -run TestStaleReadWithLateAcknowledgements",
	},
	{
		name: "non-voter", says: "a non-voter can confirm reads",
		file: "cluster/readindex/round.go",
		edits: []edit{{
			"\t\tif s.Suffrage != raft.Voter {\n\t\t\tcontinue\n\t\t}\n\t\tvoters++\n",
			"\t\tif s.Suffrage == raft.Voter {\n\t\t\tvoters++\n\t\t}\n",
		}},
		test: "./cluster/readindex -run TestStaleReadWithNonVoter",
	},
	{
		name: "older-access", says: "access is decided at an earlier revision than the data",
		file:  "server/gateway/query.go",
		edits: []edit{{"decision := op.Authorize(o, authorizing, in)", "decision := earlier(s, authorizing, o, in)"}},
		more: `
func earlier(s *openState, v op.View, o *op.Operation, in any) (d *op.Decision) {
	newest := v.Now.Revision()
	if newest <= 40 {
		return op.Authorize(o, v, in)
	}
	s.look(newest-20, func(past state.View) {
		v.View, v.Now = past, past
		d = op.Authorize(o, v, in)
	})
	return d
}
`,
		faults: "kill-leader", workloads: "access",
	},
	{
		name: "cache", says: "access decisions are cached without regard to the revision",
		file: "server/gateway/query.go",
		edits: []edit{
			{"decision := op.Authorize(o, authorizing, in)", "decision := cached(authorizing, o, in)"},
			{"\t\"strconv\"\n", "\t\"strconv\"\n\t\"sync\"\n"},
		},
		more: `
var decisions sync.Map

func cached(v op.View, o *op.Operation, in any) *op.Decision {
	key := fmt.Sprint(v.Caller.ID, o.Name, in)
	if d, ok := decisions.Load(key); ok {
		return d.(*op.Decision)
	}
	d := op.Authorize(o, v, in)
	decisions.Store(key, d)
	return d
}
`,
		faults: "kill-leader", workloads: "access",
	},
	{
		name: "stale-rows", says: "cached lists of rows are not invalidated by writes",
		file:   "storage/rowcache/rowcache.go",
		edits:  []edit{{"e.drop(prefixName(k[:n]))", "_ = prefixName(k[:n])"}},
		faults: "kill-leader", workloads: "access",
	},
	{
		name: "stale-values", says: "the cache of queries misses updates of objects",
		file:   "server/search/changes.go",
		edits:  []edit{{"id := search.ID(w.Key[tail:])\n\t\tc.changed(id, revision)", "id := search.ID(w.Key[tail:])"}},
		faults: "kill-leader", workloads: "lists",
	},
	{
		name: "stale-shares", says: "the cache of queries misses the end of a share",
		file:   "server/search/changes.go",
		edits:  []edit{{"c.shards[string(w.Key[:tail])]; s != nil {", "c.shards[string(w.Key[:tail])]; s != nil && !w.Delete {"}},
		faults: "kill-leader", workloads: "access",
	},
	{
		name: "late-revocation", says: "a revocation takes effect one entry late",
		file:  "fsm/pipeline.go",
		edits: []edit{{"= impersonation.Authenticate(e.tx.Tx, claim,", "= impersonation.Authenticate(e.tx.Past(e.machine.head.Revision), claim,"}},
		test:  "./fsm -run TestRevocationWithinAnEntry",
	},
	{
		name: "early-count", says: "owners are counted at an earlier revision",
		file:  "core/tenancy/stay.go",
		edits: []edit{{"state.Any(Owners(v, scope.ID),", "state.Any(Owners(early(v), scope.ID),"}},
		more: `
func early(v state.View) state.View {
	tx, ok := v.(interface{ Past(revision uint64) state.View })
	if !ok || v.Revision() <= 12 {
		return v
	}
	return tx.Past(v.Revision() - 12)
}
`,
		faults: "kill-leader", workloads: "owners",
	},
	{
		name: "revoked-reference", says: "a revoked reference to a secret works for another 50 ms",
		file:   "core/secrets/reference/status.go",
		edits:  []edit{{"case r.RevokedSince(v, c) != 0,", "case r.RevokedSince(v, c) != 0 && v.Time > r.RevokedSince(v, c)+50_000,"}},
		faults: "kill-follower", workloads: "secrets",
	},
	{
		name: "moved-twice", says: "an unchanged object can be moved to its own stage again",
		file:   "core/flow/move.go",
		edits:  []edit{{"ok = s.ObjectVersion != object.Version || s.visit().filesChanged(v, object)", "ok = true"}},
		faults: "kill-follower", workloads: "release",
	},
	{
		name: "applied-twice", says: "an entry applied before a restart is applied again",
		file:  "fsm/machine.go",
		edits: []edit{{"if index <= m.head.Index {\n\t\treturn make(", "if index < m.head.Index {\n\t\treturn make("}},
		test:  "./fsm -run TestEntriesAreAppliedOnce",
	},
	{
		name: "skipped-entry", says: "the first entry after a restart is skipped",
		file:  "fsm/machine.go",
		edits: []edit{{"if index <= m.head.Index {\n\t\treturn make(", "if index <= m.head.Index || m.skips() {\n\t\treturn make("}},
		more: `
var began bool

func (m *Machine) skips() bool {
	first := !began
	began = true
	return first && m.head.Revision > 50
}
`,
		faults: "kill-follower", workloads: "register,traces",
	},
	{
		name: "separate-index", says: "the applied index is written after the effects of its entry",
		file:  "fsm/machine.go",
		edits: []edit{{"m.engine.Apply(writes); err != nil", "inTwo(m.engine, writes); err != nil"}},
		more: `
func inTwo(engine storage.Engine, b *storage.Batch) error {
	last := len(b.Commits) - 1
	if last > 0 {
		if err := engine.Apply(&storage.Batch{Commits: b.Commits[:last]}); err != nil {
			return err
		}
	}
	return engine.Apply(&storage.Batch{Commits: b.Commits[last:]})
}
`,
		test: "./fsm -run TestEffectsAndIndexAreOneWrite",
	},
	{
		name: "clock-in-apply", says: "each node stamps commands with its own clock",
		file: "fsm/pipeline.go",
		edits: []edit{
			{"e.begin(c.Time, c.Entropy)", "e.begin(state.Time(time.Now().UnixMicro()), c.Entropy)"},
			{"\t\"errors\"\n", "\t\"errors\"\n\t\"time\"\n"},
		},
		faults: "kill-follower", workloads: "register,traces",
	},
	{
		name: "map-order", says: "audit entries of a command are written in map order",
		file:  "core/audit/append.go",
		edits: []edit{{"for i := range records {", "for i := range mixed(records) {"}},
		more: `
func mixed(records []op.Record) map[int]bool {
	order := map[int]bool{}
	for i := range records {
		order[i] = true
	}
	return order
}
`,
		faults: "kill-follower", workloads: "traces",
	},
	{
		name: "local-idempotency", says: "idempotency keys are stored only on the node that received the call",
		file: "server/gateway/propose.go",
		edits: []edit{
			{"(p *proposer) propose(", "(p *proposer) remote("},
			{"\t\"fmt\"\n", "\t\"fmt\"\n\t\"sync\"\n"},
		},
		more: `
var happened sync.Map

func (p *proposer) propose(ctx context.Context, c *entry.Command) (*entry.Outcome, *fault.Fault, error) {
	if c.Idempotency == nil {
		return p.remote(ctx, c)
	}
	id := *c.Idempotency
	if out, ok := happened.Load(id.Key); ok {
		again := *out.(*entry.Outcome)
		again.Replayed = true
		return &again, nil, nil
	}
	c.Idempotency = nil
	out, refused, err := p.remote(ctx, c)
	if err == nil && refused == nil {
		happened.Store(id.Key, out)
	}
	return out, refused, err
}
`,
		faults: "kill-follower", workloads: "retries",
	},
	{
		name: "late-trace", says: "the audit entry of a command is written with the next command",
		file:  "fsm/pipeline.go",
		edits: []edit{{"audit.Append(", "late("}},
		more: `
type owed struct {
	caller  op.Caller
	request string
	trace   op.Trace
	records []op.Record
}

var pending *owed

func late(tx *state.Tx, caller op.Caller, request string, trace op.Trace, records []op.Record) (uint64, *fault.Fault) {
	if tx.Revision() < 30 {
		return audit.Append(tx, caller, request, trace, records)
	}
	before := pending
	pending = &owed{caller, request, trace, records}
	if before == nil {
		return 0, nil
	}
	return audit.Append(tx, before.caller, before.request, before.trace, before.records)
}
`,
		faults: "kill-follower", workloads: "traces",
	},
	{
		name: "forked-chain", says: "occasionally two audit entries have the same predecessor",
		file:  "core/audit/append.go",
		edits: []edit{{"chain.Hex(h.Chain),", "chain.Hex(forked(h.Sequence, h.Chain)),"}},
		more: `
var earlier [32]byte

func forked(n uint64, newest [32]byte) [32]byte {
	was := earlier
	earlier = newest
	if n%50 == 0 && was != ([32]byte{}) {
		return was
	}
	return newest
}
`,
		faults: "kill-follower", workloads: "register",
	},
	{
		name: "unclamped", says: "the log is truncated beyond the entries that the engine has on disk",
		file:  "cluster/raftlog/log.go",
		edits: []edit{{"last = min(last, flushed)", "_ = flushed"}},
		test:  "./cluster/raftlog -run TestTruncation",
	},
	{
		name: "log-kept", says: "installing a snapshot keeps the old log",
		file:  "cluster/raftlog/log.go",
		edits: []edit{{"IsMonotonic() bool { return true }", "IsMonotonic() bool { return false }"}},
		test:  "./cluster/snapshot -run TestConflictingLogAfterInstall",
	},
	{
		name: "trusted-logs", says: "write-ahead files of the engine are trusted after a crash",
		file:  "storage/badgerdb/generation.go",
		edits: []edit{{"if !o.faults.trustLogs {", "if o.faults.unverified {"}},
		test:  "./storage/badgerdb -run TestLostLog",
	},
	{
		name: "torn-batch", says: "a batch is visible before it is completely written",
		file:  "storage/badgerdb/apply.go",
		edits: []edit{{"if d.opts.faults.halfVisible {", "if last > 0 {"}},
		test:  "./storage/badgerdb -run TestTornRead",
	},
	{
		name: "unknown-is-failure", says: "an interrupted attempt is reported as without effect",
		file:  "client/attempt.go",
		edits: []edit{{"return !errors.Is(err, errNotSent)", "return false"}},
		test:  "./client -run TestAnEarlierAttemptIsNotForgotten",
	},
	{
		name: "revision-ignored", says: "a stale read does not wait for its minimum revision",
		file:   "server/gateway/authenticate.go",
		edits:  []edit{{"if !call.Stale || call.MinRevision <= s.head.Revision {", "if true {"}},
		faults: "kill-follower", workloads: "sessions",
	},
	{
		// A correct sender leaves no gaps, so this one also loses batches. With a correct receiver, the next epoch repairs that.
		name: "accepted-gap", says: "a connector accepts a batch although the one before is missing",
		file:  "core/connector/exchange/receive.go",
		edits: []edit{{"case a.First() > last.Number+1:", "case false:"}},
		with: &mutant{file: "core/connector/lease.go", edits: []edit{{"\tfor i := range in.Renewals {\n", `
	if r := in.Renewals[0]; r.AskedAt == 0 {
		defer updateFlow(tx, r.ID, func(f *Flow) { f.Out.InFlight = nil })
	}
	for i := range in.Renewals {
`}}},
		linkFault: "outage",
	},
	{
		name: "ignored-epoch", says: "a connector keeps the higher version of an earlier epoch",
		file:      "core/connector/exchange/import.go",
		edits:     []edit{{"i.Epoch == epoch && i.Version > item.Version", "i.Version > item.Version"}},
		linkFault: "restore",
	},
	{
		name: "skipped-withdrawal", says: "a connector omits the withdrawal of an object that is shared again",
		file:      "core/connector/exchange/reshare.go",
		edits:     []edit{{".Out.Withdrawal != nil {", ".Out.Withdrawal != nil && false {"}},
		linkFault: "cut",
	},
	{
		name: "forgotten-files", says: "a connector does not send the files of an object that is shared again",
		file:      "core/connector/exchange/receiver.go",
		edits:     []edit{{`action == "create" && r.terms.Files`, "!known && r.terms.Files"}},
		linkFault: "cut",
	},
	{
		name: "unsent-purge", says: "a connector sends no purge for an object that it has withdrawn",
		file:      "core/connector/exchange/purge.go",
		edits:     []edit{{"if !share.Outgoing {", "if !share.Outgoing || !share.Live() {"}},
		linkFault: "cut",
	},
	{
		name: "wall-clock-lease", says: "each node judges the lease of imports by its own wall clock",
		file: "core/tenancy/lease.go",
		edits: []edit{
			{"!h.Hidden && (!h.Leased || past || at <", "(!h.Leased || past || state.Time(clock.Wall().UnixMicro()) <"},
			{"import (\n", "import (\n\t\"github.com/weir-store/weir/cluster/clock\"\n"},
		},
		linkFault: "slow-clock",
	},
	{
		name: "late-ack", says: "a job is acknowledged with the token of an earlier lease",
		file:   "core/scheduling/job/finish.go",
		edits:  []edit{{"holds := knows && in.LeaseToken == j.leaseToken() &&", "holds := knows &&"}},
		faults: "kill-leader", workloads: "queue",
	},
	{
		name: "counted-twice", says: "a repeated usage event is reported as a duplicate, but added to the sums again",
		file:  "core/tenancy/billing/recorder.go",
		edits: []edit{{"return EventResult{Status: Duplicate}, nil", "r.countAgain(e, at)\n\t\treturn EventResult{Status: Duplicate}, nil"}},
		more: `
func (r *recorder) countAgain(e *UsageEvent, at state.Time) {
	for _, granularity := range []string{Month, Day, Hour} {
		s := r.sumOf(e.Metric, granularity, at)
		s.Amount += e.Amount
		sums.Put(r.tx.Tx, &s.sum)
	}
}
`,
		faults: "kill-follower", workloads: "usage",
	},
	{
		name: "unchecked-condition", says: "object.modify applies a change although its condition is false",
		file:   "core/objects/modify.go",
		edits:  []edit{{"if !condition.Matches(", "if false && !condition.Matches("}},
		faults: "kill-follower", workloads: "bank",
	},
	{
		name: "kept-grant", says: "a write that only ends a grant leaves it in effect",
		file:   "core/objects/grants/write.go",
		edits:  []edit{{"x.next.replace(tx, x.was)", "if len(x.Opened) > 0 { x.next.replace(tx, x.was) }"}},
		faults: "kill-follower", workloads: "policies",
	},
	{
		name: "late-events", says: "the events of an object with grants also reach callers that have lost their access",
		file:   "core/events/granted.go",
		edits:  []edit{{"return access.ReadBefore(", "return revision > 0 || access.ReadBefore("}},
		faults: "kill-follower", workloads: "policies",
	},
	{
		// The number of runs stays right, so no count can detect this defect.
		name: "repeated-event", says: "an after-hook sometimes handles the previous event again, and skips its own",
		file: "worker/plugin/after.go",
		edits: []edit{
			{"plugin: p, event: event,", "plugin: p, event: sometimesPrevious(p, event),"},
			{"reply, err := a.Store.Run(ctx, call)", "call.IdempotencyKey = \"\"\n\treply, err := a.Store.Run(ctx, call)"},
		},
		more: `
var previousEvents sync.Map

func sometimesPrevious(p *integrations.Row, event *events.Event) *events.Event {
	if previous, ok := previousEvents.Swap(p.ID, event); ok && event.Sequence%3 == 0 {
		return previous.(*events.Event)
	}
	return event
}
`,
		faults: "kill-follower", workloads: "plugins",
	},
}
