package flow

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// maxEarlierMoves bounds a search in the history of an object.
const maxEarlierMoves = 200

// Trail contains the facts about earlier moves that later moves and gates need, so that they do not read the whole history.
type Trail struct {
	// Visits has the last visit of each stage that the object has been at.
	Visits []Visit `cbor:"1,keyasint"`
	// Earlier is the number of the last move of a version before First; 0 if there is none.
	Earlier uint64 `cbor:"2,keyasint"`
	// First is the oldest version whose stage the move replaces. A move of a version with equal data replaces the previous move.
	First uint64 `cbor:"3,keyasint"`
}

// first returns Trail.First. A row from before feature.StageTrails is only about its own version.
func (s *ObjectStage) first() uint64 {
	if s.Trail != nil {
		return s.Trail.First
	}
	return s.ObjectVersion
}

// earlier returns Trail.Earlier. For a row from before feature.StageTrails it is the previous move, which can be of any
// version.
func (s *ObjectStage) earlier() uint64 {
	if s.Trail != nil {
		return s.Trail.Earlier
	}
	return max(s.Number, 1) - 1
}

// visits returns Trail.Visits, which must not be modified. For a row from before feature.StageTrails it reads them from
// the history.
func (s *ObjectStage) visits(v state.View) (all []Visit) {
	if s.Trail != nil {
		return s.Trail.Visits
	}
	for n := s.Number; n > 0 && s.Number-n < maxEarlierMoves; n-- {
		state.Charge(v, state.RecordWork)
		m, ok := moves.Find(v, s.ID, n)
		if !ok || m.Stage == "" {
			break
		}
		if visitOf(all, m.Stage) == (Visit{}) {
			all = append(all, m.visit())
		}
	}
	return all
}

// visitOf returns the visit of a stage, or the zero Visit.
func visitOf(visits []Visit, stage string) Visit {
	if i := slices.IndexFunc(visits, func(s Visit) bool { return s.Stage == stage }); i >= 0 {
		return visits[i]
	}
	return Visit{}
}

// trailOf returns the trail for a move from was to is. If the object has changed since its visit of an earlier stage, the move
// takes the place of another visit there. So it fails unless the caller has the role of that stage.
func (p *Pipeline) trailOf(v *op.View, was, is *ObjectStage, object *objects.Header) (*Trail, error) {
	trail := &Trail{Earlier: was.Number, First: is.ObjectVersion}
	if was.Stage != "" && sameData(v, object.ID, was.ObjectVersion, is.ObjectVersion) {
		trail.Earlier, trail.First = was.earlier(), was.first()
	}
	visits, to := was.visits(v), indexOf(p.Stages, is.Stage)
	for i, stage := range p.Stages {
		visit := visitOf(visits, stage.Name)
		if i != to && visit == (Visit{}) {
			continue
		}
		outdated := i < to && !visit.holdsFor(v, object)
		if outdated && p.levelOf(stage.Name) > p.levelOf(is.Stage) && p.requireEntry(v, object, stage.Name) != nil {
			return nil, p.denied(fault.New(fault.PermissionDenied,
				"the object has changed since a stage with a higher role; a person with that role must move it, or move it to an earlier stage").
				With("changed_since", stage.Name).With("role", stage.Role))
		}
		if outdated || i == to {
			visit = is.visit()
			visit.Stage = stage.Name
		}
		trail.Visits = append(trail.Visits, visit)
	}
	return trail, nil
}

// requireVisits returns an error unless the caller has the role of each stage whose visit a rollback from s to was changes.
func (p *Pipeline) requireVisits(v *op.View, s, was *ObjectStage) error {
	before, after := s.visits(v), was.visits(v)
	for _, stage := range p.Stages {
		if visitOf(before, stage.Name) == visitOf(after, stage.Name) {
			continue
		}
		if err := p.requireRole(v, stage.Name); err != nil {
			return err
		}
	}
	return nil
}

// stageOfVersion returns the stage of a version, or an empty text. s is the current row.
func (s *ObjectStage) stageOfVersion(v *op.View, version uint64) string {
	for read := 0; s.first() > version; read++ {
		if !feature.StageTrails.Enabled(v) || read == maxEarlierMoves {
			return ""
		}
		state.Charge(v, state.RecordWork)
		previous, ok := moves.Find(v, s.ID, s.earlier())
		if !ok {
			return ""
		}
		s = previous
	}
	if s.Stage != "" && (version == s.first() || sameData(v, s.ObjectID, s.ObjectVersion, version)) {
		return s.Stage
	}
	return ""
}
