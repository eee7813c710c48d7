package objects

import (
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// FollowMerge opens a merged draft again after the rollback of its original, or ends it after the rollback of that rollback. The data of
// the draft stay, so it needs no right to the draft. The caller records the change.
func FollowMerge(tx *op.Tx, id urn.ID, past state.View) error {
	h, _ := Find(tx, id)
	was, existed := Find(past, id)
	switch {
	case h.ErasedAt != 0:
		return CheckErased(tx, id)
	case !existed || was.Lifecycle == h.Lifecycle:
		return op.NothingToRevert("the object has this content already")
	case was.Lifecycle == Active:
		return h.UndoCascade(tx)
	}
	c := changeOf(h, change.Rollback, change.Delete)
	c.reason, c.endsMerged = op.PlainText([]byte(ReasonMerged)), true
	return commit(tx, c)
}

// UndoCreation is op.Entity.Revert for an active object that did not exist, or was not live, in the past state.
func UndoCreation(tx *op.Tx, id urn.ID, _ state.View) error {
	h, _ := Find(tx, id)
	c := changeOf(h, change.Rollback, change.Delete)
	c.reason = op.PlainText([]byte(byRollback))
	return commit(tx, c)
}

// IsMerged reports whether a merge has ended the draft, and has not rejected it.
func (h *Header) IsMerged(v state.View) bool {
	t, ended := openTombstone(v, h.ID)
	return ended && t.Merged
}
