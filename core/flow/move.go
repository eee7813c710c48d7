package flow

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ObjectInput names an object in a pipeline.
type ObjectInput struct {
	ID       urn.ID `json:"id" op:"path,id=pip" doc:"ID of the pipeline"`
	ObjectID urn.ID `json:"object_id" op:"path,id=obj" doc:"ID of the object"`
}

// MoveInput describes a move.
type MoveInput struct {
	ObjectInput
	To      string  `json:"to" op:"required,compared,min=1,max=64" doc:"the stage to move it to"`
	From    *string `json:"from,omitempty" op:"compared,max=64" doc:"the stage that you read, or an empty text for none; the move fails if the object has another one"`
	Version uint64  `json:"version,omitempty" op:"min=1" doc:"the version of the object that you read; the move fails if there is a newer one"`
	Reason  string  `json:"reason,omitempty" op:"max=1024" doc:"the reason, for the history"`

	FilesVersion *uint64 `json:"files_version,omitempty" op:"schema=2,since=12" doc:"the files_version of the object that you read, or 0 if it had none; the move fails if its files have changed since"`
}

// Move gives an object a stage.
var Move = op.NewCommand(Pipelines, op.Spec[MoveInput, StagedObject]{
	Name: "move", Since: feature.Pipelines, Schema: 2, Summary: "Move an object to a stage.",
	Route: "POST /v1/pipelines/{id}/objects/{object_id}",
	Doc: "The object must be shared into the pipeline's scope, or belong to its environment. The stage holds for the current version of the object, and for its current files. " +
		"If the object has changed since an earlier stage with a higher role, the move needs that role. Agents cannot move to a stage that needs admin or owner. " +
		"A move changes neither the object nor access to it.",
	Access: op.Anyone(ActionMove).RulesInHandler().Confinable().InHandler("the members of the scope that have the role of the stage, and can read the object",
		fault.NotFound, fault.PermissionDenied, fault.InvalidTransition, fault.ScopeFrozen, fault.OrgNotActive),
	Faults:  []fault.Code{fault.ValidationFailed, fault.VersionConflict, fault.StageTransitionDenied},
	Undo:    op.Reversible("a rollback"),
	Example: MoveInput{ObjectInput: ObjectInput{examplePipeline.ID, sample.Object}, To: "approved"}, Result: exampleStage,
	Options: []op.Option{op.WithCheck(checkMover), op.TestsContent},
}, move)

// find returns the pipeline and the object, if the caller can see both and the object takes part.
func (in ObjectInput) find(v *op.View, action string) (*Pipeline, *objects.Header, error) {
	p, err := pipelines.Get(v, in.ID)
	if err != nil {
		return nil, nil, err
	}
	op.EndProbe(v)
	object, ok := p.readable(v, in.ObjectID)
	if !ok { // the target is the pipeline, since the owner of an object sees the denials that name it
		return nil, nil, op.DeniedAsNotFound(action, op.Target{Entity: pipelines.Entity, ID: p.ID}, op.Decision{})
	}
	return &p, object, nil
}

// authorize is find for a caller that may move the object to the stage.
func (in *MoveInput) authorize(v *op.View) (*Pipeline, *objects.Header, error) {
	// The role of a stage implies membership, so only a refusal needs the decisions of find, which select its error.
	if p, ok := FindPipeline(v, in.ID); ok && p.HasStage(in.To) {
		if object, ok := p.readable(v, in.ObjectID); ok && p.requireEntry(v, object, in.To) == nil {
			return p, object, nil
		}
	}
	p, object, err := in.find(v, ActionMove)
	switch {
	case err != nil:
		return nil, nil, v.ExplainToPublic(err, op.Object(in.ObjectID))
	case !p.HasStage(in.To):
		return nil, nil, fault.Invalid("/to", "must be the name of a stage of this pipeline")
	}
	err = p.requireEntry(v, object, in.To)
	return p, object, err
}

// move makes all checks of a move, and stores it with its audit entry.
func move(tx *op.Tx, in MoveInput) (none StagedObject, _ error) {
	p, object, err := in.authorize(tx.View())
	if err != nil {
		return none, err
	}

	if err := pipelines.CheckOpen(tx, p); err != nil {
		return none, err
	}

	was := p.stageIn(tx, object.ID)
	if f := in.checkExpected(was, object); f != nil {
		return none, f
	}

	if allowed := p.allowed(tx, was, object); !slices.Contains(allowed, in.To) {
		return none, fault.New(fault.StageTransitionDenied, "the object cannot move from its current stage to this one; choose a stage in allowed").
			With("current", was.Stage).With("allowed", allowed)
	}

	is := &ObjectStage{
		Stage: in.To, ObjectVersion: object.Version, FilesVersion: object.FilesVersion,
		FilesCounted: feature.FilesVersions.Enabled(tx), Reason: in.Reason,
	}
	if feature.StageTrails.Enabled(tx) {
		if is.Trail, err = p.trailOf(tx.View(), was, is, object); err != nil {
			return none, err
		}
	}

	was.advance(tx, is)
	tx.Record(p.entry(was, is, object))
	return is.shown(tx.View(), object), nil
}

// levelOf returns the level on the scope that the role of a stage has. A removed stage needs an administrator, who could add it again.
func (p *Pipeline) levelOf(stage string) op.Level {
	if i := indexOf(p.Stages, stage); i >= 0 {
		return tenancy.Role(p.Stages[i].Role).OnScope()
	}
	if stage == "" {
		return op.Write
	}
	return op.Admin
}

// requireEntry returns an error unless the caller has the role of a stage, and no rule denies moving the object there.
func (p *Pipeline) requireEntry(v *op.View, object *objects.Header, stage string) error {
	target := op.Target{Entity: op.EntityObject, ID: object.ID, Type: object.Type}
	if err := v.RequireForStage(ActionMove, p.levelOf(stage), p.ScopeID, target, stage); err != nil {
		return err
	}
	return p.requirePerson(v, stage)
}

// requireRole is requireEntry for a stage that a rollback takes away, so no rule for that stage applies.
func (p *Pipeline) requireRole(v *op.View, stage string) error {
	if err := v.RequireLevel(ActionMove, p.levelOf(stage), op.Scope(p.ScopeID)); err != nil {
		return err
	}
	return p.requirePerson(v, stage)
}

var closedToAgents = fault.Reason("stage-closed-to-agents", "agents and impersonations cannot decide about a stage that needs admin or owner; ask a person with that role")

// requirePerson returns an error for an agent or an impersonation, if the stage needs more than an editor.
func (p *Pipeline) requirePerson(v *op.View, stage string) error {
	delegated := v.Caller.OnBehalfOf() != "" || v.Caller.Kind == "agent"
	if delegated && p.levelOf(stage) > op.Write && feature.StageTrails.Enabled(v) {
		return p.denied(fault.New(fault.PermissionDenied, "%s", closedToAgents))
	}
	return nil
}

// denied makes a fault the denial of a move, which the audit trail records.
func (p *Pipeline) denied(f *fault.Fault) error {
	return &op.AccessDenied{Fault: f, Action: ActionMove, Target: op.Target{Entity: pipelines.Entity, ID: p.ID}, Decision: op.Decision{Visible: true}}
}

func (in *MoveInput) checkExpected(s *ObjectStage, object *objects.Header) *fault.Fault {
	switch {
	case in.From != nil && *in.From != s.Stage:
		return fault.New(fault.VersionConflict, "the object is at another stage than from; read its stage and repeat the move").
			With("expected", *in.From).With("current", s.Stage)
	case in.Version != 0 && in.Version != object.Version:
		return fault.New(fault.VersionConflict, "the object has another version; read it and repeat the move").
			With("expected", in.Version).With("current", object.Version)
	case in.FilesVersion != nil && *in.FilesVersion != object.FilesVersion:
		return fault.New(fault.VersionConflict, "the object has another files_version; read its files and repeat the move").
			With("expected", *in.FilesVersion).With("current", object.FilesVersion)
	}
	return nil
}

// allowed returns the stages to which an object can move, regardless of the caller.
func (p *Pipeline) allowed(v state.View, s *ObjectStage, object *objects.Header) []string {
	current := indexOf(p.Stages, s.Stage)
	anyEntry := !slices.ContainsFunc(p.Stages, func(to Stage) bool { return to.Entry })
	names := []string{}
	for i, to := range p.Stages {
		var ok bool
		switch {
		case current < 0:
			ok = anyEntry || to.Entry
		case current == i:
			ok = s.ObjectVersion != object.Version || s.visit().filesChanged(v, object)
		default:
			next := p.Stages[current].Next
			ok = next == nil || slices.Contains(*next, to.Name)
		}
		if ok {
			names = append(names, to.Name)
		}
	}
	return names
}

// entry returns the audit entry of a move.
func (p *Pipeline) entry(was, is *ObjectStage, object *objects.Header) op.Record {
	r := op.Record{Action: ActionMove, Entity: EntityStage, TargetType: object.Type, TargetID: is.ID, ScopeID: p.ScopeID, After: is.audited(), Metadata: []fault.Member{
		{Name: audit.FactObject, Value: string(is.ObjectID)},
		{Name: "pipeline_id", Value: string(p.ID)},
		{Name: "from", Value: is.From},
		{Name: "to", Value: is.Stage},
		{Name: "object_version", Value: is.ObjectVersion},
	}}
	if was.ID != "" {
		r.Before = was.audited()
	}
	if is.FilesVersion != 0 {
		r.Metadata = append(r.Metadata, fault.Member{Name: "files_version", Value: is.FilesVersion})
	}
	if is.Reason != "" {
		r.Metadata = append(r.Metadata, fault.Member{Name: "reason", Value: is.Reason})
	}
	return r
}

// checkMover returns an error unless the caller has the role of some stage of an open pipeline.
func checkMover(tx *op.Tx, id urn.ID) error {
	p, err := pipelines.Get(tx.View(), id)
	if err != nil {
		return err
	}
	for _, stage := range p.Stages {
		err = p.requireRole(tx.View(), stage.Name)
		if err == nil {
			return pipelines.CheckOpen(tx, &p)
		}
	}
	return err
}
