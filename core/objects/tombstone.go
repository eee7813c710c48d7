package objects

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Tombstone records a deletion. It is kept after the object is restored.
type Tombstone struct {
	ID           urn.ID     `cbor:"1,keyasint"`
	ObjectID     urn.ID     `cbor:"2,keyasint"`
	TombstonedAt state.Time `cbor:"3,keyasint"`
	TombstonedBy urn.ID     `cbor:"4,keyasint"`
	Reason       string     `cbor:"5,keyasint,omitempty"`
	LastVersion  uint64     `cbor:"6,keyasint"`
	ReversedAt   state.Time `cbor:"7,keyasint,omitempty"`
	ReversedBy   urn.ID     `cbor:"8,keyasint,omitempty"`
	// OnBehalfOf is the user for whom TombstonedBy acted, if any. Rows from before feature level 7
	// do not have it.
	OnBehalfOf urn.ID `cbor:"9,keyasint,omitempty"`
	// SealedReason replaces a Reason that the caller wrote.
	SealedReason []byte `cbor:"10,keyasint,omitempty"`
	// Merged marks the end of a draft by its merge.
	Merged bool `cbor:"11,keyasint,omitempty"`
}

var tombstones = state.NewTable(state.Spec[Tombstone]{
	Space: key.Tombstone,
	Key:   func(t *Tombstone) key.Key { return state.Key(key.Tombstone, t.ObjectID, t.ID) },
	References: func(t *Tombstone, to func(key.Key)) {
		to(state.Key(key.ObjectVersion, t.ObjectID, t.LastVersion))
		if t.TombstonedBy != op.System {
			to(state.Key(key.Principal, string(t.TombstonedBy)))
		}
	},
})

// ReplaceTombstone stores a tombstone with another form of its reason, and discards its history.
func ReplaceTombstone(tx *op.Tx, t *Tombstone) {
	tombstones.PutWithoutHistory(tx.Tx, state.Key(key.Tombstone, t.ObjectID, t.ID), t)
}

// lastTombstone returns the newest tombstone of an object. If ReplaceTombstone may have run, a past state is derived from the newest
// one: each restore adds a version, so the tombstones of that time belong to earlier versions.
func lastTombstone(v state.View, object urn.ID) (*Tombstone, bool) {
	newest, past := state.Newest(v)
	if !past || !SealingOf(newest).On {
		return state.First(tombstones.Before(v, "", object))
	}
	h, ok := headers.Get(v, state.Key(key.Object, object))
	if !ok {
		return nil, false
	}
	var before urn.ID
	if next, ok := FindVersion(newest, object, h.Version+1); ok { // IDs can be a little ahead of the time
		before = urn.Make(urn.PrefixTombstone, uint64(next.CreatedAt)/1000+1000, 0, [8]byte{})
	}
	for t := range tombstones.Before(newest, before, object) {
		switch {
		case h.Lifecycle == Tombstoned && t.LastVersion <= h.Version:
			t.ReversedAt, t.ReversedBy = 0, ""
			return t, true
		case t.LastVersion < h.Version:
			return t, true
		}
	}
	return nil, false
}

// Tombstones returns all tombstones that an object ever had, in the newest state.
func Tombstones(v state.View, object urn.ID) iter.Seq[*Tombstone] {
	return tombstones.Under(v, object)
}

// openTombstone returns the tombstone of an object that is currently deleted.
func openTombstone(v state.View, object urn.ID) (*Tombstone, bool) {
	t, ok := lastTombstone(v, object)
	if !ok || t.ReversedAt != 0 {
		return nil, false
	}
	return t, true
}

// DeletedBy reports whether a principal deleted an object that is still deleted. It then keeps the
// rights that are needed to undo the deletion.
func DeletedBy(v state.View, object, principal urn.ID) bool {
	if !feature.DeleterRestore.Enabled(v) {
		return false
	}
	t, ok := openTombstone(v, object)
	return ok && cmp.Or(t.OnBehalfOf, t.TombstonedBy) == principal
}

// reverseTombstone records in its tombstone that an object was restored.
func (h *Header) reverseTombstone(tx *op.Tx, by urn.ID) {
	mark, ok := openTombstone(tx, h.ID)
	if !ok {
		panic(state.Damaged(fmt.Errorf("objects: %s is deleted and has no open tombstone", h.ID)))
	}
	mark.ReversedAt, mark.ReversedBy = tx.Time(), by
	tombstones.Put(tx.Tx, mark)
}

// DeleteInput selects the object to delete.
type DeleteInput struct {
	ID      urn.ID `json:"id" op:"path,id=obj" doc:"the object"`
	Reason  string `json:"reason,omitempty" op:"query,content,max=1024" doc:"reason for the deletion, kept in the history"`
	Version uint64 `json:"version,omitempty" op:"query,min=1" doc:"the version that you read; the request fails if there is a newer one"`
}

// Delete tombstones an object. Only its owner can still see it. The owner, the owners of its organization
// and the principal that deleted it can restore it; if they delete it again, nothing changes.
var Delete = op.NewCommand(Ops, op.Spec[DeleteInput, op.Nothing]{
	Name:    "delete",
	Schema:  2,
	Summary: "Delete an object. Its history is kept and it can be restored.",
	Doc: "The owners of an organization can delete all of its objects. A file needs only the level write. " +
		"The references of contracts can refuse the deletion, or delete other objects after it. " +
		"In a branch, it proposes the deletion of an outside object. With the own ID of a draft, it ends that draft and proposes nothing.",
	Route:      "DELETE /v1/objects/{id}",
	Access:     op.May("delete", op.Admin, func(in DeleteInput) op.Target { return op.Object(in.ID) }).Impersonable().InBranches(op.Drafts),
	Faults:     []fault.Code{fault.NotFound, fault.VersionConflict, fault.PreconditionRequired, fault.PreconditionFailed, fault.ImportedObject, fault.LegalHold, fault.HookRefused, fault.HookFailed},
	Example:    DeleteInput{ID: sample.Object, Reason: "obsolete"},
	Undo:       op.Reversible("object.restore"),
	Relief:     true,
	Versioned:  true,
	NeedsBasis: deletionAsks,
	Options:    []op.Option{op.TestsContent, op.AddsFindings},
}, func(tx *op.Tx, in DeleteInput) (op.Nothing, error) {
	h, ok := findChanged(tx, in.ID)
	if !ok {
		return op.Nothing{}, op.NotFound()
	}
	if f := h.checkVersion(tx, in.Version); f != nil {
		return op.Nothing{}, f
	}
	if h.Lifecycle == Tombstoned {
		return op.Nothing{}, nil
	}
	if f := h.checkStated(tx, in.Version); f != nil {
		return op.Nothing{}, f
	}
	return op.Nothing{}, h.DeleteFor(tx, reasonOf(tx, in.Reason, ""))
})

// DeleteFor deletes an active object on the request of the caller. The caller of the method checks the right to it.
func (h *Header) DeleteFor(tx *op.Tx, reason op.Text) error {
	c := changeOf(h, change.Request, change.Delete)
	c.reason = reason
	return commit(tx, c)
}

// RestoreInput selects the deleted object to restore.
type RestoreInput struct {
	ID      urn.ID `json:"id" op:"path,id=obj" doc:"the object"`
	Reason  string `json:"reason,omitempty" op:"content,max=1024" doc:"reason for the restore, kept in the history"`
	Version uint64 `json:"version,omitempty" op:"min=1" doc:"the version that you read; the request fails if there is a newer one"`
}

// Restore restores a deleted object as a new version with the same data. Its shares take
// effect again. The response has content only for callers that can read the object.
var Restore = op.NewCommand(Ops, op.Spec[RestoreInput, Object]{
	Name:    "restore",
	Schema:  2,
	Summary: "Restore a deleted object.",
	Doc: "For the owner, the owners of the object's organization, and the principal that deleted the object if it still has the level that this needs. " +
		"If the owner is archived, also for cluster administrators. The response has content only for callers that can read the object.",
	Route:      "POST /v1/objects/{id}/restore",
	Access:     op.May("restore", op.Admin, func(in RestoreInput) op.Target { return op.Object(in.ID) }).Impersonable().InBranches(op.Drafts),
	Faults:     []fault.Code{fault.NotFound, fault.IsolationViolation, fault.VersionConflict, fault.PreconditionRequired, fault.ImportedObject, fault.AlreadyExists, fault.DependencyUnavailable, fault.Erased},
	Example:    RestoreInput{ID: sample.Object},
	Result:     example,
	Undo:       op.Reversible("object.delete"),
	NeedsBasis: func(v *op.View, in any) bool { return Checked(v, in.(RestoreInput).ID) },
	Versioned:  true,
	Options:    []op.Option{op.TestsContent},
}, func(tx *op.Tx, in RestoreInput) (Object, error) {
	h, ok := findChanged(tx, in.ID)
	if !ok {
		return Object{}, op.NotFound()
	}

	if h.ErasedAt != 0 {
		return Object{}, CheckErased(tx, h.ID)
	}

	if h.Lifecycle != Tombstoned && !h.Deletes {
		return Object{}, fault.New(fault.IsolationViolation, "the object is not deleted, so it cannot be restored")
	}

	if f := h.checkVersion(tx, in.Version); f != nil {
		return Object{}, f
	}

	if f := h.checkStated(tx, in.Version); f != nil {
		return Object{}, f
	}

	if err := h.checkPermitted(tx); err != nil {
		return Object{}, err
	}

	c := changeOf(h, change.Request, change.Restore)
	c.from, c.reason = current(tx, h), reasonOf(tx, in.Reason, "")
	if h.Lifecycle == Active { // a marked draft, named by its own ID
		c.mark(tx)
	}

	if err := commit(tx, c); err != nil {
		return Object{}, err
	}

	out := newObject(tx.View(), c.shown(), c.version, Recipient{})
	if !feature.ReadChecks.Enabled(tx) && !tx.Decide("read", op.Read, op.Object(h.ID)).Allowed {
		out.Data = nil
	}

	return out, nil
})

// checkPermitted requires a recent login from callers that may restore the object only because of a
// cluster permission.
func (h *Header) checkPermitted(tx *op.Tx) error {
	if tx.Branch() != "" { // no permission counts there
		return nil
	}
	d := tx.Decide("restore", op.Admin, op.Object(h.ID))
	d.ByPermission = !slices.ContainsFunc(d.Reasons, func(way op.Reason) bool { return way.Via != op.ViaPermission })
	return session.StepUpPermitted(tx.View(), &d)
}
