package events

import (
	"strconv"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/op"
)

// stageChanged is the word of the event of a move. Its target is the object, although its audit entry is about the object's stage.
const stageChanged = "stage_changed"

// seesMove reports whether the caller is a member of the pipeline's scope and can read the object.
func seesMove(v *op.View, e *Event) bool {
	return owned.Record{ScopeID: e.ScopeID}.Allows(v, owned.ScopeMember) && reads(v, op.Object(e.TargetID))
}

// withMove adds the facts of a move to the facts of a rollback, whose entry does not contain them.
func withMove(v *op.View, e *Event, facts canon.Value) canon.Value {
	s, ok := stateAfter(v, e).State.(*flow.ObjectStage)
	if !ok {
		return facts
	}
	text := func(s string) canon.Value { return canon.Value{Kind: canon.String, Text: s} }
	if s.FilesVersion != 0 {
		facts = facts.With("files_version", canon.Value{Kind: canon.Number, Text: strconv.FormatUint(s.FilesVersion, 10)})
	}
	return facts.With("pipeline_id", text(string(s.PipelineID))).With("from", text(s.From)).With("to", text(s.Stage)).
		With("object_version", canon.Value{Kind: canon.Number, Text: strconv.FormatUint(s.ObjectVersion, 10)})
}
