package objects

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
)

// A planned Revert is written in up to four changes, in this order: Restore, Write, Move and Delete. Each passes the
// checks of the call with the same effect. The caller checks the rights, and records the rollback.

// Restores reports whether the revert needs Restore.
func (r *Revert) Restores() bool { return r.IsDeleted() && !r.target.deleted }

// Updates reports whether the revert needs Write. That does not depend on whether the data differ.
func (r *Revert) Updates() bool {
	return !r.isUncreated && (len(r.versions) > 0 || r.target.marked != r.header.Deletes)
}

// Moves reports whether the revert needs Move.
func (r *Revert) Moves() bool {
	return !r.isUncreated && (r.target.owner != r.header.OwnerID || r.target.home != r.header.HomeID)
}

// Withdraws reports whether Move returns the object to its environment.
func (r *Revert) Withdraws() bool { return r.Moves() && r.header.HomeID == "" && r.target.home != "" }

// Deletes reports whether the revert needs Delete.
func (r *Revert) Deletes() bool { return !r.IsDeleted() && r.target.deleted }

// change returns a change of the object in its current state.
func (r *Revert) change(tx *op.Tx, path change.Path, effect change.Effect) *Mutation {
	h, _ := Find(tx, r.header.ID)
	c := changeOf(h, path, effect)
	c.reason = op.PlainText([]byte(byRollback))

	return c
}

// Restore makes the object active with its current data.
func (r *Revert) Restore(tx *op.Tx) error {
	c := r.change(tx, change.Rollback, change.Restore)
	if tx.Decide("restore", op.Admin, op.Object(c.Before.ID)).Allowed {
		if err := c.Before.checkPermitted(tx); err != nil {
			return err
		}
	}

	c.from = current(tx, c.Before)
	c.precedesWrite = r.Updates()

	return commit(tx, c)
}

// PrecedesWrite is a Check.Unless for a restore whose data the same undo replaces.
func PrecedesWrite(_ *op.Tx, c *Mutation) bool { return c.precedesWrite }

// Write stores the new data. With asWriter, they count as a patch of the caller. Otherwise they count as restored, as
// for an owner of the organization or a deleted object, and only the schemas of the contracts apply to them.
func (r *Revert) Write(tx *op.Tx, asWriter bool) (err error) {
	c := r.change(tx, change.Undo, change.Update)
	if r.hidesMore(tx, c.After) {
		return tx.View().RequireUnredacted("update", c.After.ID)
	}

	c.revert = r
	c.After.Deletes = r.target.marked
	if !asWriter {
		c.Path = change.Rollback
		if c.from, err = c.After.newEditedVersion(tx, r.data, c.reason, r.record); err != nil {
			return err
		}

		c.from.ObjectID = c.After.ID

		return commit(tx, c)
	}

	c.Content = r.data
	c.edit = r.record
	if r.IsMasked() || !MayRead(tx.View(), c.After.ID) {
		if c.Patch, err = patchBetween(r.live, r.data); err != nil {
			return err
		}
	}

	return commit(tx, c)
}

// hidesMore reports whether the command has hidden further paths from the caller since the plan.
func (r *Revert) hidesMore(tx *op.Tx, h *Header) bool {
	return slices.ContainsFunc(masksOf(tx.View(), h), func(mask *redaction.Mask) bool {
		return !slices.ContainsFunc(r.masks, func(planned *redaction.Mask) bool { return planned.HidesAllOf(mask) })
	})
}

// patchBetween returns the Mutation.Patch that names the paths in which two texts differ.
func patchBetween(before, after op.Text) (*op.Text, error) {
	patch, err := Derive([]string{"revert patch"}, func(texts [][]byte) ([]byte, error) {
		return namedDifferences(parseContent(texts[0]), parseContent(texts[1])).Append(nil), nil
	}, before, after)

	return &patch, err
}

// namedDifferences is canon.MergePatch, but does not distinguish a null from a removal.
func namedDifferences(before, after canon.Value) canon.Value {
	if before.Kind != canon.Object || after.Kind != canon.Object {
		return after
	}

	patch := canon.Value{Kind: canon.Object}
	for _, m := range before.Members {
		if _, kept := after.Get(m.Name); !kept {
			patch.Members = append(patch.Members, canon.Member{Name: m.Name})
		}
	}

	for _, m := range after.Members {
		if was, had := before.Get(m.Name); !had || !was.Equal(m.Value) {
			patch.Members = append(patch.Members, canon.Member{Name: m.Name, Value: namedDifferences(was, m.Value)})
		}
	}

	canon.SortMembers(patch.Members)

	return patch
}

// Move gives the object its earlier owner and home.
func (r *Revert) Move(tx *op.Tx) error {
	h, _ := Find(tx, r.header.ID)
	ofBranch := h.HomeID != r.target.home && (h.HomeID.IsBranch() || r.target.home.IsBranch())
	if err := h.requireShown(tx, "rollback", ofBranch); err != nil {
		return err
	}

	was := *h
	was.OwnerID = r.target.owner
	was.HomeID = r.target.home
	c := r.change(tx, change.Rollback, effectsOfReturn(h, &was, false))
	if r.Withdraws() { // a promotion counts as a create
		c.also = change.Delete
	}

	return c.returnTo(tx, &was)
}

// Delete deletes the object.
func (r *Revert) Delete(tx *op.Tx) error { return commit(tx, r.change(tx, change.Undo, change.Delete)) }

// IsWorkOfOthers reports whether a principal other than the creator of a search has created or written the object
// since.
func (h *Header) IsWorkOfOthers(s *op.AdditionSearch) bool { return h.isWorkOfOthers(s) }
