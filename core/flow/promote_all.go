package flow

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const (
	// maxPromoted is the number of objects in one promotion.
	maxPromoted = 200
	// maxSkipped is the number of deleted objects after which a promotion with all leaves the rest to the next one.
	maxSkipped = 20_000
)

// takesAll reports whether the promotion selects its objects itself.
func (in *PromoteInput) takesAll() bool { return in.All != nil && *in.All }

// validateSelection checks the members that name the objects.
func (in *PromoteInput) validateSelection() *fault.Fault {
	switch {
	case !in.takesAll() && len(in.ObjectIDs) == 0:
		return fault.InvalidInput("/object_ids", "required", "must list at least one object, unless all is true")
	case !in.takesAll() && in.Cursor != "":
		return fault.Invalid("/cursor", "requires all")
	case in.takesAll() && len(in.ObjectIDs) > 0:
		return fault.Invalid("/all", "cannot be combined with object_ids; omit one of them")
	case in.takesAll() && (in.Versions != nil || in.FilesVersions != nil):
		return fault.Invalid("/all", "cannot be combined with versions and files_versions; name the objects with object_ids")
	}
	return nil
}

// nextObjects returns the active objects with a home that the caller reads, after one of them, which may be empty. The cursor for the
// rest is empty if there is none.
func nextObjects(tx *op.Tx, home, after urn.ID) (ids []urn.ID, cursor urn.ID) {
	skipped := 0
	for h := range objects.InHome(tx, home, op.ObjectQuery{After: after}).Each {
		state.Charge(tx, state.RecordWork)
		switch {
		case h.Lifecycle != objects.Active:
			skipped++
			if skipped == maxSkipped {
				return ids, h.ID
			}
		case !tx.Decide("read", op.Read, op.Object(h.ID)).Allowed:
		case len(ids) == maxPromoted:
			return ids, ids[maxPromoted-1]
		default:
			ids = append(ids, h.ID)
		}
	}
	return ids, ""
}
