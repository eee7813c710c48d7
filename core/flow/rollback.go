package flow

import (
	"cmp"
	"reflect"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

var (
	_ = op.NewEntity(Pipelines, op.Entity{
		Name: EntityStage, Since: feature.Pipelines, Prefixes: []string{prefixStage}, NeedsObject: true, Load: loadStage,
		Rights: stageRights, Revert: revertStage,
	})
	_ = op.NewRowEntity(Channels, op.RowEntity[ChannelList]{
		Name: entityChannel, Since: feature.Pipelines, Prefixes: []string{urn.PrefixScope, urn.PrefixOrg},
		Find: findChannels, State: channelState, Rights: channelRights, Revert: revertChannels,
	})
	_ = op.Declare(Pipelines, op.Additions{Entity: pipelines.Entity, Reason: objects.ObjectsOfOthers, Find: hasStagesOfOthers})
)

var (
	errSameStage    = op.NothingToRevert(fault.Reason("stage-unchanged", "the object already has this stage"))
	errSameChannels = op.NothingToRevert(fault.Reason("channels-unchanged", "the scope already has these channels"))
	pipelineNotOpen = fault.Reason("pipeline-not-active", "the pipeline is archived, or its scope is not active; restore it first")
	scopeNotOpen    = fault.Reason("channels-scope-not-active", "the scope or its organization is not active; restore it first")
)

func findStage(v state.View, id urn.ID) (*ObjectStage, *Pipeline, bool) {
	if !urn.IsValid(id, prefixStage) {
		return nil, nil, false
	}
	s, ok := byID.Find(v, id)
	if !ok {
		return nil, nil, false
	}
	p, ok := FindPipeline(v, s.PipelineID)
	return s, p, ok
}

func loadStage(v state.View, id urn.ID) (op.EntityState, bool) {
	s, p, ok := findStage(v, id)
	if !ok {
		return op.EntityState{}, false
	}
	object, ok := objects.Find(v, s.ObjectID)
	if !ok {
		return op.EntityState{}, false
	}
	content := []any{s.Stage, s.ObjectVersion}
	if s.FilesVersion != 0 {
		content = append(content, s.FilesVersion)
	}
	return op.EntityState{
		Type: object.Type, ScopeID: p.ScopeID, ObjectID: s.ObjectID, Version: s.Number, Ended: s.Stage == "",
		State: s, Content: content,
	}, true
}

// stageRights returns no rights for an object that does not take part any more.
func stageRights(v state.View, id urn.ID) (see, revert []op.Right) {
	s, p, ok := findStage(v, id)
	if !ok {
		return nil, nil
	}
	if _, ok := p.participant(v, s.ObjectID); !ok {
		return nil, nil
	}
	return owned.Record{ScopeID: p.ScopeID}.Rights(v, owned.ScopeMember), []op.Right{{Target: op.Scope(p.ScopeID), Level: op.Write}}
}

// revertStage is a move to the former stage and versions. It ignores entry and next, and also needs the role of the current stage.
func revertStage(tx *op.Tx, id urn.ID, past state.View) error {
	s, _, ok := findStage(tx, id)
	if !ok {
		return op.NotFound()
	}

	v := tx.View()
	p, object, err := ObjectInput{s.PipelineID, s.ObjectID}.find(v, "rollback")
	if err != nil {
		return err
	}

	was := p.stageIn(past, s.ObjectID)
	sameFiles := was.FilesVersion == s.FilesVersion && was.visit().filesChanged(tx, object) == s.visit().filesChanged(tx, object)
	if was.Stage == s.Stage && was.ObjectVersion == s.ObjectVersion && sameFiles {
		return errSameStage
	}

	if err := p.requireRole(v, s.Stage); err != nil {
		return err
	}

	if err := p.requireEntry(v, object, was.Stage); err != nil {
		return err
	}

	if feature.StageTrails.Enabled(tx) {
		if err := p.requireVisits(v, s, was); err != nil {
			return err
		}
	}

	if pipelines.CheckOpen(tx, p) != nil {
		return fault.New(fault.PreconditionFailed, "%s", pipelineNotOpen)
	}

	s.advance(tx, was.restored(tx))
	return nil
}

// hasStagesOfOthers reports whether another principal has moved an object into its stage in a pipeline.
func hasStagesOfOthers(search *op.AdditionSearch, pipeline urn.ID) bool {
	return op.AnyAddition(search, stages.Under(search.Tx, pipeline), func(s *ObjectStage) bool {
		if s.Stage == "" || cmp.Or(s.MovedByActor, s.MovedBy) == search.Creator {
			return false
		}
		was, existed := byID.Find(search.Before, s.ID)
		object, ok := objects.Find(search.Tx, s.ObjectID)
		return ok && object.Remains(search) && (!existed || was.Number != s.Number)
	})
}

func channelState(_ state.View, l *ChannelList) op.EntityState {
	return op.EntityState{ScopeID: l.ScopeID, Version: l.Version, Ended: l.Channels == nil, State: l, Content: l.Channels}
}

func channelRights(v state.View, scope urn.ID) (see, revert []op.Right) {
	r := owned.Record{ScopeID: scope}
	return r.Rights(v, owned.ScopeMember), r.Rights(v, owned.ScopeAdmin)
}

func revertChannels(tx *op.Tx, l, was *ChannelList) error {
	if was == nil {
		was = &ChannelList{}
	}
	if reflect.DeepEqual(l.Channels, was.Channels) {
		return errSameChannels
	}
	if tenancy.CheckOpenWithOrg(tx, l.ScopeID) != nil {
		return fault.New(fault.PreconditionFailed, "%s", scopeNotOpen)
	}
	l.replace(tx, was.Channels)
	return nil
}

var _ = op.Declare(Pipelines, op.Freezing{Entity: EntityStage, Code: fault.PreconditionFailed})

var _ = op.Declare(Channels, op.Freezing{Entity: entityChannel, Code: fault.PreconditionFailed})
