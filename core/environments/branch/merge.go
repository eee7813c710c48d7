package branch

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ActionMerge is the action that rules name for a merge.
const ActionMerge = "env_merge"

// MaxBytes is the size of the data that one merge can change. An original counts with its old data if they are larger, so that the rollback fits too.
const MaxBytes = 2 << 20

// The values of Item.Resolve.
const (
	ResolveDraft    = "draft"
	ResolveOriginal = "original"
	ResolveBoth     = "both"
	ResolveReject   = "reject"
)

// The values of MergeResult.Result besides the kinds of changes.
const (
	Unchanged = "unchanged"
	Rejected  = "rejected"
)

// Item is a reviewed change.
type Item struct {
	ID      urn.ID `json:"id" op:"required,id=obj" doc:"the id in environment.diff"`
	State   string `json:"state,omitempty" op:"max=64" doc:"the state or the field_state in environment.diff; required unless resolve is reject"`
	Resolve string `json:"resolve,omitempty" op:"enum=draft|original|both|reject,below=13:draft|original|reject" doc:"draft or original: the side that wins the conflicts; both: apply the draft's add, insert and remove to the original's values; reject: end the draft, or delete the new object, and change nothing else"`
}

// MergeInput is the input of Merge.
type MergeInput struct {
	environments.Input
	Items   []Item `json:"items" op:"required,min=1,max=500" doc:"the changes to merge: at most 500, with 2 MiB of data"`
	ScopeID urn.ID `json:"scope_id,omitempty" op:"id=scp|org" doc:"a scope to share the new objects into that have not named one, as in environment.promote"`
	Level   string `json:"level,omitempty" op:"enum=read|write|admin" doc:"highest level for the members of the scope; read if absent"`
	DryRun  bool   `json:"dry_run,omitempty" doc:"report the result for each item, without changing anything"`

	KeepAuthors bool `json:"keep_authors,omitempty" op:"schema=2,since=13" doc:"each new object belongs to its proposed_by in environment.diff, who must be allowed to create and share it too"`

	ProposedScopes bool `json:"proposed_scopes,omitempty" op:"schema=2,since=13" doc:"share each new object into its scope_id in environment.diff; keep_authors implies it, and without either such an object is refused"`
}

// ScopeOf returns the scope into which the merge shares the new object of a result; empty if there is none.
func (in *MergeInput) ScopeOf(r MergeResult) urn.ID { return cmp.Or(r.ScopeID, in.ScopeID) }

func (in *MergeInput) validate() *fault.Fault {
	listed := make(map[urn.ID]bool, len(in.Items))
	for i, item := range in.Items {
		at := "/items/" + strconv.Itoa(i)
		switch {
		case listed[item.ID]:
			return fault.Invalid(at+"/id", "is listed twice")
		case item.State == "" && item.Resolve != ResolveReject:
			return fault.InvalidInput(at+"/state", "required", "is required, so that only reviewed changes are merged; take it from environment.diff")
		}
		listed[item.ID] = true
	}
	switch {
	case len(in.Items) == 0:
		return fault.Invalid("/items", "must list at least one change")
	case in.Level != "" && in.ScopeID == "":
		return fault.Invalid("/level", "requires scope_id")
	}
	return nil
}

// MergeResult is the result for one item.
type MergeResult struct {
	ID      urn.ID `json:"id" doc:"the object"`
	Allowed bool   `json:"allowed" doc:"whether it was merged or rejected; in a dry run, whether it would be"`
	Result  string `json:"result,omitempty" doc:"created, changed, deleted, rejected, or unchanged if the live object needed no change; absent unless allowed"`
	Version uint64 `json:"version,omitempty" doc:"the version of a created or changed object"`
	Code    string `json:"code,omitempty" doc:"in a dry run, the code of the error that would refuse it"`

	OwnerID   urn.ID     `json:"owner_id,omitempty" doc:"with keep_authors: the owner of a created object"`
	ScopeID   urn.ID     `json:"scope_id,omitempty" doc:"the scope of a created object, if it has named one"`
	Referrers *Referrers `json:"referrers,omitempty" doc:"for a deletion: the objects that it deletes by cascade; absent if there can be none"`
}

// Merged is the output of Merge.
type Merged struct {
	Items  []MergeResult   `json:"items" doc:"the results, in the order of the request"`
	DryRun bool            `json:"dry_run" doc:"whether this was a dry run, which changes nothing"`
	Public *tenancy.Public `json:"public,omitempty" doc:"the public access of a scope of the new objects, by which others than its members read them; absent if there is none"`
	op.Examined
}

// Merge makes reviewed changes of a branch live.
var Merge = op.NewCommand(Ops, op.Spec[MergeInput, Merged]{
	Name: "merge", Since: feature.Branches, Summary: "Make reviewed changes of a branch live, as your own writes.",
	Schema: 2,
	Route:  "POST /v1/environments/{id}/merge",
	Doc: "All items are merged, or none; an error names the item by its index. An original keeps the changes that it has had since the draft was created. " +
		"For each object you need the level and the permission scope of object.update, object.delete or environment.promote, and all their guards apply. " +
		"Agents and impersonations cannot merge.",
	Access: environments.Changed(ActionMerge),
	Faults: []fault.Code{
		fault.VersionConflict, fault.MergeConflict, fault.PreconditionFailed, fault.InsufficientScope, fault.PayloadTooLarge, fault.AlreadyExists, fault.FlowBlocked,
		fault.OrgMismatch, fault.HookRefused, fault.HookFailed, fault.DependencyUnavailable, fault.Erased,
	},
	Example: MergeInput{Input: environments.Input{ID: exampleBranch}, Items: []Item{{ID: sample.Object, State: exampleState}}},
	Result:  Merged{Items: []MergeResult{{ID: sample.Object, Allowed: true, Result: Changed, Version: 2}}},
	Undo:    op.Reversible("a rollback of the request"), Validate: (*MergeInput).validate,
	NeedsBasis: func(v *op.View, in any) bool {
		return objects.SealingOf(v).On || slices.ContainsFunc(in.(MergeInput).Items, func(item Item) bool { return objects.Checked(v, item.ID) })
	},
	Options: []op.Option{op.WithTested(testedByMerge)},
}, func(tx *op.Tx, in MergeInput) (none Merged, _ error) {
	e, err := environments.FindOpen(tx, ActionMerge, in.ID)
	if err == nil {
		err = checkBranch(e)
	}
	if err != nil {
		return none, err
	}
	op.EndProbe(tx)
	tx.ManyKeys = true
	m := newMerger(tx, &in, e)
	if err := tx.AttemptOrPreview(in.DryRun, m.run); err != nil {
		return none, err
	}
	return Merged{Items: m.results, DryRun: in.DryRun, Public: publicOf(tx, &in, m.results)}, nil
})

// testedByMerge returns the objects that a merge has compared without changing them.
func testedByMerge(_ MergeInput, out Merged) (tested []op.Target) {
	for _, item := range out.Items {
		if out.DryRun || item.Result == Unchanged {
			tested = append(tested, op.Object(item.ID))
		}
	}

	return tested
}
