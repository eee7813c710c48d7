package objects

import (
	"iter"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// countInParent returns the header of a file's parent with the next FilesVersion; nil if the change does not count. An upload is a part
// of the version before it, and a purged file was deleted before.
func (c *Mutation) countInParent(tx *op.Tx) *Header {
	if !c.After.IsFile() || c.Effect == change.Upload || c.Effect == change.Purge || !feature.FilesVersions.Enabled(tx) {
		return nil
	}
	parent, _ := Find(tx, c.After.ParentID)
	parent.FilesVersion++
	if c.Path != change.Cleanup { // or a retention rule for files would postpone the rules for their objects
		parent.FilesChangedAt = tx.Time()
	}
	return parent
}

// FileChanges returns times at which files of an object were changed, including the latest one, but no deletions by
// retention rules. Without FilesChangedAt, it reads and charges each file.
func (h *Header) FileChanges(v state.View) iter.Seq[state.Time] {
	return func(yield func(state.Time) bool) {
		if h.FilesChangedAt != 0 {
			yield(h.FilesChangedAt)
			return
		}
		for file := range FilesAfter(v, h.ID, "") {
			state.Charge(v, 2*state.RecordWork)
			at := file.UpdatedAt
			if file.Lifecycle == Tombstoned {
				if t, ok := openTombstone(v, file.ID); ok && t.TombstonedBy != op.System {
					at = t.TombstonedAt
				}
			}
			if !yield(at) {
				return
			}
		}
	}
}
