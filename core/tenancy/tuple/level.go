package tuple

import (
	"bytes"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// LevelOf returns the level on an object that a relation to it grants. Relations other than roles
// grant none.
func LevelOf(relation string) op.Level { return tenancy.Role(relation).Cap() }

// To returns the relationships that grant a principal rights on an object and have not ended.
// With all, it includes those that have ended and roles that grant nothing. Use InactiveReason to
// check whether each is in effect.
func To(v state.View, principal, object urn.ID, all bool) []*Row {
	if !isPrincipal(principal) {
		return nil
	}
	state.Charge(v, state.RecordWork)
	var found []*Row
	keep := func(r *Row) bool {
		state.Charge(v, state.RecordWork)
		if isRole(r.Relation) {
			found = append(found, r)
		}
		return true
	}
	if all {
		rows.Open(v, state.Range{Prefix: state.Key(key.Tuple, kind(principal), principal, kind(object), object)}).Each(keep)
	} else {
		bySubject.Open(v, state.Range{Prefix: ofSubject(principal, walkObject, object)}).Each(keep)
	}
	return found
}

// Listed returns the relationships that grant a principal rights on objects and have not ended,
// in the order of the query. It returns nil for a principal that cannot have any. An object can
// occur more than once. Use InactiveReason to check whether each is in effect.
func Listed(v state.View, g op.ObjectQuery) *state.Rows[Row] {
	if !isPrincipal(g.Principal) {
		return nil
	}
	parts := []any{walkObject}
	if typed(g) {
		parts = []any{walkType}
	}
	if g.Type != "" {
		parts = append(parts, g.Type)
	}
	r := state.Range{Prefix: ofSubject(g.Principal, parts...), Reverse: g.Reverse}
	if g.After != "" {
		if g.ByType && g.Type == "" {
			parts = append(parts, objects.TypeOfLast(v, g))
		}
		r.After = ofSubject(g.Principal, append(parts, g.After)...)
		if !g.Reverse {
			r.After = append(r.After, lastID...)
		}
	}
	return bySubject.Open(v, r)
}

// lastID sorts after all IDs.
var lastID = bytes.Repeat([]byte{0xFF}, 16)

// typed reports whether a query uses the index by type.
func typed(g op.ObjectQuery) bool { return g.ByType || g.Type != "" }

// ObjectAt returns the object at a key of Listed, and its type if the query uses the index by
// type.
func ObjectAt(k key.Key, g op.ObjectQuery) (object urn.ID, typ string) {
	_, d := key.Decode(k)
	_ = d.String()
	d.Fixed16()
	_ = d.String()
	if typed(g) {
		typ = d.String()
	}
	return urn.FromBytes(urn.PrefixObject, d.Fixed16()), typ
}
