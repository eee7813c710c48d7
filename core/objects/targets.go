package objects

import (
	"cmp"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// targetFinder finds the objects that references name, for expand and for steps.
type targetFinder struct {
	// v is the view of the call. byID is the view for targets, which any public scope can make readable if one counts for
	// the call.
	v, byID *op.View
	// newest is nil, unless the call continues a list at an earlier revision. It has the public access of byID.
	newest *op.View
	// list has the restrictions of the call.
	list *ListInput
	// log is nil unless the view has that service.
	log TargetLog
}

// TargetLog is a service that a watch adds to its view, to learn which objects a list looks up by their IDs.
type TargetLog interface {
	// NoteTarget gets the type of a target; empty if the caller does not get it. For a reference from an import to an
	// object that has no import yet, it gets the partner's ID.
	NoteTarget(id urn.ID, typ string)
}

// target is an object that the caller reads in a view, for the reasons of a decision.
type target struct {
	*Header
	v        *op.View
	decision op.Decision
}

func newTargetFinder(v *op.View, list *ListInput) targetFinder {
	f := targetFinder{v: v, byID: withPublicIn(v, op.AnyScope), list: list}
	f.log, _ = v.Services[op.ServiceOf[TargetLog]()].(TargetLog)

	if v.Continues && list.publicRead("").In != "" {
		f.newest = v.WithPublicIn(op.AnyScope)
		f.newest.View = v.Now
		f.newest.At = v.Time
	}

	return f
}

// find returns an object if object.get would find it.
func (f *targetFinder) find(id urn.ID) (target, bool) {
	t, ok := f.findIn(f.byID, id)
	switch {
	case f.log == nil:
	case ok:
		f.log.NoteTarget(id, t.Type)
	default:
		f.log.NoteTarget(id, "")
	}

	if !ok && f.newest != nil && !f.v.Decide("read", op.Read, op.Object(id)).Allowed {
		return f.findIn(f.newest, id)
	}

	return t, ok
}

func (f *targetFinder) findIn(v *op.View, id urn.ID) (target, bool) {
	h, ok := findIncluded(v, id, false)
	if !ok || !f.keyReaches(h) {
		return target{}, false
	}

	if _, erased := state.ErasedWith(v.Now, id); erased && v.Past() {
		return target{}, false
	}

	d := v.Decide("read", op.Read, op.Object(id))

	return target{h, v, d}, d.Allowed
}

// keyReaches reports whether the permission scopes of the caller let it have an object. Without object.get, it has only
// those that a list can return: no file, and no object of another environment.
func (f *targetFinder) keyReaches(h *Header) bool {
	if f.v.Caller.PermitsQuery("object", "get") {
		return true
	}

	return !h.IsFile() && (h.HomeID == "" || h.HomeID == HomeOf(cmp.Or(f.list.EnvironmentID, f.v.Branch())))
}
