package flow

import (
	"reflect"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Spaces returns the key spaces whose rows Verify checks, in order.
func Spaces() []key.Space { return []key.Space{pipelineSpace, stageSpace, moveSpace, channelSpace} }

// Verify returns the ID of a row of this package and an invariant that it violates, or an empty text.
func Verify(v state.View, row any) (id urn.ID, problem string) {
	switch r := row.(type) {
	case *Pipeline:
		if len(r.Stages) == 0 || checkStages(r.Stages) != nil {
			return r.ID, "its stages are missing, have equal names, or lead to an unknown stage"
		}
	case *ObjectStage:
		return r.ID, r.verify(v)
	case *ChannelList:
		if r.Channels != nil && validateChannels(*r.Channels) != nil {
			return r.ScopeID, "one of its channels is invalid"
		}
	}
	return "", ""
}

// WithReasonOfMove returns a copy with the reason of the stored move, which an erasure clears later than the stage.
func (s *ObjectStage) WithReasonOfMove(v state.View) *ObjectStage {
	copied := *s
	copied.Reason = state.OrZero(moves.Find(v, s.ID, s.Number)).Reason
	return &copied
}

// verify checks a row of either table: each is a stored move that follows another one, up to the current row.
func (s *ObjectStage) verify(v state.View) string {
	stored, isStored := moves.Find(v, s.ID, s.Number)
	previous, follows := moves.Find(v, s.ID, s.Number-1)
	current, isKnown := stages.Find(v, s.PipelineID, s.ObjectID)
	switch {
	case !isStored || !reflect.DeepEqual(stored, s):
		return "its stage differs from its newest move"
	case follows != (s.Number > 1) || follows && previous.Stage != s.From:
		return "one of its moves does not begin at the stage of the move before"
	case !isKnown || current.ID != s.ID || current.Number < s.Number:
		return "it has a move after its current stage"
	case s.Stage != "" && !objects.HasVersion(v, s.ObjectID, s.ObjectVersion):
		return "one of its moves names a version that the object does not have"
	}
	return ""
}
