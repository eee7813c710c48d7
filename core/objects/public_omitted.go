package objects

import (
	"slices"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

const omitsPublic = "objects that you can read only through a public scope are left out, because public access " +
	"does not cover exports, earlier states or stale reads; use object.list or object.render on the newest state"

// maxCompared is the number of public objects among which PublicWarning looks for one that the call omits.
const maxCompared = 1000

// PublicWarning returns a warning if a list names a public scope or public objects, and omits some of them because
// public access does not count for the call. It looks only at objects that the caller can get now, and ignores
// the filter.
func (in *ListInput) PublicWarning(v *op.View, only ...urn.ID) string {
	if v.PublicIn != "" || v.Continues || in.EnvironmentID != "" || v.Caller.AllData {
		return ""
	}

	now := *v
	now.View = v.Now
	now.At = v.Time
	onlyPublic := func(id urn.ID) bool {
		reads := func(v *op.View) bool { return v.Decide("read", op.Read, op.Object(id)).Allowed }
		return !reads(&now) && reads(now.WithPublicIn(op.AnyScope))
	}

	if slices.ContainsFunc(only, onlyPublic) || (only == nil && in.omitsPublic(&now)) {
		return omitsPublic
	}

	return ""
}

// omitsPublic reports whether public access would add an object to the list. v has none.
func (in *ListInput) omitsPublic(v *op.View) bool {
	public := v.WithPublicIn(in.ScopeID)
	if in.ScopeID == "" || !public.Decide("read", op.Read, op.NewObject(in.Type)).Allowed {
		return false
	}

	with := (&query{v: public, in: in}).selectObjects(search.Skip)
	without := (&query{v: v, in: in}).selectObjects(search.Skip)
	compared := 0
	for _, source := range with.Sources() {
		for id := range source.IDs(v, "", true) {
			h, ok := Find(v, objectID(id))
			if ok && h.Lifecycle == Active && !without.Reads(h) && with.Reads(h) {
				return true
			}

			compared++
			if compared == maxCompared {
				return false
			}
		}
	}

	return false
}
