package flow

import (
	"cmp"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

const (
	// EntityStage is the entity in the audit entries of moves.
	EntityStage = audit.EntityStage
	// ActionMove is the action of a move, for the audit trail and for rules.
	ActionMove = "stage_transition"

	prefixStage = "stg"
)

// ObjectStage is the stage of an object in a pipeline after a move.
type ObjectStage struct {
	ID            urn.ID     `cbor:"1,keyasint" json:"id" doc:"ID of the object's record in this pipeline; the target of its audit entries"`
	PipelineID    urn.ID     `cbor:"2,keyasint" json:"pipeline_id" doc:"ID of the pipeline"`
	ObjectID      urn.ID     `cbor:"3,keyasint" json:"object_id" doc:"ID of the object"`
	Stage         string     `cbor:"4,keyasint,omitempty" json:"stage" doc:"name of the stage; empty after the rollback of the first move"`
	ObjectVersion uint64     `cbor:"5,keyasint,omitempty" json:"object_version" doc:"the version of the object for which the stage holds"`
	From          string     `cbor:"6,keyasint,omitempty" json:"from,omitempty" doc:"the stage before the move; absent if it had none"`
	Number        uint64     `cbor:"7,keyasint" json:"number" doc:"counts the moves of the object in this pipeline from 1, including rollbacks"`
	MovedAt       state.Time `cbor:"8,keyasint" json:"moved_at" doc:"time of the move"`
	MovedBy       urn.ID     `cbor:"9,keyasint" json:"moved_by" doc:"the principal that made the move"`
	MovedByActor  urn.ID     `cbor:"20,keyasint,omitempty" json:"moved_by_actor,omitempty" doc:"the agent or impersonator that acted for moved_by, if any"`
	Reason        string     `cbor:"10,keyasint,omitempty" json:"reason,omitempty" doc:"the reason for the move"`
	// Position is a new ID for each move. IDs sort by time, so it orders the objects of all stages.
	Position urn.ID `cbor:"11,keyasint" json:"-"`

	FilesVersion uint64 `cbor:"12,keyasint,omitempty" json:"files_version,omitempty" doc:"the files_version of the object for which the stage holds; absent if it is 0"`
	// FilesCounted is false for a stage that was given before feature.FilesVersions. If a rollback has restored such a
	// stage, GivenAt is the time of the move that gave it.
	FilesCounted bool       `cbor:"13,keyasint,omitempty" json:"-"`
	GivenAt      state.Time `cbor:"14,keyasint,omitempty" json:"-"`
	// Trail is nil for a move from before feature level 12.
	Trail *Trail `cbor:"15,keyasint,omitempty" json:"-"`
}

// auditedStage has the members of ObjectStage in canonical order, so that the audit trail need not sort them.
type auditedStage struct {
	FilesVersion  uint64     `json:"files_version,omitempty"`
	From          string     `json:"from,omitempty"`
	ID            urn.ID     `json:"id"`
	MovedAt       state.Time `json:"moved_at"`
	MovedBy       urn.ID     `json:"moved_by"`
	MovedByActor  urn.ID     `json:"moved_by_actor,omitempty"`
	Number        uint64     `json:"number"`
	ObjectID      urn.ID     `json:"object_id"`
	ObjectVersion uint64     `json:"object_version"`
	PipelineID    urn.ID     `json:"pipeline_id"`
	Reason        string     `json:"reason,omitempty"`
	Stage         string     `json:"stage"`
}

func (s *ObjectStage) audited() *auditedStage {
	return &auditedStage{s.FilesVersion, s.From, s.ID, s.MovedAt, s.MovedBy, s.MovedByActor, s.Number, s.ObjectID, s.ObjectVersion, s.PipelineID, s.Reason, s.Stage}
}

var (
	stageSpace = key.Declare(key.Space{ID: 0xE215, Layer: layer, Name: "object_stage", Hot: true})
	moveSpace  = key.Declare(key.Space{ID: 0xE218, Layer: layer, Name: "object_move"})

	byID    = state.IndexOn(key.Declare(key.Space{ID: 0xE216, Layer: layer, Name: "object_stage_id"}), func(s *ObjectStage) []any { return []any{s.ID} })
	byStage = state.IndexOn(key.Declare(key.Space{ID: 0xE217, Layer: layer, Name: "object_stage_order"}), func(s *ObjectStage) []any {
		return state.If(s.Stage != "", s.PipelineID, s.Stage, s.Position)
	})
	stages = state.NewTable(state.Spec[ObjectStage]{
		Space: stageSpace,
		Key:   func(s *ObjectStage) key.Key { return state.Key(stageSpace, s.PipelineID, s.ObjectID) },
		References: func(s *ObjectStage, to func(key.Key)) {
			to(pipelines.Table.Key(s.PipelineID))
			to(state.Key(key.Object, s.ObjectID))
		},
		Indexes: []*state.Index[ObjectStage]{byID, byStage},
	})
	// moves contains a copy of each row that stages has had.
	moves = state.TableOn(moveSpace, func(s *ObjectStage) []any { return []any{s.ID, s.Number} })
)

// stageIn returns the row of an object, or a row without an ID and a stage if it was never moved.
func (p *Pipeline) stageIn(v state.View, object urn.ID) *ObjectStage {
	return stages.FindOr(v, &ObjectStage{PipelineID: p.ID, ObjectID: object})
}

// advance stores the row that follows s. next has the stage, the state of the object for which it holds, and the reason.
func (s *ObjectStage) advance(tx *op.Tx, next *ObjectStage) {
	next.PipelineID, next.ObjectID, next.From, next.Number = s.PipelineID, s.ObjectID, s.Stage, s.Number+1
	next.MovedAt, next.MovedBy, next.MovedByActor, next.Position = tx.Time(), tx.Caller.ID, tx.Delegate(), tx.NewID(prefixStage)
	next.ID = cmp.Or(s.ID, next.Position)
	stages.Put(tx.Tx, next)
	moves.Insert(tx.Tx, next)
}

// participant returns an object if it takes part in the pipeline.
func (p *Pipeline) participant(v state.View, id urn.ID) (*objects.Header, bool) {
	h, ok := objects.Find(v, id)
	if !ok || h.Lifecycle != objects.Active || h.IsFile() || h.IsDraft() || h.IsImport() {
		return h, false
	}

	return h, h.HomeID == p.ScopeID || isShared(v, p.ScopeID, id)
}

func isShared(v state.View, scope, object urn.ID) bool {
	share, ok := tenancy.Projected(v, scope, object)
	return ok && share.Live()
}

// readable is participant for an object that the caller can read.
func (p *Pipeline) readable(v *op.View, id urn.ID) (*objects.Header, bool) {
	h, ok := p.participant(v, id)
	return h, ok && v.Decide("read", op.Read, op.Object(id)).Allowed
}

// StageOf returns the stage of an object in a pipeline, and the version of the object for which it holds. ok is false if the
// object does not take part or has no stage, if the stage was removed, or if the pipeline or its scope is archived.
func StageOf(v state.View, pipeline, object urn.ID) (stage string, version uint64, ok bool) {
	p, ok := findInEffect(v, pipeline)
	if !ok {
		return "", 0, false
	}
	if _, ok := p.participant(v, object); !ok {
		return "", 0, false
	}
	if s := p.stageIn(v, object); p.HasStage(s.Stage) {
		return s.Stage, s.ObjectVersion, true
	}
	return "", 0, false
}

// findInEffect returns a pipeline that must not be modified, unless it or its scope is archived.
func findInEffect(v state.View, id urn.ID) (*Pipeline, bool) {
	if !urn.IsValid(id, pipelines.Prefix) {
		return nil, false
	}
	p, ok := pipelines.Table.Peek(v, pipelines.Table.Key(id))
	return p, ok && p.Status != record.Archived && isInEffect(v, p.ScopeID)
}

// isInEffect reports whether the shares into a scope are in effect.
func isInEffect(v state.View, scope urn.ID) bool {
	h, ok := tenancy.Find(v, scope)
	return ok && h.Shares()
}

// StagedObject is an ObjectStage in replies.
type StagedObject struct {
	ObjectStage
	To      string `json:"to" doc:"the same as stage"`
	Changed bool   `json:"changed" doc:"whether the data of the object differ from object_version now; if you cannot read all of them, whether it has another version"`
	// FilesChanged is nil below feature.FilesVersions, because replies are stored under their idempotency keys.
	FilesChanged *bool `json:"files_changed,omitempty" doc:"whether a file of the object was added, changed or deleted since the stage was given; absent below feature level 12"`
}

// Columns implements op.Tabular.
func (StagedObject) Columns() []string {
	return []string{"object_id", "stage", "object_version", "changed", "files_changed", "moved_by", "moved_at"}
}

func (s *ObjectStage) shown(v *op.View, object *objects.Header) StagedObject {
	out := StagedObject{ObjectStage: *s, To: s.Stage, Changed: s.Stage != "" && !sameData(v, object.ID, s.ObjectVersion, object.Version)}
	if feature.FilesVersions.Enabled(v) {
		out.FilesChanged = new(s.visit().filesChanged(v, object))
	}
	return out
}

var exampleStage = StagedObject{To: "approved", FilesChanged: new(false), ObjectStage: ObjectStage{
	ID: "stg_01890a5d0c1e7000a000000000000002", PipelineID: examplePipeline.ID, ObjectID: sample.Object, Stage: "approved", ObjectVersion: 1,
	From: "draft", Number: 2, MovedAt: sample.Time, MovedBy: "alice",
}}
