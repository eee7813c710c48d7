package registry

import (
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Names of the registry's entities in the audit trail.
const (
	EntityEntry = "registry_entry"
	EntityKind  = "registry_kind"
	// EntityRegistry is the registry as a whole. Its ID is the same text.
	EntityRegistry = "registry"
)

// Entries and the status of the registry can be rolled back. Kinds cannot: they never change after
// their definition.
var (
	_ = op.NewEntity(Ops, op.Entity{Name: EntityEntry, Prefixes: []string{urn.PrefixRegistry}, Load: knownEntry, Rights: entryRights, Revert: revertEntry})
	_ = op.NewEntity(Ops, op.Entity{Name: EntityRegistry, Load: knownStatus, Rights: statusRights, Revert: revertStatus})
)

// entryContent is the part of an entry that a rollback restores.
type entryContent struct {
	Lifecycle string `json:"lifecycle"`
	Metadata  string `json:"metadata"`
	Tags      string `json:"tags"`
}

func (e *Entry) content() entryContent {
	s := e.shown()
	// Tags contain no control characters, so a newline separates them.
	return entryContent{Lifecycle: s.Lifecycle, Metadata: string(s.Metadata), Tags: strings.Join(s.Tags, "\n")}
}

func knownEntry(v state.View, id urn.ID) (op.EntityState, bool) {
	e, ok := Find(v, id)
	if !ok {
		return op.EntityState{}, false
	}
	return op.EntityState{Type: EntityEntry, Version: e.EntryVersion, Ended: e.Lifecycle == Archived, State: e.shown(), Content: e.content()}, true
}

func entryRights(v state.View, id urn.ID) (see, revert []op.Right) {
	e, ok := Find(v, id)
	if !ok {
		return nil, nil
	}
	registrant := op.Right{Target: op.Principal(e.RegisteredBy), Level: op.Own}
	revert = []op.Right{{Permission: op.Administer}}
	see = []op.Right{{Permission: op.ReadAudit}, {Permission: op.Administer}, registrant}
	if !e.namesType() {
		revert = append(revert, registrant)
	}
	if e.TargetEntity != "" {
		see = append(see, op.Right{Target: op.Target{Entity: e.TargetEntity, ID: e.TargetID}, Level: op.Read})
	}
	return see, revert
}

func revertEntry(tx *op.Tx, id urn.ID, past state.View) error {
	e, ok := Find(tx, id)
	if !ok {
		return op.NotFound()
	}
	if err := checkPredefined(tx, e.Kind); err != nil {
		return err
	}
	was, had := Find(past, id)
	switch {
	case !had && e.Lifecycle == Archived, had && e.content() == was.content():
		return op.NothingToRevert("the entry is as it was")
	case !had:
		e.Lifecycle = Archived
	default:
		e.Lifecycle, e.Metadata, e.Tags = was.Lifecycle, was.Metadata, was.Tags
	}
	e.put(tx)
	return nil
}

func knownStatus(v state.View, id urn.ID) (op.EntityState, bool) {
	s := status(v)
	content := struct {
		Frozen bool `json:"frozen"`
	}{s.Frozen}
	return op.EntityState{Type: EntityRegistry, Version: s.Version, State: s, Content: content}, id == EntityRegistry
}

func statusRights(state.View, urn.ID) (see, revert []op.Right) {
	admin := op.Right{Permission: op.Administer}
	return []op.Right{admin, {Permission: op.ReadAudit}}, []op.Right{admin}
}

func revertStatus(tx *op.Tx, _ urn.ID, past state.View) error {
	is, was := status(tx), status(past)
	if is.Frozen == was.Frozen {
		return op.NothingToRevert("the registry is as it was")
	}
	is.to(tx, was.Frozen)
	return nil
}
