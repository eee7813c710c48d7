package temporal

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// openTarget returns the target of the input, and an error unless the caller may restore it.
func (r *rollback) openTarget() (target, error) {
	t, f := find(r.tx.Catalog, r.in.Entity, r.in.Target)
	if f != nil {
		return t, f
	}
	if _, known := t.entity.Load(r.tx, t.id); !known {
		return t, system.MissingTarget(r.view, "rollback", t.opTarget())
	}
	if d := t.mayRead(r.view); !d.Allowed && !t.maySelect(r.view, r.contentOnly) {
		return t, t.hidden("rollback", d)
	}
	return t, r.checkRights(t, nil)
}

// planRestore plans to restore one entity to its state at a time.
func (r *rollback) planRestore() error {
	t, err := r.openTarget()
	if err != nil {
		return err
	}

	if t.entity.Name == op.EntityScope && feature.FieldUndo.Enabled(r.tx) {
		r.warnings = append(r.warnings, objectsStay)
	}

	base, f := parseRevision(r.view, r.in.At, "/at", state.ParseLoggedTime)
	if f != nil {
		return f
	}
	if feature.FilesVersions.Enabled(r.tx) && t.hasFiles(r.tx) {
		r.warnings = append(r.warnings, filesStay)
	}
	r.contentOnly = r.contentOnly && t.holdsContent()
	// The revision that this command writes cannot be read yet.
	t = t.rollbackTarget(r.tx)
	if base = min(base, r.tx.Revision()-1); !t.unchanged(r.tx.Past(base), r.tx) {
		r.steps = append(r.steps, &step{target: t, base: base})
	}
	return nil
}

// hasFiles reports whether the target is an object with files, including deleted ones.
func (t target) hasFiles(v state.View) bool {
	if t.entity.Name != op.EntityObject {
		return false
	}
	_, found := state.First(objects.FilesAfter(v, t.id, ""))
	return found
}

// Limits of a cascade: the number of entries to read, and to roll back.
const (
	maxLooked  = 2000
	maxEntries = 500
)

// planEntries plans to roll back the selected entry and, in a cascade, everything that it caused,
// newest first.
func (r *rollback) planEntries() error {
	sequence, found := audit.SequenceOf(r.tx, r.in.EntryID)
	if !found {
		if !feature.UniformNotFound.Enabled(r.tx) ||
			(r.tx.Caller.HoldsAny(op.Administer, op.ReadAudit) && r.view.OrgID() == "") {
			return fault.New(fault.RollbackFailed, "this entry does not exist in the audit trail")
		}
		return system.MissingTarget(r.view, "rollback", op.Target{Entity: audit.EntityAudit, ID: r.in.EntryID})
	}

	r.root = sequence
	r.contentOnly = r.in.AllData || (r.contentOnly && r.changedContent(sequence))
	all := []uint64{sequence}
	if r.in.Cascade && feature.RollbackSelections.Enabled(r.tx) &&
		!references.IsCascaded(state.OrZero(audit.EntryAt(r.tx, sequence))) {
		all[0] = audit.FirstOfCommand(r.tx, sequence)
	}

	for i := 0; r.in.Cascade && i < len(all); i++ {
		for child := range audit.Children(r.tx, all[i]) {
			all = append(all, child)
			if len(all) > maxLooked {
				return r.tooManyEntries(maxLooked)
			}
		}
	}

	if r.in.Mode == Fields {
		var f *fault.Fault
		if all, f = r.withRestOfCommand(all, sequence); f != nil {
			return f
		}
	}

	slices.Sort(all)
	slices.Reverse(all)
	for _, n := range all {
		if err := r.planEntry(n); err != nil {
			return err
		}
	}

	return nil
}

// actionTransfer is the action of audit entries that change nothing but the owner.
const actionTransfer = "ownership_transfer"

// changesHolder reports whether the entries of an action change nothing but the owner and the home of an object.
func changesHolder(action string) bool {
	return action == actionTransfer || action == objects.ActionPromote
}

// sameHolder reports whether two states of an object have the same owner and the same home.
func sameHolder(a, b *op.EntityState) bool { return a.OwnerID == b.OwnerID && a.ScopeID == b.ScopeID }

// changedContent reports whether an entry is about an entity with content, and did not change its
// owner.
func (r *rollback) changedContent(sequence uint64) bool {
	e, ok := audit.EntryAt(r.tx, sequence)
	if !ok {
		return false
	}
	t, f := find(r.tx.Catalog, e.Entity, string(e.TargetID))
	if f != nil || !t.holdsContent() {
		return false
	}
	if e.Action != "rollback" {
		return !changesHolder(e.Action)
	}
	before, _ := t.outline(r.tx.Past(e.Revision - 1))
	after, _ := t.outline(r.tx.Past(e.Revision))
	return sameHolder(&before, &after)
}

// planSelection plans to roll back the entries that the receiving node selected.
func (r *rollback) planSelection() error {
	s := r.in.Selected
	if s == nil || len(s.Sequences) == 0 && s.NextCursor == "" && r.in.Cursor == "" && r.in.restores == 0 && !r.undoesAgent {
		return fault.New(fault.NotFound, "there is no change that you can see of this request, or of this principal in this period; check the ID and the times")
	}
	if _, r.left, _ = cutReferrers(r.in.Cursor); r.left.root != 0 { // the receiving node has checked the cursor
		r.continues = true
		r.planRoots()
		return nil
	}
	for _, n := range s.Sequences {
		if err := r.planEntry(n); err != nil {
			return err
		}
	}
	return nil
}

func (r *rollback) tooManyEntries(bound int64) *fault.Fault {
	if feature.RollbackSelections.Enabled(r.tx) {
		return fault.New(fault.LimitExceeded, "the entry caused more changes than one rollback can undo; roll them back in steps by their request_id").With("max_entries", bound)
	}
	return fault.New(fault.LimitExceeded, "the entry caused more changes than one rollback can undo; roll back parts of it").With("max_entries", bound)
}

// planEntry adds an audit entry to the step of its entity. A cascade contains only entries that the
// caller can see, because any principal that can see an entry may name it as the cause of its own
// request.
func (r *rollback) planEntry(sequence uint64) error {
	e, ok := audit.EntryAt(r.tx, sequence)
	if !ok {
		return op.NotFound()
	}

	t, f := find(r.tx.Catalog, e.Entity, string(e.TargetID))
	declared := f == nil
	followsRoot := !r.in.selects() && sequence != r.root && references.IsCascaded(e)
	if followsRoot || r.in.selects() && !r.in.selected(r.view, e) {
		state.Charge(r.tx, entryWork)
		return nil
	}

	var visible bool
	state.ChargeIfVisible(r.tx, func() bool {
		state.Charge(r.tx, entryWork)
		visible = r.sees(e)
		return visible
	})

	if !visible {
		switch {
		case sequence != r.root:
			return nil
		case !feature.UniformNotFound.Enabled(r.tx):
			return op.DeniedAsNotFound("rollback", op.Target{Entity: e.Entity, ID: e.TargetID}, op.Decision{})
		}
		return op.DeniedAsNotFound("rollback", op.Target{Entity: audit.EntityAudit, ID: e.ID}, op.Decision{})
	}

	if r.in.Mode == Fields {
		return r.addToCommand(t, e, declared)
	}

	if change, why := r.irreversible(e, declared); why != nil {
		switch {
		case r.in.selects():
			f, _ := fault.Of(why)
			r.skip(f.Detail, e)
			return nil
		case sequence != r.root && !change:
			r.skip(noChange, e)
			return nil
		}
		return r.deny(why, e)
	}

	if err := r.checkAllData(t, e); err != nil {
		return r.deny(err, e)
	}

	if r.keepsEntry(t, e) {
		r.skip(keptByContentOnly, e)
		return nil
	}

	if r.isForeign(e) {
		return r.deny(denial(t.opTarget(), onlyOwn), e)
	}

	if r.isFollower(e) {
		r.blocked[e] = t
	} else if err := r.checkRights(t, e); err != nil {
		if !r.undoesAgent {
			return r.deny(err, e)
		}
		r.blocked[e] = t
	}

	if (r.in.selects() || r.in.Cascade) && references.HasCascade(r.tx, e) {
		r.roots = append(r.roots, e)
	}

	return r.addToStep(t.rollbackTarget(r.tx), e)
}

const keptByContentOnly = "it changed access rights or settings, which content_only keeps"

// keepsEntry reports whether content_only leaves a change in effect.
func (r *rollback) keepsEntry(t target, e *chain.Entry) bool {
	return r.contentOnly && partOf(e) == "" && (t.entity == nil || !t.holdsContent() || changesHolder(e.Action))
}

// addToStep adds an entry to the step of its entity, unless it was rolled back already.
func (r *rollback) addToStep(t target, e *chain.Entry) error {
	r.edits.results[e.Sequence] = nil
	back := r.lookback(t)
	by, f := back.undoneBy(r.tx, e.Sequence, e.Action)
	if f != nil {
		return r.deny(f, e)
	}

	if by != nil {
		r.skipUndone(e, by)
		return nil
	}

	if feature.RollbackSelections.Enabled(r.tx) {
		back.undo(e.Sequence)
	}

	if r.byID[t] == nil && !r.isFollower(e) && len(r.steps) == maxEntries {
		return r.tooManyEntries(maxEntries)
	}

	r.addEntry(t, e)

	return nil
}

// skipUndone lists an entry that an earlier rollback has undone.
func (r *rollback) skipUndone(e *chain.Entry, by *reversal) {
	r.skip(RolledBackBy+string(by.TraceID), e)
	if by.KeptHidden {
		r.warn(hiddenWereKept)
	}
}

// warn adds a warning, unless the outcome has it.
func (r *rollback) warn(warning string) {
	if !slices.Contains(r.warnings, warning) {
		r.warnings = append(r.warnings, warning)
	}
}

// addEntry adds an entry that is in effect to the step of its entity, and returns that step.
func (r *rollback) addEntry(t target, e *chain.Entry) *step {
	s := r.byID[t]
	switch {
	case s != nil:
	case r.isFollower(e):
		s = &step{target: t, isFollower: true}
		r.byID[t], r.followers = s, append(r.followers, s)
	default:
		s = &step{target: t}
		r.byID[t], r.steps = s, append(r.steps, s)
	}

	r.undoesMerge = r.undoesMerge || partOf(e) != ""
	s.entries, s.base = append(s.entries, e), r.in.base(e)

	return s
}

func (r *rollback) lookback(t target) *lookback {
	l, ok := r.looks[t]
	if !ok {
		l = &lookback{target: t}
		r.looks[t] = l
	}
	return l
}
