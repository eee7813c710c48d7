package environments

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
)

// maxSnapshots is the number of snapshots that an environment keeps.
const maxSnapshots = 100

// Snapshot names a revision.
type Snapshot struct {
	Name      string     `cbor:"1,keyasint" json:"name" doc:"its name, unique in the environment"`
	Revision  uint64     `cbor:"2,keyasint" json:"revision" doc:"the revision that it names"`
	CreatedAt state.Time `cbor:"3,keyasint" json:"created_at" doc:"when it was taken"`
}

func (e *Environment) snapshot(name string) (Snapshot, bool) {
	return slicesx.Find(e.Snapshots, func(s Snapshot) bool { return s.Name == name })
}

// checkActive returns an error unless the objects of the environment can be changed.
func (e *Environment) checkActive(v state.View) error {
	if err := store.CheckOpen(v, e); err != nil {
		return err
	}
	return tenancy.CheckAllOpen(v, e.ScopeID).ErrorOrNil()
}

// SnapshotInput is the input of TakeSnapshot.
type SnapshotInput struct {
	Input
	Name string `json:"name" op:"required,compared,min=1,max=128" doc:"a name that no snapshot of the environment has"`
}

// TakeSnapshot stores the current revision under a name.
var TakeSnapshot = op.NewCommand(Ops, op.Spec[SnapshotInput, Snapshot]{
	Name: "snapshot", Since: feature.Environments,
	Summary: "Name the current state of an environment, to restore it later.",
	Route:   "POST /v1/environments/{id}/snapshots",
	Doc:     "A snapshot copies nothing. An environment keeps the newest 100. The operation can't be part of a batch.",
	Access:  op.Anyone(ActionSnapshot).Delegable().InHandler("the editors and administrators of its scope", fault.NotFound, fault.PermissionDenied),
	Faults:  []fault.Code{fault.AlreadyExists, fault.InvalidTransition, fault.ScopeFrozen, fault.OrgNotActive},
	Example: SnapshotInput{Input{Example.ID}, "before-cleanup"}, Result: Snapshot{"before-cleanup", 42, sample.Time},
	Undo:  op.Reversible("a rollback of the audit entry"),
	Alone: true, // the items of a batch have one revision
}, func(tx *op.Tx, in SnapshotInput) (none Snapshot, _ error) {
	e, err := store.Get(tx.View(), in.ID)
	if err == nil {
		err = tx.RequireLevel(ActionSnapshot, op.Write, op.Scope(e.ScopeID))
	}
	if err == nil {
		err = e.checkActive(tx)
	}
	if err != nil {
		return none, err
	}
	if _, exists := e.snapshot(in.Name); exists {
		const detail = "the environment already has a snapshot with this name; choose another one"
		return none, fault.New(fault.AlreadyExists, detail).At(fault.Item{Pointer: "/name", Code: string(fault.AlreadyExists), Detail: detail})
	}
	before, s := e, Snapshot{in.Name, tx.Revision(), tx.Time()}
	e.Snapshots = slices.Concat(e.Snapshots[max(len(e.Snapshots)+1-maxSnapshots, 0):], []Snapshot{s})
	store.Save(tx, ActionSnapshot, &e, &before)
	return s, nil
})

// RestoreInput is the input of Restore.
type RestoreInput struct {
	Input
	Snapshot string              `json:"snapshot,omitempty" op:"compared,max=128" doc:"the name of the snapshot; specify either this or at"`
	At       string              `json:"at,omitempty" op:"max=64,past" doc:"the revision or time to restore"`
	DryRun   bool                `json:"dry_run,omitempty" doc:"report the effects without changing anything"`
	Cursor   string              `json:"cursor,omitempty" op:"compared,max=64" doc:"continue with the next changes: next_cursor of the previous response"`
	Selected *temporal.Selection `json:"selected,omitempty" op:"prepared" doc:"the audit entries of the changes"`
}

// Restore gives the objects of an environment the contents that they had in an earlier state.
var Restore = op.NewCommand(Ops, op.Spec[RestoreInput, temporal.Outcome]{
	Name: "restore", Since: feature.Environments,
	Summary: "Restore the contents of the objects in an environment to a snapshot or a time.",
	Route:   "POST /v1/environments/{id}/restore",
	Doc: "Changed objects get a new version, deleted ones return, and newer ones are deleted. Objects that were shared in or promoted stay as they are, and so do merged drafts. " +
		"One request restores at most 500 objects; the response contains a cursor for the rest.",
	Access: store.Changed("rollback").InBranches(op.OwnObjects), Faults: []fault.Code{fault.RollbackDenied, fault.PreconditionFailed, fault.InvalidCursor, fault.LimitExceeded},
	Example: RestoreInput{Input: Input{Example.ID}, Snapshot: "before-cleanup"}, Result: temporal.Create.Result.(temporal.Outcome),
	Undo: op.Reversible("roll back the rollback"), Explain: (*temporal.Outcome).Explain,
	Normalize: func(in *RestoreInput) *fault.Fault {
		in.At = temporal.NormalizeAt(in.At)
		return nil
	},
	Validate: func(in *RestoreInput) *fault.Fault {
		if (in.Snapshot == "") == (in.At == "") {
			return fault.InvalidInput("/snapshot", "one-of", "specify either snapshot or at, but not both")
		}
		return nil
	},
	Prepare: func(env op.Env, in *RestoreInput) (string, error) { return "", op.Inspect(env, in.prepare) },
	Options: []op.Option{op.WithTested(temporal.Tested[RestoreInput])},
}, func(tx *op.Tx, in RestoreInput) (none temporal.Outcome, _ error) {
	e, err := store.FindOpen(tx, "rollback", in.ID)
	if err == nil {
		err = e.checkActive(tx)
	}
	if err != nil {
		return none, err
	}
	if only := tx.Workspace(); only != "" && only != e.ID {
		return none, op.Confined("rollback", op.Scope(e.ScopeID))
	}
	op.EndProbe(tx)
	restore, f := in.resolve(tx.View(), e)
	if f != nil {
		return none, f
	}
	restore.Revision = min(restore.Revision, tx.Revision()-1) // the revision that this command writes cannot be read yet
	return restore.Run(tx, in.Selected)
})

// prepare selects the changes. If it cannot, the handler returns the error, so that a denial is recorded.
func (in *RestoreInput) prepare(v *op.View) (err error) {
	e, ok := Find(v.Now, in.ID)
	if !ok || !store.Manages(v, e) {
		return nil
	}
	if restore, f := in.resolve(v, e); f == nil {
		in.Selected, err = restore.Select(v)
	}
	return err
}

func (in *RestoreInput) resolve(v *op.View, e *Environment) (r temporal.HomeRestore, f *fault.Fault) {
	r = temporal.HomeRestore{HomeID: e.ScopeID, Cursor: in.Cursor, DryRun: in.DryRun}
	if in.At != "" {
		r.Revision, f = temporal.ParseAt(v, in.At)
		return r, f
	}
	s, ok := e.snapshot(in.Snapshot)
	r.Revision = s.Revision
	if !ok {
		const detail = "the environment has no snapshot with this name; environment.get lists them"
		f = fault.New(fault.NotFound, detail).At(fault.Item{Pointer: "/snapshot", Code: string(fault.NotFound), Detail: detail})
	}
	return r, f
}
