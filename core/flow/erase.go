package flow

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/urn"
)

var _ = pipelines.OnErase(func(p *Pipeline) { p.Description = "" }, func(p *Pipeline) {
	p.Stages = withDefaults([]Stage{{Name: personal.Name}})
}, nil)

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

var _ = personal.Declare(Pipelines, channelLists, personal.Rows[ChannelList]{
	Of: func(s *personal.Subject, l *ChannelList) bool {
		return feature.ScopeErasure.Enabled(s.View) && s.In(l.ScopeID)
	},
	Clear: func(l *ChannelList) {
		if l.Channels != nil {
			l.Channels = &[]Channel{}
		}
	},
	ID: func(l ChannelList) urn.ID { return l.ScopeID },
})
