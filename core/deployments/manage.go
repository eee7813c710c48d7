package deployments

import (
	"cmp"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

const defaultTimeout = 900

var exampleTarget = Target{TargetRow: TargetRow{exampleHeader(), Settings{
	Type: "nginx", Config: op.JSON(`{"site":"www"}`), RunnerID: "alice", Gates: []Gate{{Name: "review", Type: GateApproval, Count: 1, Role: "admin"}}, TimeoutSeconds: defaultTimeout,
}}}

func exampleHeader() record.Header {
	h := record.ExampleHeader(TargetPrefix, "web")
	h.ScopeID = sample.Scope
	return h
}

// CreateTargetInput describes a new target.
type CreateTargetInput struct {
	Name           string  `json:"name" op:"required,compared,min=1,max=128" doc:"its name"`
	ScopeID        urn.ID  `json:"scope_id" op:"required,id=scp|org" doc:"the scope whose objects are deployed"`
	Type           string  `json:"type,omitempty" op:"compared,max=64" doc:"a free label, such as nginx"`
	Config         op.JSON `json:"config,omitempty" op:"max=64KiB" doc:"the settings for the program of the worker, up to 64 KiB; all members of the scope can read them"`
	RunnerID       urn.ID  `json:"runner_id,omitempty" op:"id=principal" doc:"the principal of the worker: you (default), or one that has accepted a role with the write level on the scope"`
	Gates          []Gate  `json:"gates,omitempty" op:"max=20" doc:"up to 20 conditions for the start of a deployment"`
	Locked         bool    `json:"locked,omitempty" doc:"keep deployments from starting"`
	TimeoutSeconds int     `json:"timeout_seconds,omitempty" op:"min=1,max=604800" doc:"the longest run of one attempt; default 900"`
}

// CreateTarget creates a target.
var CreateTarget = op.NewCommand(Targets, op.Spec[CreateTargetInput, Target]{
	Name: "create", Since: feature.Deployments, Summary: "Create a target in a scope.", Route: "POST /v1/targets",
	Status: 201,
	Access: op.Anyone("create").InHandler("the administrators of the scope",
		fault.NotFound, fault.PermissionDenied, fault.LimitExceeded, fault.ScopeFrozen, fault.OrgNotActive, fault.ValidationFailed),
	Undo:     op.Reversible("target.archive"),
	Validate: func(in *CreateTargetInput) *fault.Fault { return checkGates(in.Gates) },
	Example:  CreateTargetInput{Name: "web", ScopeID: sample.Scope, Type: "nginx", Config: exampleTarget.Config, Gates: exampleTarget.Gates},
	Result:   exampleTarget,
}, func(tx *op.Tx, in CreateTargetInput) (none Target, _ error) {
	in.Config = canon.OrEmptyObject(in.Config)
	t, err := targets.Create(tx, TargetRow{record.Header{Name: in.Name, ScopeID: in.ScopeID}, Settings{
		Type: in.Type, Config: in.Config, RunnerID: cmp.Or(in.RunnerID, tx.Caller.ID), Gates: withDefaults(in.Gates), Locked: in.Locked,
		TimeoutSeconds: cmp.Or(in.TimeoutSeconds, defaultTimeout), ConfiguredIn: system.CopyID(tx),
	}})
	if err != nil {
		return none, err
	}
	if f := t.check(tx, nil); f != nil { // after the check of access, since it reveals members and pipelines
		return none, f
	}
	return t.show(tx.View()), nil
})

// TargetInput names a target.
type TargetInput struct {
	ID urn.ID `json:"id" op:"path,id=tgt" doc:"ID of the target"`
}

var exampleTargetInput = TargetInput{exampleTarget.ID}

// GetTarget returns a target.
var GetTarget = op.NewQuery(Targets, op.Spec[TargetInput, Target]{
	Name: "get", Summary: "Show a target and its current deployment.", Route: "GET /v1/targets/{id}",
	Access: targets.Seen("read"), Example: exampleTargetInput, Result: exampleTarget,
}, func(v *op.View, in TargetInput) (Target, error) {
	t, err := targets.Get(v, in.ID)
	if err != nil {
		return Target{}, err
	}
	return t.show(v), nil
})

// ListTargets returns a page of targets.
var ListTargets = op.NewQuery(Targets, op.Spec[record.ListInput, op.Page[Target]]{
	Name: "list", Summary: "List the targets of your scopes.", Route: "GET /v1/targets",
	Doc:    "With all, cluster administrators get the targets of all scopes, without config.",
	Access: op.Anyone("list"), Cursor: []string{TargetPrefix}, Result: op.NewPage([]Target{exampleTarget}, ""),
}, func(v *op.View, in record.ListInput) (op.Page[Target], error) {
	from := record.Selection{All: in.All || in.ScopeID != "", ScopeID: in.ScopeID, Paging: in.Paging}
	if in.ScopeID == "" {
		from.Scopes, v = owned.JoinedScopes(v), access.OnlyAccepted(v)
	}
	rows := record.PageOf(v, targets, from, func(t *TargetRow) (*TargetRow, bool) {
		return t, record.HasStatus(t.Status, in.Status) && cmp.Or(in.Name, t.Name) == t.Name
	})
	return fill(rows, func(t *TargetRow) (Target, urn.ID) { return t.show(v), t.ID }), nil
})

// pageBytes is the size of JSON after which a page ends.
const pageBytes = 1 << 20

// fill converts the rows of a page, and ends it early if the items are large.
func fill[R, T any](rows op.Page[*R], show func(*R) (T, urn.ID)) op.Page[T] {
	var items []T
	size := 0
	for i, r := range rows.Items {
		item, id := show(r)
		encoded, _ := op.Marshal(item) // the reply reports a failure
		items, size = append(items, item), size+len(encoded)
		if size > pageBytes && i+1 < len(rows.Items) {
			return op.NewPage(items, op.Cursor(id))
		}
	}
	return op.NewPage(items, rows.NextCursor)
}

// UpdateTargetInput contains the fields to change.
type UpdateTargetInput struct {
	TargetInput
	Name           string           `json:"name,omitempty" op:"compared,min=1,max=128" doc:"its name"`
	Type           *string          `json:"type,omitempty" op:"compared,max=64" doc:"a free label, such as nginx"`
	Config         op.JSON          `json:"config,omitempty" op:"max=64KiB" doc:"replaces the settings for the program of the worker"`
	RunnerID       urn.ID           `json:"runner_id,omitempty" op:"id=principal" doc:"the principal of the worker: you, or one that has accepted a role with the write level on the scope"`
	Gates          op.Patch[[]Gate] `json:"gates,omitzero" op:"max=20" doc:"replaces the gates"`
	Locked         *bool            `json:"locked,omitempty" doc:"whether to keep deployments from starting"`
	TimeoutSeconds int              `json:"timeout_seconds,omitempty" op:"min=1,max=604800" doc:"the longest run of one attempt"`
}

// UpdateTarget changes a target.
var UpdateTarget = op.NewCommand(Targets, op.Spec[UpdateTargetInput, Target]{
	Name: "update", Since: feature.Deployments, Summary: "Change a target.", Route: "PATCH /v1/targets/{id}",
	Doc:    "A change of config, gates or runner_id cancels the pending deployments. A running one continues.",
	Access: targets.Changed("update"), Undo: op.Reversible("target.update"), Versioned: true,
	Faults:   []fault.Code{fault.VersionConflict, fault.ValidationFailed},
	Validate: func(in *UpdateTargetInput) *fault.Fault { return checkGates(in.Gates.Or(nil)) },
	Example:  UpdateTargetInput{TargetInput: exampleTargetInput, TimeoutSeconds: defaultTimeout}, Result: exampleTarget,
}, func(tx *op.Tx, in UpdateTargetInput) (Target, error) {
	t, err := targets.Change(tx, "update", in.ID, func(t *TargetRow) error {
		before := *t
		t.Name, t.RunnerID, t.TimeoutSeconds = cmp.Or(in.Name, t.Name), cmp.Or(in.RunnerID, t.RunnerID), cmp.Or(in.TimeoutSeconds, t.TimeoutSeconds)
		t.Type, t.Locked = *cmp.Or(in.Type, &t.Type), *cmp.Or(in.Locked, &t.Locked)
		if len(in.Config) > 0 {
			t.Config, t.ConfiguredIn = in.Config, system.CopyID(tx)
		}
		if in.Gates.Given {
			t.Gates = withDefaults(in.Gates.Or(nil))
		}
		return t.check(tx, &before).ErrorOrNil()
	})
	if err != nil {
		return Target{}, err
	}
	return t.show(tx.View()), nil
})

// ArchiveTarget ends a target.
var ArchiveTarget = op.NewCommand(Targets, op.Spec[TargetInput, Target]{
	Name: "archive", Since: feature.Deployments, Summary: "Archive a target, and cancel its pending deployments.",
	Route:  "POST /v1/targets/{id}/archive",
	Access: targets.Stopped("archive", fault.TargetBusy), Undo: op.Reversible("a rollback"), Relief: true,
	Example: exampleTargetInput, Result: exampleTarget,
	Frozen: op.EndsEffect,
}, func(tx *op.Tx, in TargetInput) (Target, error) {
	t, _, err := targets.FindStoppable(tx.View(), "archive", in.ID)
	if err != nil {
		return Target{}, err
	}
	if running := progressOf(tx, t.ID).RunningID; running != "" {
		return Target{}, busy(running)
	}
	targets.SetStatus(tx, "archive", t, record.Archived)
	return t.show(tx.View()), nil
})

func busy(running urn.ID) *fault.Fault {
	return fault.New(fault.TargetBusy, "a deployment of the target runs; wait for its end, or cancel it").With("deployment_id", string(running))
}
