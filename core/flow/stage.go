package flow

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ObjectStage is the stage of an object in a pipeline after a move.
type ObjectStage struct {
	PipelineID    urn.ID `cbor:"2,keyasint" json:"pipeline_id" doc:"ID of the pipeline"`
	ObjectID      urn.ID `cbor:"3,keyasint" json:"object_id" doc:"ID of the object"`
	Stage         string `cbor:"4,keyasint,omitempty" json:"stage" doc:"name of the stage"`
	ObjectVersion uint64 `cbor:"5,keyasint,omitempty" json:"object_version" doc:"the version of the object for which the stage holds"`
}

var stages = state.TableOn(hotSpace(0xE215, "object_stage"), func(s *ObjectStage) []any { return []any{s.PipelineID, s.ObjectID} })

// takesPart reports whether an object takes part in the pipelines of a scope.
func takesPart(v state.View, scope urn.ID, object *objects.Header) bool {
	share, ok := tenancy.Projected(v, scope, object.ID)
	return object.Lifecycle == objects.Active && ok && share.Live()
}

// StageOf returns the stage of an object in a pipeline, and the version of the object for which it holds. ok is false if the
// object does not take part or has no stage, if the stage was removed, or if the pipeline is archived.
func StageOf(v state.View, pipeline, object urn.ID) (stage string, version uint64, ok bool) {
	p, known := FindPipeline(v, pipeline)
	h, exists := objects.Find(v, object)
	if !known || !exists || p.Status == record.Archived {
		return "", 0, false
	}
	s, ok := stages.Find(v, p.ID, h.ID)
	if !ok || !p.HasStage(s.Stage) || !takesPart(v, p.ScopeID, h) {
		return "", 0, false
	}
	return s.Stage, s.ObjectVersion, true
}
