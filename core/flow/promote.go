package flow

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// PromoteInput is the input of Promote.
type PromoteInput struct {
	environments.Input
	ObjectIDs  []urn.ID `json:"object_ids,omitempty" op:"min=1,max=200,id=obj" doc:"the objects, which were created in the environment; specify either this or all"`
	ScopeID    urn.ID   `json:"scope_id,omitempty" op:"id=scp|org" doc:"a scope to share them into, as in scope.project"`
	Level      string   `json:"level,omitempty" op:"enum=read|write|admin" doc:"highest level for the members of the scope; read if absent"`
	PipelineID urn.ID   `json:"pipeline_id,omitempty" op:"id=pip" doc:"a pipeline of that scope to move them in, as in pipeline.move"`
	Stage      string   `json:"stage,omitempty" op:"compared,max=64" doc:"the stage to move them to"`
	DryRun     bool     `json:"dry_run,omitempty" doc:"report for each object whether it would be promoted, without changing anything"`

	Versions      *[]uint64 `json:"versions,omitempty" op:"max=200,schema=2,since=12" doc:"with stage: the version that you read of each object, in the order of object_ids; the call fails if there is a newer one"`
	FilesVersions *[]uint64 `json:"files_versions,omitempty" op:"max=200,schema=2,since=12" doc:"the same for the files_version of each object, or 0 if it had none"`
	All           *bool     `json:"all,omitempty" op:"schema=2,since=12" doc:"take the next 200 objects that were created in the environment, oldest first; the drafts of a branch stay"`
	Cursor        urn.ID    `json:"cursor,omitempty" op:"id=obj,schema=2,since=12" doc:"with all: next_cursor of the previous response"`
}

func (in *PromoteInput) validate() *fault.Fault {
	listed := make(map[urn.ID]bool, len(in.ObjectIDs))
	for i, id := range in.ObjectIDs {
		if listed[id] {
			return fault.Invalid("/object_ids/"+strconv.Itoa(i), "is listed twice")
		}
		listed[id] = true
	}
	if f := in.validateSelection(); f != nil {
		return f
	}
	switch {
	case in.Level != "" && in.ScopeID == "":
		return fault.Invalid("/level", "requires scope_id")
	case in.PipelineID != "" && in.ScopeID == "":
		return fault.Invalid("/pipeline_id", "requires scope_id, the scope of the pipeline")
	case (in.PipelineID == "") != (in.Stage == ""):
		return fault.Invalid("/stage", "must be specified together with pipeline_id")
	}
	return in.validateVersions()
}

// Promotion is the result for one object.
type Promotion struct {
	ObjectID urn.ID `json:"object_id" doc:"the object"`
	Allowed  bool   `json:"allowed" doc:"whether it was promoted; in a dry run, whether it would be"`
	Code     string `json:"code,omitempty" doc:"in a dry run, the code of the error that would refuse it"`
}

// Promotions is the output of Promote.
type Promotions struct {
	Items  []Promotion     `json:"items" doc:"the objects, in the order of the request"`
	DryRun bool            `json:"dry_run" doc:"whether this was a dry run, which changes nothing"`
	Public *tenancy.Public `json:"public,omitempty" doc:"the public access of scope_id, by which others than its members read the objects; absent if it has none"`

	HasMore    bool   `json:"has_more,omitempty" doc:"with all: whether objects may be left; repeat the request with next_cursor"`
	NextCursor urn.ID `json:"next_cursor,omitempty" doc:"cursor for the next objects"`
	op.Examined
}

// Promote takes objects out of their environment.
var Promote = op.NewCommand(environments.Ops, op.Spec[PromoteInput, Promotions]{
	Name: "promote", Since: feature.Environments, Schema: 2,
	Summary: "Keep objects of an environment: you become their owner.", Route: "POST /v1/environments/{id}/promote",
	Doc: "All objects are promoted, or none; an error names the object by its index, or with all as object_id. Unique constraints apply from now on. " +
		"Rules that deny the action promotion apply. Agents cannot promote the objects of a branch.",
	Access: environments.Changed(objects.ActionPromote).Delegable(),
	Faults: []fault.Code{
		fault.FlowBlocked, fault.StageTransitionDenied, fault.AlreadyExists, fault.OrgMismatch, fault.PreconditionFailed, fault.VersionConflict,
	},
	Example: PromoteInput{Input: environments.Input{ID: environments.Example.ID}, ObjectIDs: []urn.ID{sample.Object}, ScopeID: sample.Scope},
	Result:  Promotions{Items: []Promotion{{ObjectID: sample.Object, Allowed: true}}},
	Undo:    op.Reversible("a rollback of the audit entry"), Validate: (*PromoteInput).validate,
	NeedsBasis: func(v *op.View, in any) bool {
		promotion := in.(PromoteInput)
		return promotion.takesAll() || slices.ContainsFunc(promotion.ObjectIDs, func(id urn.ID) bool { return objects.Checked(v, id) })
	},
	Options: []op.Option{op.WithTested(testedByPromotion)},
}, func(tx *op.Tx, in PromoteInput) (none Promotions, _ error) {
	e, err := environments.FindOpen(tx, objects.ActionPromote, in.ID)
	if err != nil {
		return none, err
	}
	if e.Branch && tx.Caller.Agent != nil {
		return none, fault.New(fault.PermissionDenied, "agents cannot make the changes of a branch live; ask the agent's user to review and merge them")
	}
	op.EndProbe(tx)
	out := Promotions{Items: []Promotion{}, DryRun: in.DryRun}
	if in.takesAll() {
		in.ObjectIDs, out.NextCursor = nextObjects(tx, e.ScopeID, in.Cursor)
		out.HasMore = out.NextCursor != ""
	}
	tx.Promoted = in.ObjectIDs
	defer func() { tx.Promoted = nil }()
	err = tx.AttemptOrPreview(in.DryRun, func() error {
		for i, id := range in.ObjectIDs {
			item := Promotion{ObjectID: id, Allowed: true}
			if err := tx.Attempt(func() error { return in.promote(tx, e, i) }); err != nil {
				f, ok := fault.Of(err)
				if !ok || !in.DryRun || tx.Outdated {
					return err
				}
				item.Allowed, item.Code = false, string(f.Code)
			}
			if item.Allowed {
				out.Public = tenancy.PublicOf(tx, in.ScopeID)
			}
			out.Items = append(out.Items, item)
		}
		if !in.DryRun && len(in.ObjectIDs) > 0 {
			e.MarkPromoted(tx)
		}
		return nil
	})
	if err != nil {
		return none, err
	}
	return out, nil
})

// promotionWork is the price of one object, without its writes and its access decisions.
const promotionWork = 8 * state.RecordWork

// promote promotes the object with an index. Errors about other members of the input keep their pointers.
func (in *PromoteInput) promote(tx *op.Tx, e *environments.Environment, index int) error {
	state.Charge(tx, promotionWork)
	id := in.ObjectIDs[index]
	err := in.take(tx, e, id)
	if err == nil && in.PipelineID != "" {
		input := in.moveOf(id, index)
		if err = op.Require(Move.Operation, tx.View(), input); err == nil {
			_, err = move(tx, input)
		}
	}
	if f, ok := fault.Of(err); ok && len(f.Items) == 1 {
		switch f.Items[0].Pointer {
		case "/to":
			return fault.Invalid("/stage", f.Items[0].Detail)
		case "/level":
			return err
		}
	}
	if f, ok := fault.Of(err); ok && in.takesAll() {
		_ = f.With("object_id", string(id)) // err wraps or equals f
		return err
	}
	return op.AtItem(err, "object_ids", index)
}

// take clears the home of an object, and shares it.
func (in *PromoteInput) take(tx *op.Tx, e *environments.Environment, id urn.ID) error {
	for _, action := range [...]string{"read", objects.ActionPromote} {
		if err := tx.RequireLevel(action, op.Read, op.Object(id)); err != nil { // a frozen scope limits the level
			return err
		}
	}
	h, _ := objects.Find(tx, id)
	if h.HomeID != e.ScopeID {
		return fault.InvalidInput("", "invalid", "the object was not created in this environment, or it was promoted already")
	}

	return in.release(tx, e, h)
}

// release is take for an object of the environment, without the checks of the caller's level on it.
func (in *PromoteInput) release(tx *op.Tx, e *environments.Environment, h *objects.Header) error {
	id := h.ID
	var blocked error
	if in.ScopeID != "" {
		blocked = checkChannels(tx, in.ScopeID, h, e.ID) // its stages in the environment count only now
	}
	if err := h.Promote(tx, in.ScopeID); err != nil {
		return err
	}

	p := &promotion{ObjectID: id, By: tx.Caller.ID, ScopeID: in.ScopeID}
	p.put(tx, h, e.ScopeID)
	if in.ScopeID == "" {
		return nil
	}
	project := tenancy.ProjectInput{ID: in.ScopeID, ObjectID: id, Level: in.Level}
	if err := mayShareInto(tx, h, project); err != nil {
		return err
	}
	_, err := tenancy.ProjectWith(tx, project, func(*op.Tx, urn.ID, *objects.Header) error { return blocked })
	return err
}

// mayShareInto returns an error unless the caller may promote an object into the scope of a share.
func mayShareInto(tx *op.Tx, h *objects.Header, project tenancy.ProjectInput) error {
	if err := op.Require(tenancy.Project.Operation, tx.View(), project); err != nil {
		return err
	}

	return tx.CheckRules(objects.ActionPromote, op.Target{Entity: op.EntityScope, ID: project.ID, Type: h.Type})
}

// testedByPromotion returns the objects of a dry run, whose content has passed or failed the checks.
func testedByPromotion(_ PromoteInput, out Promotions) (tested []op.Target) {
	if !out.DryRun {
		return nil
	}

	for _, item := range out.Items {
		tested = append(tested, op.Object(item.ObjectID))
	}

	return tested
}
