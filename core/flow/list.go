package flow

import (
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ObjectsInput selects the objects of a pipeline.
type ObjectsInput struct {
	Input
	Stage string `json:"stage,omitempty" op:"query,compared,max=64" doc:"only the objects at this stage, which can be a removed one; default: all stages of the pipeline"`
	op.Paging
}

// Objects returns a page of the objects that have a stage.
var Objects = op.NewQuery(Pipelines, op.Spec[ObjectsInput, op.Page[StagedObject]]{
	Name: "objects", Summary: "List the objects of a pipeline with their stages, longest there first.", Route: "GET /v1/pipelines/{id}/objects",
	Doc:    "The list omits objects that you cannot read, and objects that are no longer shared into the scope.",
	Access: pipelines.Seen("list"), Cursor: []string{prefixStage},
	Example: ObjectsInput{Input: Input{examplePipeline.ID}, Stage: "approved"}, Result: op.NewPage([]StagedObject{exampleStage}, ""),
}, func(v *op.View, in ObjectsInput) (op.Page[StagedObject], error) {
	p, err := pipelines.Get(v, in.ID)
	if err != nil {
		return op.Page[StagedObject]{}, err
	}
	selected := p.Stages
	if in.Stage != "" {
		selected = []Stage{{Name: in.Stage}}
	}
	sections := slicesx.Map(selected, func(s Stage) state.Section[ObjectStage] { return byStage.Section(p.ID, s.Name) })
	show := func(s *ObjectStage) (StagedObject, bool) {
		if object, ok := p.readable(v, s.ObjectID); ok {
			return s.shown(v, object), true
		}
		return StagedObject{}, false
	}
	return op.PageBy(state.Merge(v, urn.ID(in.Cursor), sections...), in.Paging, show, func(s *ObjectStage) op.Cursor { return op.Cursor(s.Position) }), nil
})

// HistoryInput selects the moves of an object.
type HistoryInput struct {
	ObjectInput
	op.Paging
}

// History returns a page of the moves of an object.
var History = op.NewQuery(Pipelines, op.Spec[HistoryInput, op.Page[StagedObject]]{
	Name: "history", Summary: "List the moves of an object, newest first.", Route: "GET /v1/pipelines/{id}/objects/{object_id}",
	Access:  op.Anyone("read").InHandler("the members of the scope that can read the object, except guests", fault.NotFound, fault.PermissionDenied),
	Faults:  []fault.Code{fault.InvalidCursor},
	Example: HistoryInput{ObjectInput: ObjectInput{examplePipeline.ID, sample.Object}}, Result: op.NewPage([]StagedObject{exampleStage}, ""),
}, func(v *op.View, in HistoryInput) (none op.Page[StagedObject], _ error) {
	before, err := strconv.ParseUint(in.Cursor, 10, 64)
	if in.Cursor != "" && err != nil {
		return none, op.ForeignCursor()
	}
	p, object, err := in.find(v, "read")
	if err != nil {
		return none, err
	}
	current := p.stageIn(v, object.ID)
	if current.ID == "" {
		return op.NewPage[StagedObject](nil, ""), nil
	}
	r := state.AfterPart(before, moveSpace, current.ID)
	r.Reverse = true
	show := func(s *ObjectStage) (StagedObject, bool) { return s.shown(v, object), true }
	return op.PageBy(moves.Scan(v, r), in.Paging, show, func(s *ObjectStage) op.Cursor { return op.CursorOf(s.Number) }), nil
})
