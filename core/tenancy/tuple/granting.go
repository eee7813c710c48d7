package tuple

import (
	"iter"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Granting returns the relationships to an object that have not ended, in order of creation, after
// a given one. It includes those that grant no rights.
func Granting(v state.View, object, after urn.ID) iter.Seq[*Row] {
	return byObject.After(v, after, kind(object), object, "")
}

// OfSubject returns the stored relationships of a subject that have not been deleted, in order of creation.
func OfSubject(v state.View, subject urn.ID) iter.Seq[*Row] {
	if !urn.IsValid(subject) { // a principal with a custom ID has none
		return func(func(*Row) bool) {}
	}

	return bySubject.Scan(v, state.Range{Prefix: ofSubject(subject, walkAll)})
}

// EndAllOf ends up to limit relationships to an object, with an audit record for each. It keeps the relationships that the principal
// except has created, and reports whether no other is left. The caller must check the rights.
func EndAllOf(tx *op.Tx, object, except urn.ID, limit int) (done bool) {
	ends := func(r *Row) bool { return r.CreatedBy != except }
	found := state.Take(state.Where(state.ChargeLeftovers(tx, Granting(tx, object, "")), ends), limit+1)
	for _, r := range found[:min(len(found), limit)] {
		r.end(tx)
	}
	return len(found) <= limit
}
