package flow

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/urn"
)

// CreateInput describes a new pipeline.
type CreateInput struct {
	Name        string  `json:"name" op:"required,compared,min=1,max=128" doc:"its name"`
	ScopeID     urn.ID  `json:"scope_id" op:"required,id=scp|org" doc:"the scope whose objects take part"`
	Stages      []Stage `json:"stages" op:"required,min=1,max=50" doc:"its stages"`
	Description string  `json:"description,omitempty" op:"max=2048" doc:"its purpose"`
}

// Create creates a pipeline.
var Create = op.NewCommand(Pipelines, op.Spec[CreateInput, Pipeline]{
	Name: "create", Since: feature.Pipelines, Summary: "Create a pipeline in a scope.", Route: "POST /v1/pipelines",
	Status: 201,
	Doc:    "A scope can have 100 pipelines that are not archived.",
	Access: op.Anyone("create").InHandler("the administrators of the scope",
		fault.NotFound, fault.PermissionDenied, fault.LimitExceeded, fault.ScopeFrozen, fault.OrgNotActive),
	Undo:     op.Reversible("pipeline.archive"),
	Validate: func(in *CreateInput) *fault.Fault { return checkStages(in.Stages) },
	Example:  CreateInput{Name: examplePipeline.Name, ScopeID: examplePipeline.ScopeID, Stages: examplePipeline.Stages}, Result: examplePipeline,
}, func(tx *op.Tx, in CreateInput) (Pipeline, error) {
	return pipelines.Create(tx, Pipeline{record.Header{Name: in.Name, ScopeID: in.ScopeID}, in.Description, withDefaults(in.Stages)})
})

// Input names a pipeline.
type Input struct {
	ID urn.ID `json:"id" op:"path,id=pip" doc:"ID of the pipeline"`
}

// Get returns a pipeline.
var Get = op.NewQuery(Pipelines, op.Spec[Input, Pipeline]{
	Name: "get", Summary: "Show a pipeline.", Route: "GET /v1/pipelines/{id}",
	Access: pipelines.Seen("read"), Example: Input{examplePipeline.ID}, Result: examplePipeline,
}, func(v *op.View, in Input) (Pipeline, error) { return pipelines.Get(v, in.ID) })

// List returns a page of pipelines.
var List = op.NewQuery(Pipelines, op.Spec[record.ListInput, op.Page[Pipeline]]{
	Name: "list", Summary: "List the pipelines of your scopes.", Route: "GET /v1/pipelines",
	Access: op.Anyone("list"), Cursor: []string{pipelines.Prefix}, Result: op.NewPage([]Pipeline{examplePipeline}, ""),
}, pipelines.List)

// UpdateInput contains the fields to change.
type UpdateInput struct {
	Input
	Name        string           `json:"name,omitempty" op:"compared,min=1,max=128" doc:"its name"`
	Stages      []Stage          `json:"stages,omitempty" op:"min=1,max=50" doc:"replaces its stages"`
	Description op.Patch[string] `json:"description,omitzero" op:"max=2048" doc:"its purpose; null removes it"`
}

// Update changes a pipeline.
var Update = op.NewCommand(Pipelines, op.Spec[UpdateInput, Pipeline]{
	Name: "update", Since: feature.Pipelines, Summary: "Change a pipeline.", Route: "PATCH /v1/pipelines/{id}",
	Doc:    "Names identify stages. An object at a stage that is removed can enter the pipeline again.",
	Access: pipelines.Changed("update"), Undo: op.Reversible("pipeline.update"), Versioned: true, Faults: []fault.Code{fault.VersionConflict},
	Validate: func(in *UpdateInput) *fault.Fault { return checkStages(in.Stages) },
	Example:  UpdateInput{Input: Input{examplePipeline.ID}, Stages: examplePipeline.Stages}, Result: examplePipeline,
}, func(tx *op.Tx, in UpdateInput) (Pipeline, error) {
	return pipelines.Change(tx, "update", in.ID, func(p *Pipeline) error {
		p.Name, p.Description = cmp.Or(in.Name, p.Name), in.Description.Or(p.Description)
		if in.Stages != nil {
			p.Stages = withDefaults(in.Stages)
		}
		return nil
	})
})

// Archive ends a pipeline.
var Archive = op.NewCommand(Pipelines, op.Spec[Input, Pipeline]{
	Name: "archive", Since: feature.Pipelines, Summary: "Archive a pipeline.", Route: "POST /v1/pipelines/{id}/archive",
	Doc:    "An archived pipeline refuses moves, and its stages pass no channel and no gate.",
	Access: pipelines.Managed("archive"), Undo: op.Reversible("a rollback"), Relief: true,
	Example: Input{examplePipeline.ID}, Result: examplePipeline,
	Frozen: op.EndsEffect,
}, func(tx *op.Tx, in Input) (Pipeline, error) { return pipelines.Archive(tx, in.ID) })
