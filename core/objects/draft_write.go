package objects

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// OutsideBranch is the reason why a call in a branch cannot change something else.
var OutsideBranch = fault.Reason("branch-outside", "a call in a branch can change only the objects and drafts of that branch; make this call outside of it")

var (
	filesOfOutside = fault.Reason("branch-files",
		"the files of an outside object cannot be changed in a branch, and a draft has no files; change them outside of the branch")
	importInBranch = fault.Reason("branch-import",
		"the object is a read-only copy from a partner, and a partner's copies have no drafts; ask the partner to change the original")
	otherHome       = fault.Reason("branch-other-environment", "the object is in another environment, so it cannot have a draft; change it there, or promote it first")
	originalDeleted = fault.Reason("branch-original-deleted", "the object is deleted outside of the branch; restore it there first")
	hasOtherDraft   = fault.Reason("branch-other-draft", "the branch has a newer draft of the same object; reject that draft first")
	tooManyDrafts   = fault.Reason("branch-full", "the branch has 1,000 drafts, which is the maximum; merge or reject some, or use another branch")
	isDraft         = fault.Reason("object-is-draft", "the object is a draft, so it cannot be promoted, shared or transferred; merge it with environment.merge")
)

// IsDraftError returns the fault for promoting, sharing or transferring a draft.
func IsDraftError() *fault.Fault { return fault.New(fault.PreconditionFailed, "%s", isDraft) }

// FilesOutsideError returns the fault for a change in a branch of the files of an outside object.
func FilesOutsideError() *fault.Fault {
	return fault.New(fault.PreconditionFailed, "%s", filesOfOutside)
}

// CheckDraftable returns a fault unless an object outside of a branch can have a draft in it.
func (h *Header) CheckDraftable() *fault.Fault {
	switch {
	case h.IsFile():
		return FilesOutsideError()
	case h.IsImport():
		return fault.New(fault.ImportedObject, "%s", importInBranch)
	case h.HomeID != "":
		return fault.New(fault.PreconditionFailed, "%s", otherHome)
	}
	return nil
}

// findChanged is FindInBranch for a command that changes the object.
func findChanged(tx *op.Tx, id urn.ID) (*Header, bool) {
	if tx.Branch() == "" { // saves the view
		return Find(tx, id)
	}
	return FindInBranch(tx.View(), id)
}

// RequireUpdate returns an error unless the caller has the level for object.update. In a branch, the update of an outside object goes
// to its draft, whose further conditions commit checks.
func RequireUpdate(tx *op.Tx, id urn.ID) error {
	if branch := tx.Branch(); branch != "" {
		if h, ok := Find(tx, id); !ok || h.HomeID != HomeOf(branch) {
			return tx.RequireLevel("read", op.Read, op.Object(id))
		}
	}
	return tx.RequireLevel("update", op.Write, op.Object(id))
}

// keepInBranch keeps a call in a branch from live data: it turns the change of an outside object into one of its draft, or refuses it.
// For all calls, it checks the conditions of drafts that do not depend on the caller.
func (c *Mutation) keepInBranch(tx *op.Tx) error {
	home := HomeOf(tx.Branch())
	outside := home != "" && (c.After.HomeID != home || c.Before != nil && c.Before.HomeID != home)
	if outside && c.Path != change.Cleanup { // the cluster makes those changes
		if f := c.redirect(tx, home); f != nil {
			return f
		}
	}
	h := c.After
	switch {
	case !h.HomeID.IsBranch():
	case h.IsDraft() && c.Path != change.Cleanup && h.purgedAt(tx) != 0:
		return CheckErased(tx, h.OriginalID)
	case h.IsFile() && c.Before == nil:
		if parent, _ := Find(tx, h.ParentID); parent.IsDraft() {
			return FilesOutsideError()
		}
	case h.IsDraft() && c.opensDraft():
		return h.checkRoom(tx).ErrorOrNil()
	}
	return nil
}

// redirect makes the draft of an outside object the subject of the change, and starts that draft if the branch has none.
func (c *Mutation) redirect(tx *op.Tx, home urn.ID) *fault.Fault {
	if f := c.After.CheckDraftable(); f != nil && c.Path == change.Request {
		return f
	}
	if c.Path != change.Request || c.Effect&(change.Update|change.Delete|change.Restore) == 0 {
		return fault.New(fault.PermissionDenied, "%s", OutsideBranch)
	}
	original, _ := Find(tx, c.After.ID)
	if original.Lifecycle != Active {
		return fault.New(fault.IsolationViolation, "%s", originalDeleted)
	}
	if d, ok := FindDraft(tx, home, original.ID); ok {
		c.Before, c.After = new(*d), d
	} else {
		c.Before, c.After = original, newHeader(tx, tx.NewID(urn.PrefixObject), original.Type, original.OrgID, home)
		c.After.OriginalID, c.After.BaseVersion = original.ID, original.Version
	}
	c.named = original
	if c.Effect != change.Update {
		c.mark(tx)
	}
	return nil
}

// mark makes a deletion or a restore set or clear the mark of an open draft. That writes a version with the same data, so that equal
// versions of a draft propose the same.
func (c *Mutation) mark(tx *op.Tx) {
	c.marks, c.from = true, current(tx, c.Before)
	c.After.Deletes = c.Effect == change.Delete
}

// startsDraft reports whether the change writes the first version of a draft. Before is then its original.
func (c *Mutation) startsDraft() bool { return c.Before != nil && c.Before.ID != c.After.ID }

// opensDraft reports whether a change of a draft starts it, or makes an ended one active again.
func (c *Mutation) opensDraft() bool { return c.startsDraft() || c.storedEffect() == change.Restore }

// endsDraft reports whether the change ends a draft. That proposes nothing, so it has no checks.
func (c *Mutation) endsDraft() bool { return c.After.IsDraft() && c.storedEffect() == change.Delete }

// storedEffect returns the effect on the stored object. The checks see the effect that a draft proposes.
func (c *Mutation) storedEffect() change.Effect {
	switch {
	case c.startsDraft():
		return change.Create
	case c.marks:
		return change.Update
	}
	return c.Effect
}

// checkRoom returns a fault unless the draft can be open in its branch.
func (h *Header) checkRoom(tx *op.Tx) *fault.Fault {
	if _, taken := FindDraft(tx, h.HomeID, h.OriginalID); taken {
		return fault.New(fault.AlreadyExists, "%s", hasOtherDraft)
	}
	if CountDrafts(tx, h.HomeID) >= MaxDrafts {
		return fault.New(fault.LimitExceeded, "%s", tooManyDrafts).With("limit", int64(MaxDrafts))
	}
	return nil
}

// storeInBranch writes the rows that follow from a change of an object in a branch.
func (c *Mutation) storeInBranch(tx *op.Tx) {
	switch h := c.After; {
	case c.endsDraft():
		setDrafts(tx, h.HomeID, CountDrafts(tx, h.HomeID)-1)
		return
	case h.IsDraft() && c.opensDraft():
		setDrafts(tx, h.HomeID, CountDrafts(tx, h.HomeID)+1)
	}
	if c.Path != change.Cleanup && c.Path != change.Cascade && !c.returnsToBranch(tx) {
		NoteAuthor(tx, c.After)
	}
}

// shown returns the header for the reply to a stored change: a draft is shown under the ID by which the caller has named it.
func (c *Mutation) shown() *Header {
	if c.named == nil {
		return c.After
	}
	return c.named.withDraft(c.After)
}
