package flow

import (
	"cmp"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxComparedFiles is the number of files whose times are compared with a stage that has no FilesVersion. An object with more
// counts as changed, until it gets its stage again.
const maxComparedFiles = 500

// Visit is a stage with the state of the object for which it was given. The members are the same as in ObjectStage.
type Visit struct {
	Stage         string `cbor:"1,keyasint"`
	ObjectVersion uint64 `cbor:"2,keyasint"`
	FilesVersion  uint64 `cbor:"3,keyasint,omitempty"`
	// GivenAt is only set if the stage was given before feature.FilesVersions.
	GivenAt state.Time `cbor:"4,keyasint,omitempty"`
}

func (s *ObjectStage) visit() Visit {
	visit := Visit{Stage: s.Stage, ObjectVersion: s.ObjectVersion, FilesVersion: s.FilesVersion}
	if !s.FilesCounted {
		visit.GivenAt = s.givenAt()
	}
	return visit
}

// holdsFor reports whether neither the data of the object nor its files have changed since the stage was given.
func (s Visit) holdsFor(v *op.View, object *objects.Header) bool {
	return sameData(v, object.ID, s.ObjectVersion, object.Version) && !s.filesChanged(v, object)
}

// sameData reports whether a stage for one version of an object also holds for another one.
func sameData(v *op.View, object urn.ID, a, b uint64) bool {
	return a == b || (feature.StageTrails.Enabled(v) && objects.SameData(v, object, a, b))
}

// filesChanged reports whether the files of the object have changed since the stage was given.
func (s Visit) filesChanged(v state.View, object *objects.Header) bool {
	switch {
	case s.Stage == "" || !feature.FilesVersions.Enabled(v):
		return false
	case s.FilesVersion != object.FilesVersion:
		return true
	case s.GivenAt == 0:
		return false
	}
	compared := 0
	for at := range object.FileChanges(v) {
		compared++
		if at >= s.GivenAt || compared > maxComparedFiles {
			return true
		}
	}
	return false
}

func (s *ObjectStage) givenAt() state.Time { return cmp.Or(s.GivenAt, s.MovedAt) }

// restored returns the input of advance for a rollback to s. The stage holds for the same state of the object as it did.
func (s *ObjectStage) restored(v state.View) *ObjectStage {
	next := &ObjectStage{Stage: s.Stage, ObjectVersion: s.ObjectVersion, FilesVersion: s.FilesVersion, FilesCounted: s.FilesCounted}
	if feature.FilesVersions.Enabled(v) && !s.FilesCounted {
		next.GivenAt = s.givenAt()
	}
	if feature.StageTrails.Enabled(v) {
		next.Trail = &Trail{Visits: s.visits(v), Earlier: s.earlier(), First: s.first()}
	}
	return next
}
