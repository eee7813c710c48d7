package blob

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// retention has the latest retain_until among the files of an object, so that a purge need not read them. It can only be extended.
type retention struct {
	ParentID urn.ID     `cbor:"1,keyasint"`
	Until    state.Time `cbor:"2,keyasint"`
}

var retentions = state.TableOn(key.Declare(key.Space{ID: 0xE2D6, Layer: "objects", Name: "file_retention", Volatile: true}),
	func(r *retention) []any { return []any{r.ParentID} })

// RetainedUntil returns the time until which a file of an object is retained; 0 if none ever was. It is exact once all content is sealed.
func RetainedUntil(v state.View, parent urn.ID) state.Time {
	return state.OrZero(retentions.Find(v, parent)).Until
}

// noteRetention is called when retain_until is set, and for each version that is sealed later, since it may precede the table.
func noteRetention(tx *op.Tx, file urn.ID, until state.Time) {
	if until <= tx.Time() {
		return
	}
	if parent := objects.Granting(tx, file); until > RetainedUntil(tx, parent) {
		retentions.Put(tx.Tx, &retention{parent, until})
	}
}
