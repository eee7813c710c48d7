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
	_ = op.NewRowEntity(Ops, op.RowEntity[Entry]{Name: EntityEntry, Prefixes: []string{urn.PrefixRegistry}, Find: Find, State: knownEntry, RowRights: entryRights, Revert: revertEntry})
	_ = op.NewEntity(Ops, op.Entity{Name: EntityRegistry, Load: knownStatus, Rights: op.Holders([]op.Permission{op.Administer, op.ReadAudit}, op.Administer), Revert: revertStatus})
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

func knownEntry(_ state.View, e *Entry) op.EntityState {
	return op.EntityState{Version: e.EntryVersion, Ended: e.Lifecycle == Archived, State: e.shown(), Content: e.content()}
}

func entryRights(_ state.View, e *Entry) (see, revert []op.Right) {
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

func revertEntry(tx *op.Tx, e, was *Entry) error {
	if err := checkPredefined(tx, e.Kind); err != nil {
		return err
	}
	switch {
	case was == nil && e.Lifecycle == Archived, was != nil && e.content() == was.content():
		return op.NothingToRevert("the entry is as it was")
	case was == nil:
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

func revertStatus(tx *op.Tx, _ urn.ID, past state.View) error {
	is, was := status(tx), status(past)
	if is.Frozen == was.Frozen {
		return op.NothingToRevert("the registry is as it was")
	}
	is.to(tx, was.Frozen)
	return nil
}

// An entry belongs to the organization of the record that it names.
var _ = op.Declare(Ops, op.Freezing{
	Entity: EntityEntry,
	Place: func(v state.View, id urn.ID) op.Target {
		e := state.OrZero(Find(v, id))
		return op.Target{Entity: e.TargetEntity, ID: e.TargetID}
	},
	Allows: op.IfAdministrator,
})
