package flow

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Versions compares versions of objects with the stages of several pipelines. Unlike calls of StageOf, it reads each pipeline and
// each share once. It is valid for one state.
type Versions struct {
	view    *op.View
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

// NewVersions returns an empty list. Versions with equal data share a stage if the caller of v may compare them.
func NewVersions(v *op.View) *Versions { return &Versions{view: v} }

// Add adds a version of an object that exists.
func (l *Versions) Add(object urn.ID, version uint64) {
	k, _ := object.Bytes()
	l.objects = append(l.objects, objectVersion{id: object, key: k, version: version})
}

// NotAt returns the objects whose versions do not have a stage, in the order in which they were added. Like StageOf, it fails closed.
func (l *Versions) NotAt(pipeline urn.ID, stage string) (ids []urn.ID) {
	p, ok := findInEffect(l.view, pipeline)
	if ok {
		p.chargeStages(l.view)
	}
	if !ok || !p.HasStage(stage) {
		return slicesx.Map(l.objects, func(o objectVersion) urn.ID { return o.id })
	}
	state.Charge(l.view, len(l.objects)*state.RecordWork)
	prefix := stages.Key(p.ID)
	k := prefix
	for i := range l.objects {
		o := &l.objects[i]
		k = k[:len(prefix)].Fixed16(o.key)
		s, ok := stages.Peek(l.view, k)
		if !ok || s.stageOfVersion(l.view, o.version) != stage || !o.takesPartIn(l.view, p) {
			ids = append(ids, o.id)
		}
	}
	return ids
}

func (o *objectVersion) takesPartIn(v state.View, p *Pipeline) bool {
	if o.scope != p.ScopeID {
		o.scope = p.ScopeID
		_, o.takesPart = p.participant(v, o.id)
	}
	return o.takesPart
}
