package flow

import (
	"cmp"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// maxComparedFiles is the number of files whose times are compared with a stage that has no FilesVersion. An object with more
// counts as changed, until it gets its stage again.
const maxComparedFiles = 500

// countsFiles reports whether a stage holds only for the files that its object had.
func countsFiles(v state.View) bool { return system.LevelOf(v) >= objects.SinceFilesVersion }

// holdsFor reports whether neither the object nor its files have changed since the stage was given.
func (s *ObjectStage) holdsFor(v state.View, object *objects.Header) bool {
	return s.ObjectVersion == object.Version && !s.filesChanged(v, object)
}

// filesChanged reports whether the files of the object have changed since the stage was given.
func (s *ObjectStage) filesChanged(v state.View, object *objects.Header) bool {
	switch {
	case s.Stage == "" || !countsFiles(v):
		return false
	case s.FilesVersion != object.FilesVersion:
		return true
	case s.FilesCounted:
		return false
	}
	compared := 0
	for at := range object.FileChanges(v) {
		compared++
		if at >= s.givenAt() || compared > maxComparedFiles {
			return true
		}
	}
	return false
}

func (s *ObjectStage) givenAt() state.Time { return cmp.Or(s.GivenAt, s.MovedAt) }

// restored returns the input of advance for a rollback to s. The stage holds for the same state of the object as it did.
func (s *ObjectStage) restored(v state.View) *ObjectStage {
	next := &ObjectStage{Stage: s.Stage, ObjectVersion: s.ObjectVersion, FilesVersion: s.FilesVersion, FilesCounted: s.FilesCounted}
	if countsFiles(v) && !s.FilesCounted {
		next.GivenAt = s.givenAt()
	}
	return next
}
