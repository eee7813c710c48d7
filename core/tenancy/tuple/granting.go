package tuple

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Granting returns the relationships to an object that have not ended, in order of creation, after
// a given one. It includes those that grant no rights.
func Granting(v state.View, object, after urn.ID) *state.Rows[Row] {
	return byObject.Open(v, state.After(after, key.TupleObject, kind(object), object, ""))
}

// EndAllOf ends up to limit relationships to an object, with an audit record for each, and reports whether none is left.
// The caller must check the rights.
func EndAllOf(tx *op.Tx, object urn.ID, limit int) (done bool) {
	var found []*Row
	done = true
	Granting(tx, object, "").Each(func(r *Row) bool {
		if done = len(found) < limit; done {
			found = append(found, r)
		}
		return done
	})
	for _, r := range found {
		r.end(tx)
	}
	return done
}
