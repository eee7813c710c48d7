package quota

import (
	"iter"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// The quota rules of a model's scope also count the objects that grants give to it.

// objectsIn returns the objects of a type that are shared into a scope or granted to it, deleted ones included.
func objectsIn(v state.View, scope urn.ID, objectType string) iter.Seq[urn.ID] {
	return func(yield func(urn.ID) bool) {
		shares := sharesOf(v, scope, objectType)
		defer shares.Close()

		for shares.Next() {
			if !yield(state.TailID(urn.PrefixObject, shares.Key())) {
				return
			}
		}

		if objectType == allTypes || !grants.Applies(v, objectType, "") {
			return
		}

		seen := map[urn.ID]bool{}
		for id := range grants.Objects(v, scope, objectType) {
			share, shared := tenancy.Projected(v, scope, id)
			if isNew := !seen[id] && (!shared || !share.Live()); isNew && !yield(id) {
				return
			}

			seen[id] = true
		}
	}
}

// CheckGranted checks the quota rules of a scope after a grant has given it an object.
func CheckGranted(tx *op.Tx, scope urn.ID, objectType string) error {
	return checkShares(tx, scope, objectType, 1, new(shareBudget)).ErrorOrNil()
}

// addGranted adds a restored object to the scopes of models that it is granted to.
func (a *additions) addGranted(tx *op.Tx, id urn.ID) {
	h, ok := objects.Find(tx, id)
	if !ok {
		return
	}

	for held := range grants.Of(tx, h) {
		if held.ScopeID != "" && !isEnded(tx, held.ScopeID) {
			a.add(addition{scope: held.ScopeID, objectType: h.Type})
		}
	}
}
