package flow

import (
	"github.com/weir-store/weir/core/personal"
)

var _ = pipelines.OnErase(func(p *Pipeline) { p.Description = "" }, nil)

var _ = personal.Declare(Pipelines, stages, personal.Rows[ObjectStage]{
	Of: func(s *personal.Subject, r *ObjectStage) bool {
		return s.HasObject(r.ObjectID) || s.Erased(r.PipelineID)
	},
	Clear: func(r *ObjectStage) { r.Reason = "" },
	Late:  true,
})

var _ = personal.Declare(Pipelines, moves, personal.Rows[ObjectStage]{
	Of: func(s *personal.Subject, r *ObjectStage) bool {
		return s.HasObject(r.ObjectID) || s.Erased(r.PipelineID)
	},
	Clear: func(r *ObjectStage) { r.Reason = "" },
	Late:  true,
})
