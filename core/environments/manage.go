package environments

import (
	"cmp"
	"reflect"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Input names an environment.
type Input struct {
	ID urn.ID `json:"id" op:"path,id=env" doc:"the environment"`
}

// UpdateInput is the input of Update. Absent members keep their values.
type UpdateInput struct {
	Input
	Name        string     `json:"name,omitempty" op:"compared,min=1,max=128" doc:"new name"`
	Description *string    `json:"description,omitempty" op:"max=4096" doc:"new description"`
	Metadata    op.JSON    `json:"metadata,omitempty" op:"max=16KiB" doc:"keys to set; null deletes a key, absent keys are kept"`
	ExpiresAt   state.Time `json:"expires_at,omitzero" doc:"when it is discarded"`
	Keep        *bool      `json:"keep,omitempty" doc:"true: never expire; false: a kept environment expires in 7 days"`
	Status      string     `json:"status,omitempty" op:"enum=active|suspended|completed|promoted|discarded" doc:"suspended or completed for an active environment, active for a suspended one"`
}

// transitions are the changes of the status that Update makes, with their actions.
var transitions = map[[2]string]string{
	{record.Active, Suspended}: ActionSuspend, {Suspended, record.Active}: ActionResume, {record.Active, Completed}: ActionComplete,
}

// Update changes an environment.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Environment]{
	Name: "update", Since: feature.Environments, Summary: "Change an environment, or suspend, resume or complete it.",
	Route:  "PATCH /v1/environments/{id}",
	Doc:    "Unless an environment is active, its objects and members cannot be changed.",
	Access: store.Changed("update").Delegable(), Faults: []fault.Code{fault.VersionConflict, fault.PayloadTooLarge}, Versioned: true,
	Example: UpdateInput{Input: Input{Example.ID}, Keep: new(true)}, Result: Example, Undo: op.Reversible("environment.update"),
	Validate: func(in *UpdateInput) *fault.Fault { return checkKeep(in.Keep != nil && *in.Keep, in.ExpiresAt) },
	Frozen:   op.Only(op.EndsAccess, "if it only suspends the environment", onlySuspends),
}, func(tx *op.Tx, in UpdateInput) (Environment, error) {
	e, err := store.Change(tx, "update", in.ID, func(e *Environment) error {
		status := cmp.Or(in.Status, e.Status)
		if status != e.Status && transitions[[2]string{e.Status, status}] == "" {
			return fault.New(fault.InvalidTransition, "an update cannot change the status from %s to %s; it suspends or completes an active "+
				"environment, and resumes a suspended one", e.Status, status).With("status", e.Status)
		}
		e.Name, e.Status = cmp.Or(in.Name, e.Name), status
		e.Description = optional.Or(in.Description, e.Description)
		var f *fault.Fault
		if e.Metadata, f = op.Merge(e.Metadata, in.Metadata); f != nil {
			return f
		}
		return e.setExpiry(tx, in.Keep, in.ExpiresAt)
	})
	return e.shown(), err
})

func onlySuspends(_ *op.Tx, in UpdateInput) bool {
	return reflect.DeepEqual(in, UpdateInput{Input: in.Input, Status: Suspended})
}

func checkKeep(keep bool, expiresAt state.Time) *fault.Fault {
	if keep && expiresAt != 0 {
		return fault.Invalid("/expires_at", "cannot be combined with keep; omit one of them")
	}
	return nil
}

func (e *Environment) setExpiry(tx *op.Tx, keep *bool, at state.Time) error {
	switch {
	case at != 0 && at <= tx.Time():
		return fault.Invalid("/expires_at", "must be in the future")
	case at != 0:
		e.ExpiresAt = at
	case keep != nil && *keep:
		e.ExpiresAt = 0
	case keep != nil:
		e.ExpiresAt = cmp.Or(e.ExpiresAt, tx.Time()+lifetime)
	}
	return nil
}

// DiscardInput is the input of Discard.
type DiscardInput struct {
	Input
	Reason string `json:"reason,omitempty" op:"max=1024" doc:"the reason, for the audit trail"`
}

// Discard ends an environment with all its objects. Their rows do not change.
var Discard = op.NewCommand(Ops, op.Spec[DiscardInput, Environment]{
	Name: "discard", Summary: "End an environment; its objects immediately become inaccessible.",
	Since: feature.Environments, Route: "POST /v1/environments/{id}/discard",
	Doc: "Afterwards only its owners see the environment, and can roll the discard back. The owners of its organization can then purge its objects.",
	Access: op.Anyone(ActionDiscard).Delegable().
		InHandler("the administrators of its scope, and the owners of its organization, but not their agents", fault.NotFound, fault.PermissionDenied),
	Relief: true, Undo: op.Reversible("a rollback of the audit entry"),
	Example: DiscardInput{Input: Input{Example.ID}, Reason: "done"}, Result: Example,
	Frozen: op.EndsAccess,
}, func(tx *op.Tx, in DiscardInput) (Environment, error) {
	e, overseen, err := findDiscardable(tx, in.ID)
	if err != nil {
		return Environment{}, err
	}
	tx.SetReason(in.Reason)
	e.discard(tx, Discarded)
	if overseen {
		return e.shownTo(tx.View()), nil
	}
	return e.shown(), nil
})

func (e *Environment) discard(tx *op.Tx, why string) {
	before := *e
	if e.Status != Discarded {
		e.Status, e.EndReason = Discarded, why
		store.Save(tx, ActionDiscard, e, &before, fault.Member{Name: "end_reason", Value: why})
	}
}

var _ = op.NewDeadline(Ops, op.Deadline{Kind: Entity, Handle: func(tx *op.Tx, id string) error {
	if e, ok := Find(tx, urn.ID(id)); ok && e.isDue(tx.Time()) {
		tx.SetOperation(Discard.Name) // the entries of deadline.run cannot be rolled back
		e.discard(tx, expired)
	}
	return nil
}})

// DiscardAbandoned discards an environment that has no owner any more.
func DiscardAbandoned(tx *op.Tx, id urn.ID) {
	if e, ok := Find(tx, id); ok {
		e.discard(tx, Discarded)
	}
}
