package flow

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Versions compares versions of objects with the stages of several pipelines. Unlike calls of StageOf, it reads each pipeline and
// each share once. It is valid for one state.
type Versions struct {
	view    state.View
	objects []objectVersion
}

type objectVersion struct {
	id      urn.ID
	key     [16]byte
	version uint64
	// takesPart reports whether the object takes part in the pipelines of scope.
	scope     urn.ID
	takesPart bool
}

// NewVersions returns an empty list.
func NewVersions(v state.View) *Versions { return &Versions{view: v} }

// Add adds a version of an object that exists.
func (l *Versions) Add(object urn.ID, version uint64) {
	k, _ := object.Bytes()
	l.objects = append(l.objects, objectVersion{id: object, key: k, version: version})
}

// CountAt returns the number of versions for which StageOf returns a stage and the version.
func (l *Versions) CountAt(pipeline urn.ID, stage string) (n int) {
	p, ok := findInEffect(l.view, pipeline)
	if !ok {
		return 0
	}
	p.chargeStages(l.view)
	if !p.HasStage(stage) {
		return 0
	}
	state.Charge(l.view, len(l.objects)*state.RecordWork)
	prefix := stages.Key(p.ID)
	k := prefix
	for i := range l.objects {
		o := &l.objects[i]
		k = k[:len(prefix)].Fixed16(o.key)
		if s, ok := stages.Peek(l.view, k); !ok || s.Stage != stage || s.ObjectVersion != o.version {
			continue
		}
		if o.scope != p.ScopeID {
			o.scope = p.ScopeID
			_, o.takesPart = p.participant(l.view, o.id)
		}
		if o.takesPart {
			n++
		}
	}
	return n
}
