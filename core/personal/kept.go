package personal

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// kept is an object, a secret or a scope that its owner in a restored state gave away after the backup.
type kept struct {
	OwnerID urn.ID `cbor:"1,keyasint"`
	ID      urn.ID `cbor:"2,keyasint"`
}

var keptRows = state.TableOn(key.Declare(key.Space{ID: 0xE2C6, Layer: "system", Name: "erasure_kept", Volatile: true}),
	func(k *kept) []any { return []any{string(k.OwnerID), k.ID} })

// Keep exempts an object, a secret or a scope from the erasure of its owner. A scope that is marked as erased still loses its
// texts, but is not archived.
func Keep(tx *op.Tx, owner, id urn.ID) { keptRows.Put(tx.Tx, &kept{owner, id}) }

// IsKept reports whether Keep was called for an object, a secret or a scope with this owner.
func IsKept(v state.View, owner, id urn.ID) bool {
	return keptRows.Has(v, keptRows.Key(string(owner), id))
}
