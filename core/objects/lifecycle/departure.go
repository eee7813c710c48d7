package lifecycle

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// departure records that an object has left an owner, an organization or a home that was under a hold. It counts for each hold on
// that holder which was placed up to LeftAt, so a release has nothing to remove, and a later hold with the same name starts afresh.
type departure struct {
	HolderID urn.ID     `cbor:"1,keyasint"`
	ObjectID urn.ID     `cbor:"2,keyasint"`
	LeftAt   state.Time `cbor:"3,keyasint"`
}

var departures = state.NewTable(state.Spec[departure]{
	Space:      key.Declare(key.Space{ID: 0xE2D8, Layer: "objects", Name: "hold_departure", Volatile: true}),
	Parts:      func(d *departure) []any { return []any{string(d.HolderID), d.ObjectID} },
	References: func(d *departure, to func(key.Key)) { to(state.Key(key.Object, d.ObjectID)) },
})

// holdsInForce is the question of KeepHolds, which one command can call for hundreds of objects.
type holdsInForce struct{}

// KeepHolds records the holds that would end for an object because it has got another owner, organization or home.
func KeepHolds(tx *op.Tx, before, after *objects.Header) {
	holds := state.OncePerCommand(tx, holdsInForce{}, LoadHolds)
	if !holds.lasting {
		return
	}
	state.Charge(tx, len(holds.holders)*state.StepWork)
	var recorded []urn.ID
	for _, x := range holds.holders {
		if x.has(before) && !x.has(after) && !slices.Contains(recorded, x.id) {
			KeepHeld(tx, x.id, after.ID)
			recorded = append(recorded, x.id)
		}
	}
}

// KeepGranted records the holds that cover an object by a grant to their scope, before a change that can end that.
func KeepGranted(tx *op.Tx, before *objects.Header) {
	if before == nil || len(grants.NamedScopes(tx, before.Type)) == 0 {
		return
	}

	holders := state.OncePerCommand(tx, holdsInForce{}, LoadHolds).holders
	state.Charge(tx, len(holders)*state.StepWork)
	for _, x := range holders {
		if x.hasGranted && grants.InScope(tx, before, x.id) {
			KeepHeld(tx, x.id, before.ID)
		}
	}
}

// KeepHeld keeps an object under the holds that are now in force for an owner or a scope.
func KeepHeld(tx *op.Tx, holder, object urn.ID) {
	departures.Put(tx.Tx, &departure{HolderID: holder, ObjectID: object, LeftAt: tx.Time()})
}

// HeldSince returns the arguments for KeepHeld after the restore of a backup: the objects that the holds of a newer state protect,
// and that the same holds would miss in the restored one. It reads all headers.
func HeldSince(restored, newer state.View) iter.Seq2[urn.ID, urn.ID] {
	return func(yield func(holder, object urn.ID) bool) {
		holds := LoadHolds(newer)
		if !holds.lasting || len(holds.holders) == 0 {
			return
		}
		for h := range objects.HeadersAfter(restored, "") {
			later, ok := objects.Find(newer, h.ID)
			if !ok || h.IsFile() || later.ErasedAt != 0 {
				continue
			}
			for _, x := range holds.holders {
				held := x.has(later) || x.keeps(newer, h.ID)
				if held && !x.has(h) && !yield(x.id, h.ID) {
					return
				}
			}
		}
	}
}

// maxSearched is the number of departures that MayKeep reads for one holder.
const maxSearched = 200

// MayKeep reports whether an object that matches has left the owner or the scope of a hold. It is also true if too many others have.
func MayKeep(v state.View, h *audit.Hold, matches func(object urn.ID) bool) bool {
	for _, x := range holdersOf(v, h) {
		for i, d := range state.Take(departures.Under(v, string(x.id)), maxSearched+1) {
			state.Charge(v, state.RecordWork)
			if i == maxSearched || d.LeftAt >= x.since && matches(d.ObjectID) {
				return true
			}
		}
	}
	return false
}
