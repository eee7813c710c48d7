package temporal

import (
	"errors"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// One call undoes the merge of a branch. Only its changes of live objects are steps. The other changes follow them as far as they can,
// so the state of the branch never keeps the live data from returning.

// mergePart is the part that an audit entry has in a merge, or in a rollback of one. It is empty for other entries.
type mergePart string

// The parts of a merge.
const (
	// mergedContent changes an original, and mergedObject promotes a new object.
	mergedContent mergePart = "content"
	mergedObject  mergePart = "object"
	// follower ends a draft, deletes a rejected object, shares a new one, or changes the status of the branch.
	follower mergePart = "follower"
)

const (
	operationMerge = "environment.merge"
	// factMergePart has the mergePart in the audit entries of rollbacks.
	factMergePart = "merge_part"
)

// The room in a call that undoes a merge, for followers and referrers. The limits of a command are higher by the largest of them.
const (
	maxMergeKeys  = 13_000
	maxMergeBytes = 25 << 18
	maxMergeWork  = state.Budget * 3 / 2
	// The keys and bytes of an audit entry, which is written after the handler.
	recordKeys  = 4
	recordBytes = 1200
)

var (
	followerWaits = fault.Reason("merge-follower-waits", "the call had no room for this change in the branch; repeat the rollback")
	followerStays = fault.Reason("merge-follower-stays", "the draft stays as it is, because the change of its original was not rolled back")
	// The result lists a draft only if the caller can see it, so only then does it warn.
	draftStaysEnded = fault.Reason("merge-draft-stays", "some changes of the merge are undone, but have not returned to "+
		"the branch, for example because it has a newer draft of their object; propose them again")
)

func partOf(e *chain.Entry) mergePart {
	switch {
	case e.Operation == "rollback.create":
		return mergePart(fact(e, factMergePart))
	case e.Operation != operationMerge:
		return ""
	case e.Action == objects.ActionPromote:
		return mergedObject
	case e.Entity == op.EntityObject && e.ScopeID == "":
		return mergedContent
	}
	return follower
}

// keepMergeWhole leaves a merge to the next call, if the selection ends within it and has other changes. The selection has the first n of
// some changes, and the result has the remaining ones.
func (s *Selection) keepMergeWhole(all []*changes, n int) []*changes {
	if n == len(all) || all[n].merge == 0 {
		return all[n:]
	}
	first := slices.IndexFunc(all, func(c *changes) bool { return c.merge == all[n].merge })
	if first == 0 {
		return all[n:]
	}
	for _, c := range all[first:n] {
		s.Sequences = s.Sequences[:len(s.Sequences)-len(c.sequences)]
	}
	return all[first:]
}

// mergesOfStep returns the revisions of the merges that the call undoes, if it is one of several for a request and undoes nothing else.
func (in *CreateInput) mergesOfStep(v state.View) (revisions []uint64) {
	if in.RequestID == "" || in.Selected == nil || !in.isStep() {
		return nil
	}
	for _, sequence := range in.Selected.Sequences {
		e, ok := audit.EntryAt(v, sequence)
		switch {
		case !ok || partOf(e) == "":
			return nil
		case partOf(e) != follower && !slices.Contains(revisions, e.Revision):
			revisions = append(revisions, e.Revision)
		}
	}
	return revisions
}

// merges is the state with which a call undoes merges.
type merges struct {
	undoesMerge bool
	// followers run after the steps.
	followers []*step
	// endedShares is the number of audit entries that precede the ones of the steps.
	endedShares uint64
	// counted is the number of writes whose size is in written.
	counted, written int
}

// isFollower reports whether an entry is a follower that the caller has not named alone.
func (r *rollback) isFollower(e *chain.Entry) bool {
	return partOf(e) == follower && r.in.restores == 0 && r.takesCommands()
}

// takesCommands reports whether the call selects all entries of a command, and not a single one.
func (r *rollback) takesCommands() bool {
	return r.in.selects() || r.in.Cascade || (r.in.Mode == Fields && !r.in.Split)
}

// undoes reports whether one of the entries of a step has a part.
func (s *step) undoes(part mergePart) bool {
	return slices.ContainsFunc(s.entries, func(e *chain.Entry) bool { return partOf(e) == part })
}

// keepsOwner reports whether a step restores only content. The new objects of a merge leave the live data even with content_only.
func (r *rollback) keepsOwner(s *step) bool {
	return r.contentOnly && s.holdsContent() && !s.undoes(mergedObject)
}

// mustDelete reports whether a step deletes a new object of a merge, because the caller cannot return it to its branch. was is its state
// before the step's entries.
func (r *rollback) mustDelete(s *step, was *op.EntityState) bool {
	if !s.undoes(mergedObject) || !r.undoesPromotion(s, was) {
		return false
	}
	home, _ := tenancy.Find(r.tx, was.ScopeID)
	if home.Archived || (!r.tx.Decide("rollback", op.Own, s.opTarget()).Allowed && !s.isHandedOver(r.view)) {
		return true
	}

	return !r.tx.Decide("rollback", op.Admin, op.Scope(home.ID)).Allowed
}

// isHandedOver reports whether the caller has merged a new object for its author, and can take that back: the object
// has neither changed nor been shared further.
func (t target) isHandedOver(v *op.View) bool {
	if t.entity != objects.Past {
		return false
	}

	merged := objects.ReversibleHandover(v, t.id)

	return merged != nil && !state.Any(tenancy.Shares(v.Now, t.id).Each, func(p *tenancy.Projection) bool {
		state.Charge(v.Now, state.RecordWork)
		return p.Live() && p.ScopeID != merged.ScopeID
	})
}

// decideInMerge decides about an entry of a merge for a caller without the usual right. The owners of an organization have it even without
// content_only, since a merge changes only content. The administrators of a completed branch can merge a new object again. e may be nil.
func (r *rollback) decideInMerge(t target, e *chain.Entry) op.Decision {
	if e == nil || partOf(e) == "" {
		return op.Decision{}
	}

	if partOf(e) == mergedObject && t.isHandedOver(r.view) {
		err := r.tx.CheckRules("rollback", t.opTarget())
		return op.Decision{Allowed: err == nil && r.view.InOrg(t.opTarget()), Visible: true}
	}

	k, _ := t.outline(r.tx)
	if partOf(e) != mergedObject || k.ScopeID == "" {
		return t.asOrgOwner(r.view)
	}
	if !r.tx.Decide("read", op.Read, t.opTarget()).Allowed {
		return op.Decision{}
	}
	return t.decide(r.view, "rollback", []op.Right{{Target: op.Scope(k.ScopeID), Level: op.Admin}})
}

// mergeFacts returns the facts by which the rollback of a step is undone like a merge.
func (s *step) mergeFacts() []fault.Member {
	switch {
	case s.isFollower:
		return []fault.Member{{Name: factMergePart, Value: string(follower)}}
	case s.undoes(mergedObject):
		return []fault.Member{{Name: factMergePart, Value: string(mergedObject)}}
	case !s.undoes(mergedContent):
		return nil
	}
	facts := []fault.Member{{Name: factMergePart, Value: string(mergedContent)}}
	if e := s.draftEntry(); e != nil {
		facts = append(facts, fault.Member{Name: objects.FactDraft, Value: fact(e, objects.FactDraft)})
	}
	return facts
}

// draftEntry returns the newest entry of a step that names a merged draft, or nil.
func (s *step) draftEntry() *chain.Entry {
	for _, e := range s.entries {
		if partOf(e) == mergedContent && fact(e, objects.FactDraft) != "" {
			return e
		}
	}
	return nil
}

// markEndedShares makes followers of the shares that have ended with the steps, so that they return with their objects.
func (r *rollback) markEndedShares() {
	if !r.undoesMerge {
		return
	}
	records := r.tx.Records()[r.firstRecord:]
	for i := range records {
		if records[i].Entity == tenancy.EntityProjection {
			r.endedShares++
			records[i].Metadata = append(records[i].Metadata, fault.Member{Name: factMergePart, Value: string(follower)})
		}
	}
}

// hasRoomInMerge reports whether a call that undoes a merge can take another follower or referrer.
func (r *rollback) hasRoomInMerge() bool {
	r.written += r.tx.BytesWrittenAfter(r.counted)
	r.counted = r.tx.KeysWritten()
	records := len(r.tx.Records())
	return r.counted+records*recordKeys < maxMergeKeys && r.written+records*recordBytes < maxMergeBytes && r.tx.Work() < maxMergeWork
}

// addDrafts lets the drafts follow the steps of their originals, even if the caller cannot see them. That reveals nothing, since the
// entry of an original names its draft.
func (r *rollback) addDrafts() {
	for _, original := range r.steps {
		e := original.draftEntry()
		if e == nil {
			continue
		}
		t := target{objects.Past, urn.ID(fact(e, objects.FactDraft))}
		s := r.byID[t]
		if s == nil {
			s = &step{target: t, base: e.Revision - 1, isFollower: true}
			r.followers = append(r.followers, s)
		}
		if len(s.entries) <= 1 { // otherwise the caller undoes more than its end
			s.original = original
		}
	}
}

// applyFollowers applies and records the followers, and skips the ones that fail.
func (r *rollback) applyFollowers() error {
	r.addDrafts()
	for _, s := range r.followers {
		switch {
		case s.original != nil && !slices.Contains(r.done, s.original):
			r.skip(followerStays, s.entries...)
		case !r.hasRoomInMerge():
			r.skip(followerWaits, s.entries...)
		default:
			if err := r.applyFollower(s); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *rollback) applyFollower(s *step) error {
	before, done := r.lists, r.done
	err := r.tx.Attempt(func() error { return r.follow(s) })
	r.done = done // the ranges of a dry run do not list followers
	if err == nil || r.tx.Outdated {
		return err
	}
	r.lists = before
	if moot, ok := errors.AsType[op.NothingToRevert](err); ok {
		r.skip(string(moot), s.entries...)
		return nil
	}
	f, refused := fault.Of(err)
	if !refused {
		return err
	}

	r.skip(f.Detail, s.entries...)
	if s.original != nil && feature.FieldUndo.Enabled(r.tx) && len(s.entries) > 0 {
		r.warn(draftStaysEnded)
	}

	return nil
}

// follow restores the entity of a follower, and records that. After an error the caller must undo the transaction.
func (r *rollback) follow(s *step) error {
	if now, _ := s.outline(r.tx); s.entity.Name == tenancy.EntityProjection && now.Ended && s.entries[0].Operation == operationMerge {
		if !slices.Contains(r.done, r.byID[target{objects.Past, now.ObjectID}]) {
			return op.NothingToRevert(alreadyEnded)
		}
		r.rolledBack = append(r.rolledBack, s.entries[0].ID) // with its object
		return nil
	}

	first, steps, granted := len(r.tx.Records()), len(r.done), s.grantIn(r.tx)
	if err := r.applyAsOwner(s); err != nil || len(r.done) == steps {
		return err
	}

	row := r.recordStep(s)
	if len(s.entries) > 0 {
		r.traces = append(r.traces, row.TraceID)
	}
	if r.in.DryRun && len(s.entries) > 0 {
		r.rights = append(r.rights, s.rightChanges(granted, s.grantIn(r.tx))...)
	}

	return quota.EnforceFrom(r.tx, first).ErrorOrNil()
}

// applyAsOwner is apply for a follower. If the call repeats a merge with keep_authors, the author restores the share,
// as only the owner of an object can.
func (r *rollback) applyAsOwner(s *step) error {
	share, _ := s.outline(r.tx)
	object := r.byID[target{objects.Past, share.ObjectID}]
	if s.entity.Name != tenancy.EntityProjection || !share.Ended || !slices.Contains(r.done, object) {
		return r.apply(s)
	}

	h, _ := objects.Find(r.tx, share.ObjectID)
	isPublic := isPublicScope(r.tx, share.ScopeID)
	if isPublic || !object.undoes(mergedObject) || !objects.HasHandedOver(r.tx, h, share.ScopeID) {
		return r.apply(s)
	}

	// The caller needs the right to share into the scope, and not the right to roll back the author's shares.
	if err := op.Require(tenancy.Project.Operation, r.view, tenancy.ProjectInput{ID: share.ScopeID}); err != nil {
		return r.asRollbackDenied(err)
	}

	if err := r.tx.CheckRules("rollback", op.Scope(share.ScopeID)); err != nil {
		return r.asRollbackDenied(err)
	}

	for _, e := range s.entries {
		delete(r.blocked, e)
	}

	return r.asRollbackDenied(h.AsAuthor(r.tx, func() error { return r.apply(s) }))
}

// followOriginal is op.Entity.Revert for a draft whose original was rolled back. The draft must not have changed since.
func (s *step) followOriginal(tx *op.Tx, id urn.ID, past state.View) error {
	alike, f := s.unchangedSince(tx, s.original.draftEntry().Revision, newestEntry, tx, true)
	switch {
	case f != nil:
		return f
	case !alike:
		return s.conflict(draftChanged)
	}
	return objects.FollowMerge(tx, id, past)
}

var draftChanged = fault.Reason("merge-draft-changed", "the draft was changed later, so it stays as it is")
