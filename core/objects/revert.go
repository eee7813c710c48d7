package objects

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Revert is the undo by field of some changes of one object, which is not a file.
type Revert struct {
	// KeepsOwner is set if the undo ignores transfers.
	KeepsOwner bool
	// LeavesHidden is set if the reverted changes may remain at hidden paths.
	LeavesHidden bool
	// WasSettled is Settled of the previous undo of the object.
	WasSettled Settled
	// header is the object before the undo.
	header *Header
	// masks hide paths from the caller as a reader or as a writer.
	masks   []*redaction.Mask
	renamed rename.Fields

	// The rest is set by PlanReverts. target is the standing after the undo, and versions are the reverted ones.
	target   standing
	versions []uint64
	settled  Settled
	// isUncreated reports that the creation is undone, so that the data do not matter.
	isUncreated bool
	// revertsUndo reports that one of the versions is an undo.
	revertsUndo bool
	// isEmptied reports that SettleDraft has found no write that stays.
	isEmptied bool
	// data and record are the new content and its encoded edit.Record, and live is the content that they replace.
	data, record, live op.Text
}

// NewRevert returns the revert of an object for a caller that may compare its visible content.
func NewRevert(v *op.View, h *Header) *Revert {
	return &Revert{header: h, masks: masksOf(v, h), renamed: state.Wired[Wiring](v).RenamedFields(v, h.Type)}
}

// masksOf returns the distinct masks of the caller as a reader and as a writer. Only the action restore reaches a
// deleted object of another owner.
func masksOf(v *op.View, h *Header) (masks []*redaction.Mask) {
	write := "update"
	if h.Lifecycle != Active {
		write = "restore"
	}

	for _, mask := range [...]*redaction.Mask{v.Mask(h.ID), v.MaskFor(write, h.ID)} {
		if mask != nil && !slices.ContainsFunc(masks, mask.Equal) {
			masks = append(masks, mask)
		}
	}

	return masks
}

// IsMasked reports whether paths of the object are hidden from the caller.
func (r *Revert) IsMasked() bool { return len(r.masks) > 0 }

// Settled returns the settled part of the object after the undo.
func (r *Revert) Settled() Settled { return r.settled }

// IsDeleted reports whether the object is deleted before the undo.
func (r *Revert) IsDeleted() bool { return r.header.Lifecycle != Active }

// HidesOnly reports whether a mask, which may be nil, hides all paths that the revert leaves out.
func (r *Revert) HidesOnly(mask *redaction.Mask) bool {
	return !slices.ContainsFunc(r.masks, func(own *redaction.Mask) bool { return !mask.HidesAllOf(own) })
}

// ComparesWhole reports whether the plan finds the later changes of an object that it ends. It cannot if paths are
// hidden, nor for a draft, which also has the changes of its original.
func (r *Revert) ComparesWhole() bool { return !r.IsMasked() && !r.header.IsDraft() }

// standing is the part of an object besides its data that a rollback restores. A missing object counts as deleted.
type standing struct {
	deleted, marked bool
	owner, home     urn.ID
}

func standingOf(h *Header) standing {
	return standing{deleted: h.Lifecycle != Active, marked: h.Deletes, owner: h.OwnerID, home: h.HomeID}
}

// standingParts is the number of members of a standing.
const standingParts = 4

// differences reports for each member whether another standing differs. Stored rows depend on the order.
func (s standing) differences(other standing) [standingParts]bool {
	return [...]bool{s.deleted != other.deleted, s.marked != other.marked, s.owner != other.owner, s.home != other.home}
}

// RevertedChange is the effect of one command on one object.
type RevertedChange struct {
	object        *Revert
	revision      uint64
	before, after standing
	creates       bool
	// version is the newest version after the change. versions are the ones to revert, newest first.
	version  uint64
	versions []*Version
}

// revertWork is the price of reverting a version, without its content.
const revertWork = 6 * state.RecordWork

// Change returns the change at a revision between two headers of the object. before is nil for its creation. With
// keepsHolder, the revert keeps the owner and the home.
func (r *Revert) Change(v state.View, revision uint64, before, after *Header, keepsHolder bool) RevertedChange {
	c := RevertedChange{object: r, revision: revision, after: standingOf(after), version: after.Version}
	c.creates = before == nil
	ReadWork.Charge(v, 2*current(v, r.header).Size)
	if c.creates {
		c.before = c.after
		c.before.deleted = true
		if r.isOpenDraft() && r.header.Version > after.Version { // SettleDraft may keep the draft
			c.before.marked = false
			c.addVersions(v, 0)
		}

		return c
	}

	c.before = standingOf(before)
	if keepsHolder {
		c.before.owner = c.after.owner
		c.before.home = c.after.home
	}

	c.addVersions(v, before.Version)

	return c
}

// addVersions adds the versions of the change, which follow a number.
func (c *RevertedChange) addVersions(v state.View, since uint64) {
	r := c.object
	for number := c.version; number > since; number-- {
		state.Charge(v, revertWork)
		x := versionOf(v, r.header, number)
		previous := versionOf(v, r.header, number-1)
		if x.Origin == OriginRebase || x.onlyRestores(previous) {
			continue
		}

		c.versions = append(c.versions, x)
		size := max(x.Size, previous.Size, current(v, r.header).Size)
		state.Charge(v, len(x.Edit)*stepsWork)
		patchWork.Charge(v, size*uint64(2+len(r.masks)+len(r.renamed)))
		if len(x.Edit) > 0 || r.renamed != nil {
			compareWork.Charge(v, size)
		}
	}
}

// onlyRestores reports whether a version has restored the object with the data of the previous one. A rollback can
// restore it with older data.
func (x *Version) onlyRestores(previous *Version) bool {
	if x.Origin != OriginRestore || x.Copies != 0 {
		return x.Origin == OriginRestore && x.Copies == previous.Number
	}

	return bytes.Equal(x.comparable(), previous.comparable())
}

// Update is Change for a command that has written some versions of an active object, and nothing else.
func (r *Revert) Update(v state.View, revision, before, after uint64) RevertedChange {
	was := *r.header
	is := *r.header
	was.Lifecycle = Active
	is.Lifecycle = Active
	was.Version = before
	is.Version = after

	return r.Change(v, revision, &was, &is, true)
}

// versionOf returns an existing version. The number 0 of a draft stands for the version that it started from.
func versionOf(v state.View, h *Header, number uint64) *Version {
	if number == 0 && h.IsDraft() {
		return baseOf(v, h)
	}

	return neededVersion(v, h.ID, number)
}

// Ends reports whether the revert deletes the object, or returns it to its environment.
func (c *RevertedChange) Ends() bool {
	return !c.after.deleted && (c.before.deleted || (c.before.home != "" && c.after.home == ""))
}

// revertStanding returns a later standing without the change, and false if they conflict.
func (c *RevertedChange) revertStanding(live standing) (standing, bool) {
	deleted, fitsLifecycle := revertValue(c.before.deleted, c.after.deleted, live.deleted)
	marked, fitsMark := revertValue(c.before.marked, c.after.marked, live.marked)
	owner, fitsOwner := revertValue(c.before.owner, c.after.owner, live.owner)
	home, fitsHome := revertValue(c.before.home, c.after.home, live.home)

	// An object that another change has deleted keeps its data and its owner.
	isDeletedSince := live.deleted && !c.after.deleted && !c.before.deleted
	// An object that was given away or promoted since is the work of others, although its data are the same.
	isMoved := live.home != c.after.home || live.owner != c.after.owner
	isMovedSince := c.creates && !live.deleted && isMoved && !c.object.KeepsOwner

	return standing{deleted, marked, owner, home},
		fitsLifecycle && fitsMark && fitsOwner && fitsHome && !isDeletedSince && !isMovedSince
}

func revertValue[T comparable](before, after, live T) (T, bool) {
	if before == after {
		return live, true
	}

	return before, live == after || live == before
}
