package objects

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ObjectsOfOthers is the conflict for an entity that contains the objects of others.
var ObjectsOfOthers = fault.Reason("added-objects", "another principal has added or changed objects in it; remove them first, or use the mode overwrite")

var (
	_ = op.Declare(Ops, op.Additions{
		Entity: op.EntityObject, Find: hasFilesOfOthers,
		Reason: fault.Reason("added-files", "another principal has added or changed files of the object; delete them first, or use the mode overwrite"),
	})
	_ = op.Declare(Ops, op.Additions{
		Entity: op.EntityPrincipal,
		Reason: fault.Reason("added-owned-objects", "the principal owns objects that its creator has not made; transfer them first, or use the mode overwrite"),
		Find: func(s *op.AdditionSearch, id urn.ID) bool {
			org := identity.OrgOf(s.Tx, id) // the objects of a user in an organization stay there
			return OwnsWorkOfOthers(s, id, "") || org != "" && OwnsWorkOfOthers(s, id, org)
		},
	})
)

// OwnsWorkOfOthers reports whether another principal has added or changed one of the objects that a principal owns in an
// organization, or without one. The scope of an environment counts as the owner of its objects, without an organization.
func OwnsWorkOfOthers(s *op.AdditionSearch, owner, org urn.ID) bool {
	o := holding{owner, org}
	state.Charge(s.Tx, state.RecordWork)
	return op.AnyAddition(s, o.scan(s.Tx, state.Range{Prefix: o.key()}).Each, func(h *Header) bool {
		return h.Remains(s) && h.Accepted(s.Tx, s.Time()) && (h.isWorkOfOthers(s) || hasFilesOfOthers(s, h.ID))
	})
}

func hasFilesOfOthers(s *op.AdditionSearch, object urn.ID) bool {
	state.Charge(s.Tx, state.RecordWork)
	return op.AnyAddition(s, FilesAfter(s.Tx, object, ""), func(file *Header) bool { return file.Remains(s) && file.isWorkOfOthers(s) })
}

// Remains reports whether the object is active, or will be after the rollback of a search.
func (h *Header) Remains(s *op.AdditionSearch) bool { return h.Lifecycle == Active || s.Restores(h.ID) }

// isWorkOfOthers reports whether another principal has created the object, handed it over, or written one of its new versions.
func (h *Header) isWorkOfOthers(s *op.AdditionSearch) bool {
	state.Charge(s.Tx, state.RecordWork)
	was, existed := Find(s.Before, h.ID)
	if !existed {
		return h.CreatedBy != s.Creator || h.isUpdatedByOthers(s, 1)
	}
	moved := !h.IsFile() && (was.OwnerID != h.OwnerID || was.OrgID != h.OrgID)
	return moved && was.OwnerID != s.Creator || h.isUpdatedByOthers(s, was.Version)
}

// isUpdatedByOthers reports whether another principal has written a version after a given one. Restores and rollbacks write no new data.
func (h *Header) isUpdatedByOthers(s *op.AdditionSearch, after uint64) bool {
	if h.Version == after {
		return false
	}
	later := state.Range{Prefix: state.Key(key.ObjectVersion, h.ID), After: state.Key(key.ObjectVersion, h.ID, after)}
	return op.AnyAddition(s, versions.Scan(s.Tx, later), func(x *Version) bool {
		ReadWork.Charge(s.Tx, x.Size)
		return x.Origin == OriginWrite && x.CreatedBy != s.Creator
	})
}
