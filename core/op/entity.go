package op

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Undo declares how a command can be undone, or why it cannot.
type Undo struct {
	by, final string
}

// Reversible declares that a rollback undoes the command: it restores the previous content of every
// entity in the command's audit entries. by is the usual way to undo it, preferably an operation.
func Reversible(by string) Undo { return Undo{by: by} }

// Final declares that the command cannot be undone. Results of rollbacks store the reason, so
// declare it with fault.Reason.
func Final(reason string) Undo { return Undo{final: reason} }

// By returns the usual way to undo the command; empty if there is none.
func (u Undo) By() string { return u.by }

// Code returns the stored reason why the command is final; empty if it is not.
func (u Undo) Code() string { return u.final }

// Why returns the sentence that users see for Code.
func (u Undo) Why() string { return fault.Explain(u.final) }

// Reversible reports whether a rollback undoes the command.
func (u Undo) Reversible() bool { return u.by != "" }

func (u Undo) String() string {
	if u.final != "" {
		return "not possible by rollback; " + u.Why()
	}
	return u.by
}

// EntityState is the state of an entity in one view.
type EntityState struct {
	// Type is the object type for objects, otherwise the name of the entity.
	Type string
	// ScopeID is the scope that the entity belongs to, if any.
	ScopeID urn.ID
	// ObjectID is the object that the entity shares into a scope, if any.
	ObjectID urn.ID
	// OwnerID is the owner that a rollback restores, if any.
	OwnerID urn.ID
	// OrgID is the organization that the entity itself stores, if any.
	OrgID urn.ID
	// Version is the number of changes to the entity; 0 if they are not counted.
	Version uint64
	// Ended reports that the entity was deleted, archived or revoked.
	Ended bool
	// State is the visible state of the entity. It encodes to canonical JSON.
	State any
	// Audited replaces State in the digests of audit entries, if State is only a part of the row or
	// contains content that is recorded as a commitment. It is computed from the stored rows, so
	// that verification detects changes to them.
	Audited any
	// Content is the part of the state that a rollback restores. It excludes counters, times, and
	// ids of rows that a rollback may create anew. Equal contents have equal JSON encodings.
	Content any
}

// AuditValue returns the value whose digest audit entries record as the entity's state.
func (k *EntityState) AuditValue() any {
	if k.Audited != nil {
		return k.Audited
	}
	return k.State
}

// Right is one sufficient condition for access: a level on a target, or a cluster permission.
type Right struct {
	Target     Target
	Level      Level
	Permission Permission
	// OrgID is set for the right of an owner that counts only for the members of this organization.
	OrgID urn.ID
	// Member requires a role other than guest in the scope Target itself. Read access by a scope above or by a cluster
	// permission is not sufficient. With Guests, the role guest is sufficient.
	Member, Guests bool
}

// Holders returns the Entity.Rights of an entity that belongs to the cluster: only permissions give access.
func Holders(see []Permission, revert ...Permission) func(state.View, urn.ID) (see, revert []Right) {
	right := func(p Permission) Right { return Right{Permission: p} }
	return func(state.View, urn.ID) (_, _ []Right) { return slicesx.Map(see, right), slicesx.Map(revert, right) }
}

// Entity declares a kind of entity whose history can be shown and rolled back. It is declared by
// the package that owns the rows.
type Entity struct {
	// Name is the entity name in audit entries.
	Name string
	// Since is the feature level from which commands know the entity. Below it, they must reject its name and its ids
	// exactly as earlier releases do.
	Since feature.Gate
	// Prefixes are the id prefixes of the entity; principal accepts every form of principal id.
	// Without prefixes any text may be an id.
	Prefixes []string
	// Credentials is copied from the Set: the history of credentials is as protected as the
	// credentials.
	Credentials bool
	// NeedsObject is set if Rights shows the history only to a caller that can also read EntityState.ObjectID.
	NeedsObject bool
	// Load returns the state of the entity with the given id, and whether it exists.
	Load func(v state.View, id urn.ID) (EntityState, bool)
	// RollbackID is set if ended rows are never restored but followed by new rows. It returns the
	// first row of that sequence. Rollbacks and Content then refer to the sequence as a whole.
	RollbackID func(v state.View, id urn.ID) urn.ID
	// Redact removes from a state what the caller may not see, although the caller may see the
	// entity. Nil if there is no such part.
	Redact func(v *View, id urn.ID, state any) any
	// Rights returns who may see the history of an entity, and who may roll back its changes. Any
	// one of the conditions is sufficient.
	Rights func(v state.View, id urn.ID) (see, revert []Right)
	// Revert restores the content that the entity has in past, or ends the entity if it does not
	// exist there. It adds new versions and never deletes any; the caller adds the audit record. It
	// returns NothingToRevert if the content is already equal, and a fault (rollback-conflict or
	// precondition-failed) if the current state does not allow the change.
	Revert func(tx *Tx, id urn.ID, past state.View) error
	// RevertContent is like Revert but keeps the current owner. It is nil for access rights and
	// settings, which a rollback of content leaves unchanged.
	RevertContent func(tx *Tx, id urn.ID, past state.View) error
}

// ParseID parses the id of an entity of this kind.
func (e *Entity) ParseID(text string) (urn.ID, *fault.Fault) { return parseID(text, e.Prefixes) }

// NothingToRevert is returned by Entity.Revert if there is nothing to restore. Its value is the
// reason. Results of rollbacks store it, so declare it with fault.Reason.
type NothingToRevert string //nolint:errname // it is an outcome

func (m NothingToRevert) Error() string { return string(m) }

// NewEntity declares an entity and adds it to set.
func NewEntity(set *Set, e Entity) *Entity {
	e.Credentials = set.Credentials
	set.entities = append(set.entities, &e)
	return &e
}

// Entity returns the entity with the given name.
func (c *Catalog) Entity(name string) (*Entity, bool) {
	for _, e := range c.entities {
		if e.Name == name {
			return e, true
		}
	}
	return nil, false
}

// EntityOf returns the entity that an id belongs to, based on its prefix. An id without a known
// prefix may belong to a principal. So may one whose prefix was reserved later, or to an application.
func (c *Catalog) EntityOf(id string) (*Entity, bool) {
	var principal *Entity
	for _, e := range c.entities {
		if slices.Contains(e.Prefixes, "principal") {
			principal = e
		} else if len(e.Prefixes) > 0 && urn.IsValid(urn.ID(id), e.Prefixes...) && !urn.HasReservedPrefix(urn.ID(id)) {
			return e, true
		}
	}
	if principal != nil {
		if _, f := principal.ParseID(id); f == nil {
			return principal, true
		}
	}
	return nil, false
}

// EntityByPrefix is EntityOf for an ID that the store has issued, so it also knows the prefixes that were reserved later.
func (c *Catalog) EntityByPrefix(id urn.ID) (*Entity, bool) {
	for _, e := range c.entities {
		if len(e.Prefixes) > 0 && urn.IsValid(id, e.Prefixes...) {
			return e, true
		}
	}
	return c.EntityOf(string(id))
}

// Entities returns all entities, ordered by layer.
func (c *Catalog) Entities() []*Entity { return append([]*Entity(nil), c.entities...) }

// At returns the catalog without the entities that are newer than a feature level.
func (c *Catalog) At(level uint64) *Catalog {
	if level >= state.Format {
		return c
	}
	older := *c
	older.entities = slices.DeleteFunc(c.Entities(), func(e *Entity) bool { return !e.Since.EnabledAt(level) })
	return &older
}

func (c *Catalog) addEntities(s *Set) {
	for _, e := range s.entities {
		if _, known := c.Entity(e.Name); known {
			panic(fmt.Sprintf("op: entity %s is declared twice", e.Name))
		}
		c.entities = append(c.entities, e)
	}
}
