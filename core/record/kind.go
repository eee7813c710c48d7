// Package record stores kinds of records that have an owner, an optional scope, a name and a status. A kind is declared once.
// Its table, access checks, list, versions, audit entries, rollback and event types follow from the declaration.
package record

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/fieldundo"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Kind declares a kind of records with rows of type R, which embeds Header.
type Kind[R any] struct {
	// Entity is the name in audit entries and event types. Prefix begins the IDs, and is one that core/urn reserves.
	Entity, Prefix string
	// Noun names one record in messages. Messages add an s for the plural.
	Noun string
	// Since is the feature level of the kind.
	Since  feature.Gate
	Spaces Spaces
	// Indexes are updated in addition to the indexes of Spaces.
	Indexes []*state.Index[R]
	// Content returns pointers to the fields that a rollback restores, besides the name and the status.
	Content func(*R) []any
	// Manage are the roles that change and archive a record. See adds roles that read it. Rollback replaces Manage for
	// rollbacks, unless it is 0.
	Manage, See, Rollback owned.Roles
	// PerOwner and PerScope limit the records that are not archived; 0 means no limit. PerOwner is at most op.PageScan.
	PerOwner, PerScope int
	// Limit counts the records that are not archived for their owners and organizations, and limits them. With PerOwner, the
	// owner's records are counted as for that, and the configured limit replaces the number.
	Limit *growth.Count
	// Stoppable lets cluster administrators list and stop all records. The kind hides the content from callers that fail Manages.
	Stoppable bool
	// Ended replaces the status Archived. It is for a kind whose records each have a scope of their own, which follows their status.
	Ended string
	// Transitions are the audit actions of a Change from one status to another. They replace its action, except for rules.
	Transitions map[[2]string]string
	// Events are the words of the event types, by default "created updated archived restored".
	Events string
	// State returns what the history and the audit trail show of a row, by default all of its JSON form.
	State func(*R) any
	// Redact returns the part of a past state that the caller may see in the history of a record. It must not change its arguments.
	Redact func(v *op.View, current *R, state any) any

	// Fields and Released are for kinds whose rows and answers were released without Header.
	Fields   func(*R) Fields
	Released *Released
}

// Released lists where a released kind answers differently from new ones. Such a kind also ignores frozen scopes.
type Released struct {
	// ArchivedCode and ArchivedDetail reject a change of an archived record.
	ArchivedCode   fault.Code
	ArchivedDetail string
	// Unchanged is the reason why a rollback has nothing to restore.
	Unchanged op.NothingToRevert
	// IgnoresRules omits the check of the rules that deny an action on the scope or organization.
	IgnoresRules bool
	// OmitsOrg omits org_id from the metadata of audit entries.
	OmitsOrg bool
}

// Spaces are the key spaces of a kind. A released kind leaves out the indexes that it does not have.
type Spaces struct{ Rows, ByOwner, ByScope, ByOrg, Active key.Space }

// NewSpaces declares the key spaces of a new kind, with five IDs from first on.
func NewSpaces(first uint16, layer, name string) Spaces {
	space := func(n uint16, suffix string) key.Space {
		return key.Declare(key.Space{ID: first + n, Layer: layer, Name: name + suffix})
	}
	return Spaces{space(0, ""), space(1, "_owner"), space(2, "_scope"), space(3, "_org"), space(4, "_active")}
}

// Info is the part of a Kind that does not depend on its row type, with the defaults filled in.
type Info struct {
	// Set contains the operations of the kind.
	Set                   *op.Set
	Entity, Prefix, Noun  string
	Events, Ended         string
	Manage, See, Rollback owned.Roles
	PerOwner, PerScope    int
	Released              *Released
}

// kinds is filled while packages are initialized, and is read-only afterwards.
var kinds []*Info

// Kinds returns all declared kinds.
func Kinds() []*Info { return slices.Clone(kinds) }

// KindOf returns the kind with the name of an entity.
func KindOf(entity string) (*Info, bool) {
	return slicesx.Find(kinds, func(k *Info) bool { return k.Entity == entity })
}

// Store contains the records of a kind.
type Store[R any] struct {
	*Info
	// Table is for scans. Save writes to it.
	Table *state.Table[R]

	kind                            Kind[R]
	byOwner, byScope, byOrg, active *state.Index[R]
	onWrite                         func(tx *op.Tx, r, before *R)
	onRollback                      func(tx *op.Tx, r, before *R) error
}

// Declare adds a kind and its entity to set. It must be called only to initialize package variables.
func Declare[R any](set *op.Set, k Kind[R]) *Store[R] {
	if _, embeds := any(new(R)).(hasHeader); embeds == (k.Released != nil) || k.Manage == 0 || !embeds && k.Fields == nil {
		panic("record: " + k.Entity + " must set Manage, and either embed Header or set Fields and Released")
	}
	if k.Fields == nil {
		k.Fields = func(r *R) Fields {
			f := any(r).(hasHeader).header().fields()
			f.ended = k.Ended
			return f
		}
	}
	s := &Store[R]{kind: k, Info: &Info{
		Set: set, Entity: k.Entity, Prefix: k.Prefix, Noun: k.Noun,
		Events: cmp.Or(k.Events, "created updated archived restored"), Ended: k.Ended,
		Manage: k.Manage, See: k.See | k.Manage, Rollback: cmp.Or(k.Rollback, k.Manage),
		PerOwner: k.PerOwner, PerScope: k.PerScope, Released: k.Released,
	}}
	s.declareTable()
	op.NewEntity(set, op.Entity{Name: k.Entity, Since: k.Since, Prefixes: []string{k.Prefix}, Load: s.load, Redact: s.redact, Rights: s.rights, Revert: s.revert})
	op.Declare(set, s.freezing())
	op.Declare(set, fieldundo.Entity{Name: k.Entity, Revert: s.revertFields})

	kinds = append(kinds, s.Info)
	return s
}

// OnWrite sets a function that runs after each write of a row, also by a rollback. before is nil for a new record. Such functions are
// not fields of Kind, since a function that uses the store would make its initialization a cycle.
func (s *Store[R]) OnWrite(f func(tx *op.Tx, r, before *R)) *Store[R] {
	s.onWrite = f
	return s
}

// OnRollback sets a function that checks and completes the row that a rollback would write, which can equal before. Its faults
// have the code precondition-failed; declare their details with fault.Reason.
func (s *Store[R]) OnRollback(f func(tx *op.Tx, r, before *R) error) *Store[R] {
	s.onRollback = f
	return s
}

func (s *Store[R]) declareTable() {
	spaces := s.kind.Spaces
	var indexes []*state.Index[R] // their order is part of the digest of the state
	index := func(space key.Space, keys func(f Fields, add func(parts ...any))) *state.Index[R] {
		if space.ID == 0 {
			return nil
		}
		x := &state.Index[R]{Space: space, Keys: func(r *R, add func(key.Key)) {
			f := s.kind.Fields(r)
			keys(f, func(parts ...any) { add(state.Key(space, append(parts, f.ID)...)) })
		}}
		indexes = append(indexes, x)
		return x
	}
	s.byOwner, s.byScope = index(spaces.ByOwner, Fields.ownerKeys), index(spaces.ByScope, Fields.scopeKeys)
	s.active = index(spaces.Active, Fields.activeKeys)
	indexes = append(indexes, s.kind.Indexes...)
	s.byOrg = index(spaces.ByOrg, Fields.orgKeys)
	s.Table = state.NewTable(state.Spec[R]{
		Space:      spaces.Rows,
		Parts:      func(r *R) []any { return []any{s.kind.Fields(r).ID} },
		Indexes:    indexes,
		References: func(r *R, to func(key.Key)) { s.kind.Fields(r).references(to) },
	})
}

// Find returns a record without checking access.
func (s *Store[R]) Find(v state.View, id urn.ID) (*R, bool) {
	return s.Table.FindByID(v, s.Prefix, id)
}
