// Package personal lets each layer declare the rows that an erasure clears or removes. core/erasure runs the declarations.
package personal

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Name replaces the names of erased records.
const Name = "erased"

// Final is the reason why an erased entity has no past.
var Final = fault.Reason("entity-erased", "the entity was erased; its earlier states cannot be read or restored")

// CheckPast returns the fault erased for an entity whose earlier states must not be shown. The view must be of the newest state.
func CheckPast(v state.View, id urn.ID) error {
	if _, erased := state.ErasedWith(v, id); erased {
		return fault.New(fault.Erased, "%s", Final)
	}
	return nil
}

// Subject is the principal or organization of an erasure, in a view of the newest state.
type Subject struct {
	ID   urn.ID
	View state.View
	// Is reports whether a principal is the subject, one of its agents, or a team or service account of it.
	Is func(principal urn.ID) bool
	// In reports whether a scope is the subject or lies below it, or HasScope is true.
	In func(scope urn.ID) bool
	// HasScope reports whether a scope is a private scope of the subject, and is erased with it.
	HasScope func(scope urn.ID) bool
	// Had reports whether the subject had the identifier with a digest, and no other user has it now.
	Had func(login op.Digest) bool
	// IsAddress is Had for a sealed text. Apply cannot open one; there it is true, since the leader has selected the row.
	IsAddress func(text op.Sealed) bool
	// HasObject reports whether an object is erased with the subject.
	HasObject func(object urn.ID) bool
}

// Owns reports whether a record with an owner and an organization is erased. A record of an organization is never erased with a member.
func (s *Subject) Owns(owner, org urn.ID) bool { return org == s.ID || org == "" && s.Is(owner) }

// Has is Owns for an object or a secret, which Keep may have exempted.
func (s *Subject) Has(id, owner, org urn.ID) bool {
	return s.Owns(owner, org) && (org != "" || !IsKept(s.View, owner, id))
}

// Erased reports whether an entity was already erased with the subject.
func (s *Subject) Erased(id urn.ID) bool {
	subject, _ := state.ErasedWith(s.View, id)
	return subject == s.ID
}

// Rows declares what an erasure does with the rows of a table. If a historic row has a field ID, its entity is marked as erased.
type Rows[R any] struct {
	// Of reports whether a row belongs to the subject. Clear must not change the result.
	Of func(s *Subject, r *R) bool
	// End runs first, and possibly again. It archives or deletes the record in the usual way, with its audit entry.
	End func(tx *op.Tx, r *R)
	// Clear removes the texts from each version of the row. If it is nil, the row is removed.
	Clear func(r *R)
	// ClearRest runs after Clear from feature.ScopeErasure on. It removes the texts that earlier levels keep.
	ClearRest func(r *R)
	// ID replaces the field ID.
	ID func(r R) urn.ID
	// ByOrg marks a table whose keys begin with the ID of their organization. Only the rows of the subject are then searched.
	ByOrg bool
	// Late rows are erased after the rows of all other tables, which need them or which they refer to.
	Late bool
}

// Table is a declaration without its row type.
type Table interface {
	Space() key.Space
	// Find reads at most limit rows after a key. It calls found with the keys of the ones that are still to be erased until that
	// returns false, and returns the last key that it read; nil at the end of the table.
	Find(s *Subject, after key.Key, limit int, found func(key.Key) bool) (last key.Key)
	// Row returns a pointer to the row with a key.
	Row(v state.View, k key.Key) (row any, found bool)
	// Erase continues with a row if it is still to be erased, and reports whether it has completed it.
	Erase(tx *op.Tx, s *Subject, k key.Key) bool
	order() int
}

// Declare adds the declaration of a table to the set of its layer. It must be called only to initialize package variables.
func Declare[R any](set *op.Set, t *state.Table[R], r Rows[R]) Table {
	return op.Declare[Table](set, &table[R]{t.AllowErasure(), r})
}

// Tables returns all declarations, in the order in which they must run.
func Tables(v state.View) []Table {
	return slices.SortedFunc(op.Declared[Table](v), func(a, b Table) int {
		return cmp.Or(cmp.Compare(a.order(), b.order()), key.CompareSpaces(a.Space(), b.Space()))
	})
}

type table[R any] struct {
	stored *state.Table[R]
	Rows[R]
}

func (t *table[R]) Space() key.Space { return t.stored.Space() }

func (t *table[R]) Row(v state.View, k key.Key) (any, bool) { return t.stored.Get(v, k) }

func (t *table[R]) order() int {
	if t.Late {
		return 1
	}
	return 0
}

// clearIn returns the function that removes the texts at the feature level of a view; nil if the row is removed.
func (t *table[R]) clearIn(v state.View) func(r *R) {
	if t.ClearRest == nil || !feature.ScopeErasure.Enabled(v) {
		return t.Clear
	}
	return func(r *R) {
		t.Clear(r)
		t.ClearRest(r)
	}
}

func (t *table[R]) pending(s *Subject, k key.Key, r *R) bool {
	return t.Of(s, r) && !t.stored.IsErased(s.View, k, t.clearIn(s.View))
}

func (t *table[R]) Find(s *Subject, after key.Key, limit int, found func(key.Key) bool) key.Key {
	prefix := t.stored.Key()
	if t.ByOrg {
		if !urn.IsValid(s.ID, urn.PrefixOrg) {
			return nil
		}
		prefix = t.stored.Key(s.ID)
	}
	rows := t.stored.Open(s.View, state.Range{Prefix: prefix, After: after})
	defer rows.Close()
	for rows.Next() {
		k := rows.Key()
		limit--
		if t.pending(s, k, rows.Row()) && !found(k) || limit <= 0 {
			return k
		}
	}
	return nil
}

func (t *table[R]) Erase(tx *op.Tx, s *Subject, k key.Key) bool {
	r, ok := t.stored.Get(tx, k)
	if !ok || !t.pending(s, k, r) {
		return false
	}
	if t.ID != nil {
		tx.MarkErased(t.ID(*r), s.ID)
	} else if f := reflect.ValueOf(r).Elem().FieldByName("ID"); f.IsValid() && !t.Space().Volatile {
		tx.MarkErased(urn.ID(f.String()), s.ID)
	}
	if t.End != nil {
		t.End(tx, r)
	}
	return t.stored.Erase(tx.Tx, k, t.clearIn(tx))
}
