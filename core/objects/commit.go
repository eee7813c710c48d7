package objects

import (
	"fmt"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Mutation is one change of an object or a file. The code that builds it has checked the rights of the caller.
type Mutation struct {
	// Effect is the main effect. A rollback can have others too; see Effects.
	Effect change.Effect
	Path   change.Path
	// Before is the stored header; nil for a new object, and the original for a new draft. After has the new owner, organization and home.
	// When commit stores it, it also gets the new version and lifecycle.
	Before, After *Header
	// Content is the data of the newest version after the change. Unless it is Written, only Wiring.AfterStore gets it.
	Content op.Text
	// Patch is the merge patch from which a written Content was made; nil if the caller has sent all of it. For a file, it is a patch of the metadata. For object.modify it names
	// the paths of all parts, with their operands as values.
	Patch *op.Text
	// Draft reports that the object is not stored, so a check only has to ask its questions. See op.WithDraft.
	Draft bool
	// Warning and Verdict are the results of the checks. The caller gets the former, and the audit entry the latter.
	Warning string
	Verdict Verdict

	// also has the other effects of a rollback.
	also change.Effect
	// from is the earlier version whose data become the next one; nil if there is none.
	from *Version
	// reason is stored in the new version and in the tombstone.
	reason op.Text
	// edit is the encoded edit.Record of a written version, and may be empty.
	edit op.Text
	// revert is set if the data are the result of an undo by field, which the object may never have had. precedesWrite
	// reports that such data follow this restore.
	revert        *Revert
	precedesWrite bool
	// scope is the scope that a promotion shares the object into; it is only recorded.
	scope urn.ID
	// version is the new version and sealedReason the encrypted reason of a deletion, after seal.
	version      *Version
	sealedReason []byte
	// named is the original that the caller has named in a branch, if the change goes to its draft. marks reports that a deletion or a
	// restore only sets or clears the mark of a draft.
	named *Header
	marks bool
	// request is set for a call that writes the data of a draft, and takesOver for the version before it.
	request   *draftRequest
	takesOver bool
	// merged is stored in the new version, and endsMerged in the tombstone of a draft.
	merged     *MergedFrom
	endsMerged bool
	// content has the values that the checks derive from Content.
	content derivedContent
}

// changeOf returns a change of a stored object. The caller then changes h itself, which is the header after the change.
func changeOf(h *Header, path change.Path, effect change.Effect) *Mutation {
	return &Mutation{Effect: effect, Path: path, Before: new(*h), After: h}
}

// Effects returns the set of all effects of the change.
func (c *Mutation) Effects() change.Effect { return c.Effect | c.also }

// Written reports whether the caller has sent the content, or a patch of it. Otherwise the object has had it before.
func (c *Mutation) Written() bool {
	if c.revert != nil {
		return c.Path == change.Undo
	}

	return c.Path == change.Request && (c.Effect == change.Create || c.Effect == change.Update)
}

// IsUncomputed is a Check.Unless for the changes that do not write the result of an undo by field.
func IsUncomputed(_ *op.Tx, c *Mutation) bool { return c.revert == nil }

// rollsBack reports whether the change is a step of rollback.create, or of the restore of an environment.
func (c *Mutation) rollsBack() bool {
	return c.Path == change.Rollback || c.Path == change.Undo || c.Path == change.Cascade && c.Effect == change.Restore
}

// Sent reports whether the caller has sent all of the content. It is always false for a file.
func (c *Mutation) Sent() bool { return c.Written() && c.Patch == nil && !c.After.IsFile() }

// commit applies one change to an object. After an error the caller must undo the transaction.
//
// The order of the steps, and of the writes in each, is part of the feature level. Replicas compare a digest of the writes, and a
// command whose rehearsal was refused has no answers for the later steps.
func commit(tx *op.Tx, c *Mutation) error {
	wiring := state.Wired[Wiring](tx)
	if err := c.keepInBranch(tx); err != nil {
		return err
	}
	if err := c.check(tx, wiring.BeforeSeal); err != nil {
		return err
	}
	if err := c.checkEnteringFiles(tx, wiring.BeforeSeal); err != nil {
		return err
	}

	if err := c.sealProposed(tx); err != nil {
		return err
	}
	if err := c.check(tx, wiring.BeforeStore); err != nil {
		return err
	}

	previous := c.loadPrevious(tx)
	c.store(tx, wiring)
	c.record(tx, previous)

	if err := c.checkStored(tx, wiring.AfterStore); err != nil {
		return err
	}
	if err := c.checkEnteringFiles(tx, wiring.AfterStore); err != nil {
		return err
	}
	c.recordVerdict(tx)
	return nil
}

// recordVerdict names the plugins that have checked the change in its audit entry.
func (c *Mutation) recordVerdict(tx *op.Tx) {
	if c.recorded() {
		c.Verdict.Record(tx)
	} else {
		c.Verdict.RecordLater(tx, c.After.ID)
	}
}

// mustCommit is commit for the paths that cannot be refused: they have no checks, and nothing to seal.
func mustCommit(tx *op.Tx, c *Mutation) {
	if err := commit(tx, c); err != nil {
		panic(fmt.Errorf("objects: a check has refused a change that cannot be refused: %w", err))
	}
}

// seal builds the new version, and encrypts the texts that are hidden.
func (c *Mutation) seal(tx *op.Tx) (err error) {
	switch {
	case c.revert != nil && c.from != nil:
		c.noteUpdate(tx)
		c.version = c.from
	case c.from != nil:
		c.version, err = c.After.copyVersion(tx, c.from, c.reason)
	case c.Written():
		c.noteUpdate(tx)
		c.version, err = c.After.newEditedVersion(tx, c.Content, c.reason, c.edit)
	case c.Effect == change.Delete:
		var s sealed
		s, err = c.After.seal(tx, op.Text{}, c.reason)
		c.sealedReason = s.Reason
	}
	return err
}

// noteUpdate adds a stored object to the result of UpdatedIn.
func (c *Mutation) noteUpdate(tx *op.Tx) {
	if tx.Rehearsal != nil && c.Before != nil && !tx.CreatedID(c.After.ID) {
		r := rehearsedIn(tx.Rehearsal)
		r.updated = append(r.updated, c.After.ID)
	}
}

// recorded reports whether the change has an audit entry of its own. A rollback records all entities that it restores, the receipt of
// a connector covers a whole batch, and an upload is a part of the version before it.
func (c *Mutation) recorded() bool {
	return !c.rollsBack() && c.Path != change.Connector && c.Effect != change.Upload
}

// loadPrevious returns the version that the audit entry needs for the state before the change, and charges it; nil if it needs none.
func (c *Mutation) loadPrevious(tx *op.Tx) *Version {
	switch {
	case c.storedEffect() == change.Create || !c.recorded():
		return nil
	case c.Effect == change.Restore:
		return c.from
	}
	x := current(tx, c.Before)
	state.Charge(tx, changeWork)
	ReadWork.Charge(tx, x.Size)
	return x
}

// store writes the rows of the change. It is the only function that stores a header.
func (c *Mutation) store(tx *op.Tx, wiring *Wiring) {
	h, effect := c.After, c.storedEffect()
	byConnector := c.Path == change.Connector
	author, _ := c.author(tx)

	switch effect {
	case change.Delete:
		h.Lifecycle = Tombstoned
	case change.Restore:
		h.Lifecycle = Active
		if byConnector { // this path writes the tombstone first
			h.reverseTombstone(tx, author)
		}
	default:
	}

	if c.version != nil {
		c.storeVersion(tx)
	}
	if effect == change.Create {
		headers.Insert(tx.Tx, h.withoutInherited())
	} else {
		headers.Put(tx.Tx, h.withoutInherited())
	}
	if parent := c.countInParent(tx); parent != nil {
		headers.Put(tx.Tx, parent)
	}
	if effect == change.Delete {
		c.storeTombstone(tx)
	}
	if h.HomeID.IsBranch() {
		c.storeInBranch(tx)
	}

	if byConnector || effect == change.Create {
		return // an import and a new object have no callbacks
	}
	if c.moves() {
		wiring.Moved(tx, c.Before, h)
	}
	if c.Effects() != change.Update && !c.marks {
		wiring.Changed(tx, c)
	}
	switch effect {
	case change.Delete:
		for _, deleted := range wiring.Deleted {
			deleted(tx, h.ID)
		}
	case change.Restore:
		h.reverseTombstone(tx, author)
		wiring.Restored(tx, h)
	case change.Purge:
		DestroyContentKey(tx, string(h.ID))
	default:
	}
}

// moves reports whether the change gives an object another owner, organization or home.
func (c *Mutation) moves() bool {
	was, is := c.Before, c.After
	return was.OwnerID != is.OwnerID || was.OrgID != is.OrgID || was.HomeID != is.HomeID
}

// author returns the principals that the version or the tombstone names. The cluster applies a partner's changes for the owner of the import.
func (c *Mutation) author(tx *op.Tx) (actor, onBehalfOf urn.ID) {
	if c.Path == change.Connector {
		return c.After.OwnerID, ""
	}
	return tx.Caller.Actor(), tx.Caller.OnBehalfOf()
}

// origin returns the origin of the new version.
func (c *Mutation) origin() string {
	switch {
	case c.Path == change.Connector:
		return OriginImport
	case c.takesOver:
		return OriginRebase
	case c.Effect == change.Restore && c.Path != change.Cascade:
		return OriginRestore
	case c.rollsBack():
		return OriginRollback
	}
	return OriginWrite
}

// storeVersion completes the new version, and makes it the newest one of the object.
func (c *Mutation) storeVersion(tx *op.Tx) {
	h, x := c.After, c.version
	x.CreatedBy, x.OnBehalfOf = c.author(tx)
	x.Origin, x.Merged = c.origin(), c.merged
	if c.rollsBack() && c.from != nil && c.from.ObjectID == h.ID && feature.FieldUndo.Enabled(tx) {
		x.Copies = c.from.Number
	}
	if c.revert != nil && h.HomeID.IsBranch() {
		undone := c.revert.whollyUndone(tx)
		x.Reverts = undone[:min(len(undone), maxWrites)]
	}
	if x.Origin != OriginImport && feature.StoredBytes.Enabled(tx) {
		h.Earlier = h.Unsummed()
		h.Bytes += x.Size + h.sizeOfNotes(x)
	}
	h.Version, h.UpdatedAt = h.Version+1, tx.Time()
	x.ObjectID, x.Number, x.CreatedAt = h.ID, h.Version, h.UpdatedAt
	versions.Insert(tx.Tx, x)
}

// storeTombstone stores the tombstone of a deletion.
func (c *Mutation) storeTombstone(tx *op.Tx) {
	actor, onBehalfOf := c.author(tx)
	t := &Tombstone{
		ID: tx.NewID(urn.PrefixTombstone), ObjectID: c.After.ID, LastVersion: c.After.Version,
		TombstonedAt: tx.Time(), TombstonedBy: actor, Reason: plainReason(c.reason), SealedReason: c.sealedReason, Merged: c.endsMerged,
	}
	if feature.DeleterRestore.Enabled(tx) {
		t.OnBehalfOf = onBehalfOf
	}
	tombstones.Insert(tx.Tx, t)
}
