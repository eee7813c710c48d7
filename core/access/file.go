package access

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// fileReasons returns the reasons for access to a file: those for its parent, if that had the lifecycle of the file.
// A deleted parent hides its files, except from a rollback, which may also restore the parent.
func fileReasons(v state.View, r op.Request, file *objects.Header, enough func(why []op.Reason) bool) []op.Reason {
	parent, ok := objects.Find(v, file.ParentID)
	if !ok {
		return nil
	}
	hidden := parent.Lifecycle == objects.Tombstoned && r.Action != "rollback" && r.Action != RollbackContent
	if hidden && !r.Explain {
		return nil
	}
	deleted := parent.Lifecycle == objects.Active && file.Lifecycle == objects.Tombstoned && !undoesDeletion(v, r, file)
	if deleted {
		parent.Lifecycle = objects.Tombstoned
	}
	why := headerReasons(v, r, parent, enough)
	for i := range why {
		if way := &why[i]; way.Level > op.None && (hidden || deleted && way.Via == op.ViaTuple) {
			way.Level, way.Cut = op.None, cutTombstoned
		}
	}
	return why
}

// neededLevel returns the level that a request needs. Deleting a file, and undoing one's own deletion of it, only change its parent.
func neededLevel(v state.View, r *op.Request) op.Level {
	if r.Need != op.Admin || r.Target.Entity != op.EntityObject {
		return r.Need
	}
	if h, ok := objects.Find(v, r.Target.ID); ok && h.IsFile() && (r.Action == "delete" || undoesDeletion(v, *r, h)) {
		return op.Write
	}
	return r.Need
}
