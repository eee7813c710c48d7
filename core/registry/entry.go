// Package registry assigns a permanent name (URN), a kind, a registrant and a lifecycle to every
// entity. Other packages call Register or FindOrRegister in the transaction that creates an entity.
package registry

import (
	"cmp"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops contains the operations of the registry.
var Ops = &op.Set{Noun: "registry", Group: "Data model", Short: "Register and look up permanent URNs", Doc: "The registry assigns a permanent URN to every entity."}

// Lifecycles of an entry.
const (
	// Draft entries can't be referred to yet.
	Draft  = "draft"
	Active = "active"
	// Deprecated entries can be referred to, but cause a warning.
	Deprecated = "deprecated"
	// Archived entries accept no new references and are omitted from lists. Only a rollback
	// restores them.
	Archived = "archived"
)

// Entry is a registered name. Its URN and target never change, and no other entry has the same URN.
type Entry struct {
	ID                urn.ID     `cbor:"1,keyasint" json:"id" doc:"the entry ID"`
	URN               string     `cbor:"2,keyasint" json:"urn" doc:"weir:<kind>:<namespace>:<name>:<version>"`
	Kind              string     `cbor:"3,keyasint" json:"kind" doc:"the kind of the named entity"`
	Namespace         string     `cbor:"4,keyasint" json:"namespace" doc:"the namespace, within which the name is unique"`
	Name              string     `cbor:"5,keyasint" json:"name" doc:"the name within the namespace"`
	Version           uint64     `cbor:"12,keyasint" json:"version" doc:"the version in the URN"`
	Lifecycle         string     `cbor:"6,keyasint" json:"lifecycle" doc:"draft, active, deprecated or archived"`
	RegisteredAt      state.Time `cbor:"7,keyasint" json:"registered_at" doc:"when the entry was registered"`
	RegisteredBy      urn.ID     `cbor:"8,keyasint" json:"registered_by" doc:"the principal that registered the entry"`
	RegisteredByActor urn.ID     `cbor:"20,keyasint,omitempty" json:"registered_by_actor,omitempty" doc:"the agent or impersonator that acted for registered_by, if any"`
	EntryVersion      uint64     `cbor:"9,keyasint" json:"entry_version" doc:"the number of changes to the entry, plus 1"`
	TargetEntity      string     `cbor:"10,keyasint,omitempty" json:"target_entity,omitempty" doc:"the type of the named record, if any"`
	TargetID          urn.ID     `cbor:"11,keyasint,omitempty" json:"target_id,omitempty" doc:"the ID of the named record, if any"`
	PreviousID        urn.ID     `cbor:"13,keyasint,omitempty" json:"previous_entry_id,omitempty" doc:"the entry of the previous version, which this one supersedes"`
	Metadata          op.JSON    `cbor:"14,keyasint,omitempty" json:"metadata" doc:"custom metadata"`
	Tags              []string   `cbor:"15,keyasint,omitempty" json:"tags" doc:"the tags, sorted"`
	// Revision is the sort key of registry.changes.
	Revision uint64 `cbor:"16,keyasint" json:"revision" doc:"the revision of the last change"`
}

// TableColumns implements op.Listed.
func (Entry) TableColumns() []string {
	return []string{"id", "kind", "namespace", "name", "version", "lifecycle", "urn", "target_id?", "registered_by", "registered_at"}
}

// ETagVersion returns the version for the ETag header.
func (e Entry) ETagVersion() uint64 { return e.EntryVersion }

// urn returns the URN.
func (e *Entry) urn() urn.URN {
	return urn.URN{Kind: e.Kind, Namespace: e.Namespace, Name: e.Name, Version: int(e.Version)}
}

func (e *Entry) shown() Entry {
	s := *e
	s.Metadata = canon.OrEmptyObject(s.Metadata)
	if s.Tags == nil {
		s.Tags = []string{}
	}
	return s
}

// Indexes. Archived entries are omitted from those for kinds, namespaces and tags. Active entries
// are omitted from the index by lifecycle, since most entries are active.
var (
	byURN    = state.IndexOn(key.RegistryURN, func(e *Entry) []any { return []any{e.Kind, e.Namespace, e.Name, e.Version} })
	byTarget = state.IndexOn(key.RegistryTarget, func(e *Entry) []any {
		return state.If(e.TargetEntity != "", e.TargetEntity, string(e.TargetID), e.ID)
	})
	byKind      = state.IndexOn(key.RegistryKind, func(e *Entry) []any { return state.If(e.Lifecycle != Archived, e.Kind, e.ID) })
	byNamespace = state.IndexOn(key.RegistryNamespace, func(e *Entry) []any { return state.If(e.Lifecycle != Archived, e.Namespace, e.ID) })
	byTag       = &state.Index[Entry]{Space: key.RegistryTag, Keys: func(e *Entry, add func(key.Key)) {
		for _, tag := range e.Tags {
			if e.Lifecycle != Archived {
				add(state.Key(key.RegistryTag, tag, e.ID))
			}
		}
	}}
	byLifecycle = state.IndexOn(key.RegistryLifecycle, func(e *Entry) []any { return state.If(e.Lifecycle != Active, e.Lifecycle, e.ID) })
	byChange    = state.IndexOn(key.RegistryChange, func(e *Entry) []any { return []any{e.Revision, e.ID} })
)

var entries = state.TableOn(key.Registry, func(e *Entry) []any { return []any{e.ID} },
	byURN, byTarget, byKind, byNamespace, byTag, byLifecycle, byChange)

// Find returns the entry with the given ID.
func Find(v state.View, id urn.ID) (*Entry, bool) {
	return entries.FindByID(v, urn.PrefixRegistry, id)
}

// ByURN returns the entry with the given URN.
func ByURN(v state.View, name urn.URN) (*Entry, bool) {
	return state.First(byURN.Under(v, name.Kind, name.Namespace, name.Name, uint64(name.Version)))
}

// Newest returns the entry with the highest version of a name.
func Newest(v state.View, kind, namespace, name string) (*Entry, bool) {
	return state.First(byURN.Before(v, "", kind, namespace, name))
}

// ByTarget returns the newest entry for a record.
func ByTarget(v state.View, entity string, target urn.ID) (*Entry, bool) {
	return state.First(byTarget.Before(v, "", entity, string(target)))
}

// insert registers an entry whose kind, namespace, name and version are set. It returns
// already-registered unless the version is higher than all earlier ones of the name.
func insert(tx *op.Tx, e *Entry) *fault.Fault {
	if f := e.urn().Check(); f != nil {
		return f
	}
	if before, used := Newest(tx, e.Kind, e.Namespace, e.Name); used {
		if e.Version <= before.Version {
			return fault.New(fault.AlreadyRegistered, "%s is already registered; names can't be reused", before.URN).With("urn", before.URN)
		}
		e.PreviousID = before.ID
	}
	e.Lifecycle = cmp.Or(e.Lifecycle, Active)
	e.ID, e.URN = tx.NewID(urn.PrefixRegistry), e.urn().String()
	e.RegisteredAt, e.RegisteredBy, e.RegisteredByActor = tx.Time(), tx.Caller.ID, tx.Delegate()
	e.EntryVersion, e.Revision = 1, tx.Revision()
	entries.Insert(tx.Tx, e)
	return nil
}

// put writes a changed entry and increments its version.
func (e *Entry) put(tx *op.Tx) {
	e.EntryVersion++
	e.Revision = tx.Revision()
	entries.Put(tx.Tx, e)
}

// change writes a changed entry and adds an audit entry.
func (e *Entry) change(tx *op.Tx, action string, before Entry) {
	e.put(tx)
	tx.Record(op.Record{Action: action, Entity: EntityEntry, TargetID: e.ID, Before: before.shown(), After: e.shown()})
}

const exampleID urn.ID = "reg_01890a5d0c1e7000a000000000000001"

var example = Entry{
	ID: exampleID, URN: "weir:model:app:invoice:1", Kind: "model", Namespace: "app", Name: "invoice", Version: 1, Lifecycle: Active,
	RegisteredAt: sample.Time, RegisteredBy: "root", EntryVersion: 1, Metadata: op.JSON(`{"team":"billing"}`), Tags: []string{"money"}, Revision: 7,
}
