package registry

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// EntryInput names a registry entry.
type EntryInput struct {
	ID urn.ID `json:"id" op:"path,id=reg" doc:"the entry ID"`
}

// findManaged returns an entry if the caller may change it. Cluster administrators may change every
// entry. The principal that registered it may do so too, unless it names an object type.
func findManaged(tx *op.Tx, action string, id urn.ID) (*Entry, error) {
	target := op.Target{Entity: EntityEntry, ID: id}
	e, ok := Find(tx, id)
	if !ok || !tx.View().InOrg(target) {
		return nil, system.MissingTarget(tx.View(), action, target)
	}
	if err := checkPredefined(tx, e.Kind); err != nil {
		return nil, err
	}
	if tx.Caller.Holds(op.Administer) || e.RegisteredBy == tx.Caller.ID && !e.namesType() {
		return e, nil
	}
	d := op.Decision{Visible: mayRead(tx.View(), e)}
	return nil, &op.AccessDenied{Fault: d.Fault(op.Write), Action: action, Target: target, Decision: d}
}

// UpdateInput contains the changes to an entry; absent fields are unchanged.
type UpdateInput struct {
	ID           urn.ID    `json:"id" op:"path,id=reg" doc:"the entry ID"`
	Metadata     op.JSON   `json:"metadata,omitempty" op:"max=16KiB" doc:"fields to set; null removes a field, and all others are unchanged"`
	Tags         *[]string `json:"tags,omitempty" op:"compared,max=32" doc:"the complete new list of tags; unchanged when absent"`
	EntryVersion uint64    `json:"entry_version,omitempty" doc:"the expected entry_version; not checked when absent"`
}

// Update changes the metadata or tags of an entry.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Entry]{
	Name:      "update",
	Summary:   "Change the metadata or tags of a registry entry.",
	Route:     "PATCH /v1/registry/entries/{id}",
	Access:    op.Anyone("update"),
	Faults:    []fault.Code{fault.NotFound, fault.PermissionDenied, fault.VersionConflict, fault.ValidationFailed, fault.PayloadTooLarge},
	Example:   UpdateInput{ID: exampleID, Metadata: op.JSON(`{"team":"billing"}`)},
	Result:    example,
	Undo:      op.Reversible("registry.update with the previous values"),
	Versioned: true,
	Validate: func(in *UpdateInput) *fault.Fault {
		if in.Tags == nil {
			return nil
		}
		return checkTags(*in.Tags)
	},
	Frozen: op.ByOperator.ForHolders(op.Administer),
}, func(tx *op.Tx, in UpdateInput) (Entry, error) {
	e, err := findManaged(tx, "update", in.ID)
	if err != nil {
		return Entry{}, err
	}
	if f := tx.CheckVersion(e.EntryVersion, in.EntryVersion); f != nil {
		return Entry{}, f
	}
	before := *e
	merged, f := op.Merge(e.Metadata, in.Metadata)
	if f != nil {
		return Entry{}, f
	}
	e.Metadata = merged
	if in.Tags != nil {
		e.Tags = sorted(*in.Tags)
	}
	if !bytes.Equal(e.Metadata, before.Metadata) || !slices.Equal(e.Tags, before.Tags) {
		e.change(tx, "update", before)
	}
	return e.shown(), nil
})

// transitions lists the allowed changes of the lifecycle.
var transitions = []struct{ from, to string }{
	{Draft, Active},
	{Draft, Archived},
	{Active, Deprecated},
	{Active, Archived},
	{Deprecated, Active},
	{Deprecated, Archived},
}

// TransitionInput contains the new lifecycle of an entry.
type TransitionInput struct {
	ID        urn.ID `json:"id" op:"path,id=reg" doc:"the entry ID"`
	Lifecycle string `json:"lifecycle" op:"required,enum=active|deprecated|archived" doc:"the new lifecycle"`
}

// Transition changes the lifecycle of an entry.
var Transition = op.NewCommand(Ops, op.Spec[TransitionInput, Entry]{
	Name:      "transition",
	Summary:   "Change the lifecycle of an entry: from draft to active, to deprecated and back, or to archived.",
	Route:     "POST /v1/registry/entries/{id}/transition",
	Access:    op.Anyone("lifecycle_change"),
	Faults:    []fault.Code{fault.NotFound, fault.PermissionDenied, fault.InvalidTransition, fault.VersionConflict},
	Example:   TransitionInput{ID: exampleID, Lifecycle: Deprecated},
	Result:    moved(Deprecated),
	Undo:      op.Reversible("a rollback of the entry"),
	Versioned: true,
	Frozen:    op.ByOperator.ForHolders(op.Administer),
}, func(tx *op.Tx, in TransitionInput) (Entry, error) {
	return move(tx, "lifecycle_change", in.ID, in.Lifecycle)
})

// Archive retires a name. It can't be registered again.
var Archive = op.NewCommand(Ops, op.Spec[EntryInput, Entry]{
	Name:      "archive",
	Summary:   "Archive an entry. New references to it are rejected, and its name can't be reused.",
	Route:     "POST /v1/registry/entries/{id}/archive",
	Access:    op.Anyone("unregister"),
	Faults:    []fault.Code{fault.NotFound, fault.PermissionDenied, fault.InvalidTransition, fault.VersionConflict},
	Example:   EntryInput{ID: exampleID},
	Result:    moved(Archived),
	Undo:      op.Reversible("a rollback of the entry"),
	Relief:    true,
	Versioned: true,
	Frozen:    op.ByOperator.ForHolders(op.Administer),
}, func(tx *op.Tx, in EntryInput) (Entry, error) { return move(tx, "unregister", in.ID, Archived) })

func move(tx *op.Tx, action string, id urn.ID, to string) (Entry, error) {
	e, err := findManaged(tx, action, id)
	if err != nil {
		return Entry{}, err
	}
	if f := tx.CheckVersion(e.EntryVersion, 0); f != nil {
		return Entry{}, f
	}
	if !slices.Contains(transitions, struct{ from, to string }{e.Lifecycle, to}) {
		return Entry{}, fault.New(fault.InvalidTransition, "an entry can't change from %s to %s", e.Lifecycle, to).
			With("lifecycle", e.Lifecycle).With("to", to)
	}
	before := *e
	e.Lifecycle = to
	e.change(tx, action, before)
	return e.shown(), nil
}

func moved(to string) Entry {
	e := example
	e.Lifecycle, e.EntryVersion = to, 2
	return e
}
