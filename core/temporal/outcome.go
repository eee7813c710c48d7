package temporal

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// record adds an audit entry and a row for each entity that was rolled back. The root comes first,
// so that it becomes the parent of the others.
func (r *rollback) record() {
	slices.SortStableFunc(r.done, func(a, b *step) int { return rank(a, r.root) - rank(b, r.root) })
	for _, s := range r.done {
		r.report(r.recordStep(s))
	}
	for _, d := range r.refusals {
		r.tx.Record(op.DeniedRecord(d.Action, "", d.Target, &d.Decision))
	}
}

// recordStep adds the audit entry and the row for one entity.
func (r *rollback) recordStep(s *step) *reversal {
	row := &reversal{
		Entity: s.entity.Name, ID: s.id, Sequence: r.tx.Head().Sequence + uint64(len(r.tx.Records())) + 1, Revision: r.tx.Revision(),
		From: r.sizeAt(s.base), Base: s.base, By: r.tx.Caller.ID, ByActor: r.tx.Delegate(), At: r.tx.Time(), Reason: r.in.Reason, KeptOwner: s.keptOwner,
	}

	r.listEntries(s, row)
	row.KeptHidden = s.keptHidden
	row.Settled = r.settledAfter(s, row)
	facts := []fault.Member{{Name: "from_sequence", Value: row.From}, {Name: "to_sequence", Value: row.Sequence - 1}}
	if n := len(s.entries); n > 0 {
		oldest := s.entries[n-1]
		row.Of = oldest.ID
		facts = append(facts, fault.Member{Name: "rolled_back_trace_id", Value: string(oldest.ID)},
			fault.Member{Name: "rolled_back_action", Value: oldest.Action})
	}

	if s.after.ObjectID != "" && feature.RollbackSelections.Enabled(r.tx) {
		facts = append(facts, fault.Member{Name: audit.FactObject, Value: string(s.after.ObjectID)})
	}

	if o, ok := s.after.State.(objects.Object); ok && o.ParentID != "" {
		facts = append(facts, fault.Member{Name: objects.FactParent, Value: string(o.ParentID)})
	}

	facts = append(facts, r.selectionFacts()...)
	if s.after.OrgID != "" {
		facts = append(facts, fault.Member{Name: "org_id", Value: string(s.after.OrgID)})
	}

	if r.in.Reason != "" {
		facts = append(facts, fault.Member{Name: "reason", Value: r.in.Reason})
	}

	if s.isReferrer {
		facts = append(facts, referrerFacts(r.tx.Caller.Actor())...)
	}

	facts = append(facts, s.mergeFacts()...)
	facts = append(facts, s.groupFacts()...)
	row.TraceID = r.tx.RecordWithID(op.Record{
		Action: "rollback", Entity: s.entity.Name, TargetType: s.after.Type, TargetID: s.id,
		ScopeID: s.after.ScopeID, Before: s.before.AuditValue(), After: s.after.AuditValue(), Metadata: facts, ByCluster: s.isReferrer,
	})

	reversals.Insert(r.tx.Tx, row)
	return row
}

// selectionFacts returns the facts by which a repeated call omits an entry of this one.
func (r *rollback) selectionFacts() (facts []fault.Member) {
	if r.in.RequestID != "" {
		facts = append(facts, fault.Member{Name: FactRequest, Value: r.in.RequestID})
	}

	if r.in.ActorID != "" {
		facts = append(facts, fault.Member{Name: factActor, Value: string(r.in.ActorID)})
	}

	if r.in.selectsScope() {
		facts = append(facts, fault.Member{Name: factPeriod, Value: r.in.period()})
	}

	return facts
}

// listEntries sets the entries of a row in the mode fields, if its range has others. An earlier rollback in that range
// can then still be undone alone.
func (r *rollback) listEntries(s *step, row *reversal) {
	if r.in.Mode != Fields || s.isReferrer || s.isFollower {
		return
	}

	earlier := r.lookback(s.target).newestOfAll(r.tx)
	found := earlier != nil
	if !s.keepsLater && (!found || earlier.Sequence <= row.From) {
		return
	}

	row.Entries = slicesx.Map(s.entries, func(e *chain.Entry) uint64 { return e.Sequence })
	row.HasRollbacks = slices.ContainsFunc(s.entries, isRollback)
	row.KeptLater = s.keepsLater

	// Without this, each step of a large undo would read the rows of all earlier steps.
	if found && earlier.Entries != nil && !earlier.HasRollbacks && earlier.oldest() > row.oldest() {
		row.Skips = cmp.Or(earlier.Skips, earlier.Sequence-1)
	}
}

// settledAfter returns reversal.Settled for a step. One that restores a whole object restores that too.
func (r *rollback) settledAfter(s *step, row *reversal) objects.Settled {
	if s.revert != nil {
		return s.revert.Settled()
	}

	if s.entity != objects.Past || !feature.FieldUndo.Enabled(r.tx) {
		return objects.Settled{}
	}

	earlier := r.lookback(s.target).newestOfAll(r.tx)
	switch {
	case earlier == nil:
		return objects.Settled{}
	case earlier.Sequence <= row.From:
		return earlier.Settled
	}

	return s.settledAt(r.tx, row.From)
}

// isRollback reports whether an entry has a row of its own.
func isRollback(e *chain.Entry) bool {
	return e.Action == actionRollback && e.Operation != objects.Restore.Name
}

// report adds a rollback to the outcome.
func (r *rollback) report(row *reversal) {
	r.traces = append(r.traces, row.TraceID)
	r.ranges = append(r.ranges, Range{Entity: row.Entity, TargetID: row.ID, FromSequence: row.From, ToSequence: row.Sequence - 1})
}

// rank orders the step of the root before all others.
func rank(s *step, root uint64) int {
	if slices.ContainsFunc(s.entries, func(e *chain.Entry) bool { return e.Sequence == root }) {
		return 0
	}
	return 1
}

// outcome returns the result for the caller.
func (r *rollback) outcome() Outcome {
	list := func(ids []urn.ID) []urn.ID { return append([]urn.ID{}, ids...) }
	o := Outcome{
		DryRun: r.in.DryRun, Success: len(r.denied) == 0 || len(r.rolledBack)+len(r.skipped) > 0 && r.in.Partial,
		EntryCount: uint64(len(r.rolledBack) + len(r.skipped) + len(r.denied)), Ranges: append([]Range{}, r.ranges...), Reasons: r.reasons,
		Warnings: r.warnings, Cascades: r.cascaded,
	}
	if s := r.in.Selected; s != nil {
		o.NextCursor, o.HasMore, o.Remaining = s.NextCursor, s.NextCursor != "", s.Remaining
	}
	if r.left.root != 0 {
		o.NextCursor, o.HasMore = o.NextCursor+r.left.String(), true
	}
	if r.in.DryRun {
		o.WouldRollback, o.WouldSkip, o.WouldDeny = list(r.rolledBack), list(r.skipped), list(r.denied)
		o.Rights = r.rights
		return o
	}
	o.RolledBack, o.RollbackTraceIDs, o.Skipped, o.Denied = list(r.rolledBack), list(r.traces), list(r.skipped), list(r.denied)
	return o
}
