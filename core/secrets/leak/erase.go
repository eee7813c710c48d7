package leak

import (
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// dismissal finds the dismissed findings of an object. Dismissals from before feature.HeldLeaks have none.
type dismissal struct {
	ObjectID urn.ID `cbor:"1,keyasint"`
	SecretID urn.ID `cbor:"2,keyasint"`
}

var dismissals = state.TableOn(key.Declare(key.Space{ID: 0xE2D7, Layer: "secrets", Name: "secret_finding_object", Volatile: true}),
	func(d *dismissal) []any { return []any{d.ObjectID, d.SecretID} })

var _ = findings.AllowErasure()

// RemovePointers removes the pointers, which contain member names, from the findings of a purged object and from their history.
// It reports whether it is done.
func RemovePointers(tx *op.Tx, object urn.ID, b *objects.Budget) bool {
	all := slices.Collect(open(tx, object))
	for d := range dismissals.Under(tx, object) {
		if f, ok := find(tx, d.SecretID, object); ok {
			all = append(all, f)
		}
	}
	for _, f := range all {
		if f.Pointer == "" {
			continue
		}
		tx.MarkFinal(object) // views of the past then read the erased rows
		if !b.Spend(2*objects.RowWrite) || !findings.Erase(tx.Tx, findings.Key(f.SecretID, object), func(f *Occurrence) { f.Pointer = "" }) {
			return false
		}
	}
	return true
}
