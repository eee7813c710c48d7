package temporal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// A cascade deletes the referrers of a deleted object, its root. The rollback of that deletion restores them with the right to the
// root. It finds them when it is applied, as the children of the root's audit entry, since the cascade runs until the root is restored.

const (
	// maxReferrerKeys is the number of written keys after which a call restores no further referrer. It leaves room for the audit entries.
	maxReferrerKeys = 2400
	// maxReferenceKeys limits the keys that one call writes for the references of the selected objects.
	maxReferenceKeys = 1000
)

// factRestoredBy names the caller in the audit entries of restored referrers, whose actor is the cluster.
const factRestoredBy = "rolled_back_by"

// cascades is the state with which a rollback restores referrers.
type cascades struct {
	// roots are the selected deletions that have a cascade. continues is set if the call restores only their referrers.
	roots     []*chain.Entry
	continues bool
	// left is read from the cursor, and then replaced for the next one.
	left referrersLeft
	// firstRecord is the number of audit records that earlier items of the batch have added.
	firstRecord int
}

// referrersLeft is the part of a cursor that follows the position of the next selection. The referrers of the roots from the sequence
// oldest to the sequence root are left; for the latter, those after the entry after.
type referrersLeft struct{ oldest, root, after uint64 }

func (l referrersLeft) String() string { return fmt.Sprintf("_%d-%d-%d", l.oldest, l.root, l.after) }

// cutReferrers splits a cursor. left is zero unless the call continues with referrers.
func cutReferrers(cursor string) (next string, left referrersLeft, _ *fault.Fault) {
	next, _, found := strings.Cut(cursor, "_")
	if !found {
		return cursor, left, nil
	}
	_, err := fmt.Sscanf(cursor[len(next):], "_%d-%d-%d", &left.oldest, &left.root, &left.after)
	if err != nil || next+left.String() != cursor || left.oldest == 0 || left.root < left.oldest || max(left.root, left.after) >= newestEntry {
		return "", referrersLeft{}, foreignCursor()
	}
	return next, left, nil
}

// findRoots returns the selected deletions whose referrers are left, newest first.
func (s *selector) findRoots(left referrersLeft) []uint64 {
	roots := []uint64{}
	s.walk(left.root+1, func(e *chain.Entry) bool {
		if e.Sequence >= left.oldest && s.mayHaveReferrers(e) && s.in.selected(s.view, e) && s.inScope(e) && s.sees(e) {
			roots = append(roots, e.Sequence)
		}
		return e.Sequence > left.oldest && len(roots) < maxEntries
	})
	return roots
}

// followsRoot reports whether the selection leaves an entry of a cascade to the rollback of its root. The owner of a referrer that
// cannot see the root rolls the entry back like any other.
func (s *selector) followsRoot(e *chain.Entry) bool {
	if !references.IsCascaded(e) {
		return false
	}
	if e.Action != "delete" {
		return true
	}
	follows, known := s.seenRoots[e.ParentTraceID]
	if !known {
		if sequence, found := audit.SequenceOf(s.view.Now, e.ParentTraceID); found {
			root, _ := audit.EntryAt(s.view.Now, sequence)
			follows = s.sees(root) && (!s.in.selectsScope() || s.inScope(root))
		}
		s.seenRoots[e.ParentTraceID] = follows
	}
	return follows
}

// referenceKeys estimates the keys that a rollback of some changes writes for references.
func (s *selector) referenceKeys(c *changes) int {
	if c.entity == nil || c.entity.Name != op.EntityObject {
		return 0
	}
	return references.Keys(s.view.Now, c.id)
}

// isCascaded reports whether some changes are about a referrer that the cluster has deleted.
func (s *selector) isCascaded(c *changes) bool {
	return s.referenceKeys(c) > 0 && objects.DeletedBy(s.view.Now, c.id, op.System)
}

// planRoots plans a call that continues with referrers.
func (r *rollback) planRoots() {
	for _, sequence := range r.in.Selected.Sequences {
		state.Charge(r.tx, entryWork)
		if e, ok := audit.EntryAt(r.tx, sequence); ok {
			r.roots = append(r.roots, e)
		}
	}
}

var alreadyRestored = fault.Reason("object-restored", "the object is restored already")

// rootIsBack reports whether a step would undo only the deletion of a root that object.restore has returned already.
func (r *rollback) rootIsBack(s *step) bool {
	return len(s.entries) == 1 && !s.before.Ended && slices.Contains(r.roots, s.entries[0]) && r.in.Mode != Overwrite
}

// restoreReferrers restores as many referrers of the roots as fit into the call, and notes which are left.
func (r *rollback) restoreReferrers() error {
	from := r.left
	r.left = referrersLeft{}
	if len(r.roots) == 0 {
		return nil
	}

	if f := quota.EnforceFrom(r.tx, r.firstRecord); f != nil { // so that the later checks concern only one referrer
		return f
	}

	slices.SortFunc(r.roots, func(a, b *chain.Entry) int { return cmp.Compare(b.Sequence, a.Sequence) })
	last := r.roots[len(r.roots)-1].Sequence
	oldest := cmp.Or(from.oldest, last)
	page := referrerPage{rollback: r}
	for _, s := range r.done {
		page.content += loadedSize(&s.after)
	}

	for _, root := range r.roots {
		if !r.mayRestoreReferrers(root) {
			continue
		}
		at := referrersLeft{oldest: oldest, root: root.Sequence}
		if root.Sequence == from.root {
			at.after = from.after
		}
		if done, err := page.restoreAfter(root, &at.after); err != nil || !done {
			r.left = at
			return err
		}
	}

	if last > oldest {
		r.left = referrersLeft{oldest: oldest, root: last - 1}
	}

	return nil
}

// mayRestoreReferrers reports whether a root is active again, and the caller may roll back its deletion.
func (r *rollback) mayRestoreReferrers(root *chain.Entry) bool {
	t := target{objects.Past, root.TargetID}
	k, _ := t.outline(r.tx)
	if k.Ended && (!r.in.DryRun || !r.continues) { // an earlier call of a dry run has not restored it
		return false
	}

	if slices.Contains(r.denied, root.ID) {
		return false
	}

	if r.in.Mode == Fields && op.Require(objects.Restore.Operation, r.view, objects.RestoreInput{ID: t.id}) == nil {
		return true
	}

	return r.checkRights(t, root) == nil
}

// referrerPage is the part of a call that restores referrers.
type referrerPage struct {
	*rollback
	// examined counts the audit entries, and content the restored bytes of the whole call.
	examined int
	content  uint64
}

func (p *referrerPage) hasRoom() bool {
	if p.examined == 0 && len(p.done) == 0 {
		return true
	}
	if p.undoesMerge {
		return p.examined < maxLooked && p.hasRoomInMerge()
	}
	keys := p.tx.KeysWritten() + len(p.tx.Records())
	return p.examined < maxLooked && keys < maxReferrerKeys && p.content < maxContent && p.tx.Work() < state.Budget/2
}

// restoreAfter restores the referrers of a root after the entry *after, which it advances. It reports whether it has reached the last one.
func (p *referrerPage) restoreAfter(root *chain.Entry, after *uint64) (done bool, _ error) {
	for next := range p.cascadedEntries(root, *after) {
		if !p.hasRoom() {
			return false, nil
		}
		state.Charge(p.tx, entryWork)
		*after = next
		p.examined++
		if e, ok := audit.EntryAt(p.tx, next); ok && references.IsCascaded(e) && e.Action == "delete" {
			if err := p.restore(e); err != nil {
				return false, err
			}
		}
	}

	return true, nil
}

// restore undoes the deletion of a referrer, unless it has changed since. It stays deleted if a guard refuses it, so that its owner
// cannot prevent the rollback. The outcome names only referrers that the caller can see.
func (p *referrerPage) restore(e *chain.Entry) error {
	h, ok := objects.Find(p.tx, e.TargetID)
	if !ok || h.Lifecycle == objects.Active || h.ErasedAt != 0 || h.Version != numberFact(e, "after_version") {
		return nil
	}

	state.Charge(p.tx, stepWork)
	s := &step{target: target{objects.Past, h.ID}, entries: []*chain.Entry{e}, base: e.Revision - 1, isReferrer: true}
	s.before, _ = s.entity.Load(p.tx, s.id)
	objects.HashWork.Charge(p.tx, 2*loadedSize(&s.before))

	var row *reversal
	var warning string
	err := p.tx.Attempt(func() (err error) {
		row, err = p.undo(s, h)
		warning = p.publicWarning(h.ID, err)
		return err
	})
	f, refused := fault.Of(err)
	if err != nil && (!refused || isLimitOfOrg(f, h)) {
		return err
	}
	if !refused {
		p.content += loadedSize(&s.after)
	}

	switch {
	case !s.mayRead(p.view).Allowed:
		if warning != "" {
			p.warnings = append(p.warnings, warning)
		}
	case refused:
		p.skip(referrerStays, e)
	default:
		p.rolledBack = append(p.rolledBack, e.ID)
		p.report(row)
	}
	return nil
}

// undo restores a referrer, and records that. After an error the caller must undo the transaction.
func (p *referrerPage) undo(s *step, h *objects.Header) (*reversal, error) {
	if err := p.view.CheckEffectOf(h.OwnerID, "restore", op.None, op.Object(h.ID)); err != nil {
		return nil, err
	}
	if err := h.UndoCascade(p.tx); err != nil {
		return nil, err
	}

	if f := p.tx.CheckRevert(s.entity, s.id, &s.before); f != nil {
		return nil, f
	}

	s.after, _ = s.entity.Load(p.tx, s.id)
	first := len(p.tx.Records())
	row := p.recordStep(s)
	return row, quota.EnforceFrom(p.tx, first).ErrorOrNil()
}

var (
	publicReturn = fault.Reason("public-referrers-return", "the rollback also restores public referrers, which the result does not list since you cannot read their history")
	publicStay   = fault.Reason("public-referrers-stay",
		"some public referrers stay deleted, because a hook, a quota or a unique constraint refuses them; solve that, and repeat the rollback")
)

// publicWarning returns the warning for a referrer after undo, which has returned refusal. It is empty if the outcome has it already, or
// if the caller could not read the restored object, even as the public.
func (p *referrerPage) publicWarning(id urn.ID, refusal error) string {
	warning := publicReturn
	if refusal != nil {
		warning = publicStay
	}
	if slices.Contains(p.warnings, warning) || !p.tx.View().WithPublicIn(op.AnyScope).Decide("read", op.Read, op.Object(id)).Allowed {
		return ""
	}
	return warning
}

var referrerStays = fault.Reason("referrer-stays", "a rule, a hook, a quota or a unique constraint refuses the object; object.restore shows the reason")

// isLimitOfOrg reports whether a fault comes from the quota of a referrer's organization, which concerns all further referrers too. That is
// not so for a quota rule, or for an organization into which the owner has shared a personal referrer.
func isLimitOfOrg(f *fault.Fault, referrer *objects.Header) bool {
	byRule := slices.ContainsFunc(f.Members, func(m fault.Member) bool { return m.Name == "policy" })
	return f.Code == fault.QuotaExceeded && referrer.OrgID != "" && !byRule
}

// referrerFacts returns the further facts in the audit entry of a restored referrer.
func referrerFacts(caller urn.ID) []fault.Member {
	return []fault.Member{{Name: references.FactCascade, Value: true}, {Name: factRestoredBy, Value: string(caller)}}
}
