package temporal

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
)

// previewSteps calls applySteps and lists the rights that change.
func (r *rollback) previewSteps() error {
	before := make(map[*step]grant, len(r.steps))
	for _, s := range r.steps {
		before[s] = s.grantIn(r.tx)
	}
	if err := r.applySteps(); err != nil {
		return err
	}
	r.rights = []RightChange{}
	for _, s := range r.done {
		r.rights = append(r.rights, s.rightChanges(before[s], s.grantIn(r.tx))...)
	}
	return nil
}

// checkPreview returns a fault if the rollback differs from the dry run whose ranges the caller sent:
// it has other targets, restores another state, or discards changes that the dry run did not.
func (r *rollback) checkPreview() error {
	if r.in.Ranges == nil || len(r.in.Ranges)+len(r.ranges) == 0 || r.continues {
		return nil
	}
	changed := fault.New(fault.VersionConflict, "the rollback would have other effects than the dry run, because something has changed since; repeat the dry run")
	// Referrers are not compared, since their cascade may have continued.
	if len(r.in.Ranges) < len(r.done) || len(r.in.Ranges) > len(r.done) && len(r.roots) == 0 {
		return changed
	}
	if len(r.done) == 0 {
		return nil
	}
	// The first range of the dry run ends with the newest entry before it.
	size := uint64(newestEntry)
	for _, p := range r.in.Ranges {
		size = min(size, p.ToSequence)
	}
	e, ok := audit.EntryAt(r.tx, size-r.endedShares)
	if !ok {
		return changed
	}

	if r.in.Mode == Fields {
		return r.checkPreviewedCommands(e, changed)
	}

	if r.cascadesFurther(e.Revision) {
		return changed
	}

	then, before := r.tx.Past(e.Revision), r.tx.Past(r.tx.Revision()-1)
	state.Charge(r.tx, len(r.done)*conflictWork)
	for i, s := range r.done {
		same := func(p Range) bool {
			return p.Entity == r.ranges[i].Entity && p.TargetID == r.ranges[i].TargetID && p.FromSequence == r.ranges[i].FromSequence
		}
		if !slices.ContainsFunc(r.in.Ranges, same) || !s.unchanged(then, before) {
			return changed.With("target_id", string(s.id))
		}
	}
	return nil
}

// checkPreviewedCommands is the rest of checkPreview for the mode fields, in which others may have changed other fields
// since the dry run. last is the newest entry before the dry run.
func (r *rollback) checkPreviewedCommands(last *chain.Entry, changed *fault.Fault) error {
	previewed := make(map[Range]bool, len(r.in.Ranges))
	for _, p := range r.in.Ranges {
		p.ToSequence = 0
		previewed[p] = true
	}

	for i, s := range r.done {
		p := r.ranges[i]
		p.ToSequence = 0
		if !previewed[p] || s.entries[0].Sequence > last.Sequence {
			return changed.With("target_id", string(s.id))
		}
	}

	if r.cascadesFurther(last.Revision) {
		return changed
	}

	return nil
}
