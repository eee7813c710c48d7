// Package flow implements pipelines, which give the objects of a scope a stage, and channels, which restrict from where objects
// may be shared into a scope.
package flow

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Pipelines are the operations on pipelines.
var Pipelines = &op.Set{Noun: "pipeline", Group: "Release", Short: "Move objects through stages", InOrgs: true, Doc: "A pipeline gives the objects " +
	"of a scope a stage, such as draft, review or approved, and defines which role may move them there."}

const (
	layer = "flow"
	// maxStageName is in bytes, so that a pipeline with all names in each next fits into one row.
	maxStageName = 64
)

// Pipeline is a list of stages for the objects of a scope.
type Pipeline struct {
	record.Header `cbor:"1,keyasint"`
	Description   string  `cbor:"2,keyasint,omitempty" json:"description" doc:"its purpose"`
	Stages        []Stage `cbor:"3,keyasint" json:"stages" doc:"its stages"`
}

// Stage is one stage of a pipeline.
type Stage struct {
	Name  string `cbor:"1,keyasint" json:"name" op:"required,compared,min=1,max=64" doc:"its name, which is unique in the pipeline"`
	Role  string `cbor:"2,keyasint" json:"role,omitempty" op:"enum=editor|admin|owner" doc:"the lowest role in the scope that can move an object here; default editor"`
	Entry bool   `cbor:"3,keyasint,omitempty" json:"entry" doc:"if any stage has it, objects enter the pipeline only at such stages"`
	// Next is a pointer, since an empty list differs from none.
	Next *[]string `cbor:"4,keyasint" json:"next,omitempty" op:"compared,max=50" doc:"the stages that may follow; all if absent"`
}

var pipelineSpace = key.Declare(key.Space{ID: 0xE210, Layer: layer, Name: "pipeline", Hot: true})

var pipelines = record.Declare(Pipelines, record.Kind[Pipeline]{
	Entity: "pipeline", Prefix: "pip", Noun: "pipeline", Since: feature.Pipelines,
	Spaces: record.Spaces{
		Rows:    pipelineSpace,
		ByOwner: key.Declare(key.Space{ID: 0xE211, Layer: layer, Name: "pipeline_owner"}),
		ByScope: key.Declare(key.Space{ID: 0xE212, Layer: layer, Name: "pipeline_scope"}),
		ByOrg:   key.Declare(key.Space{ID: 0xE213, Layer: layer, Name: "pipeline_org"}),
		Active:  key.Declare(key.Space{ID: 0xE214, Layer: layer, Name: "pipeline_active"}),
	},
	Content:  func(p *Pipeline) []any { return []any{&p.Description, &p.Stages} },
	Manage:   owned.ScopeAdmin,
	See:      owned.ScopeMember,
	PerOwner: 1000, PerScope: 100,
})

// FindPipeline returns a pipeline without checking access.
func FindPipeline(v state.View, id urn.ID) (*Pipeline, bool) { return pipelines.Find(v, id) }

// chargeStages charges reading the pipeline.
func (p *Pipeline) chargeStages(v state.View) {
	names := len(p.Stages)
	for _, s := range p.Stages {
		if s.Next != nil {
			names += len(*s.Next)
		}
	}
	state.Charge(v, state.RecordWork+names*state.StepWork/2)
}

// HasStage reports whether the pipeline has a stage with the name.
func (p *Pipeline) HasStage(name string) bool { return indexOf(p.Stages, name) >= 0 }

func indexOf(stages []Stage, name string) int {
	return slices.IndexFunc(stages, func(s Stage) bool { return s.Name == name })
}

// checkStages returns a fault unless the names are unique, and next contains only these names.
func checkStages(stages []Stage) *fault.Fault {
	for i, s := range stages {
		at := "/stages/" + strconv.Itoa(i)
		switch {
		case len(s.Name) > maxStageName:
			return fault.Invalid(at+"/name", "must have at most 64 bytes in UTF-8")
		case indexOf(stages, s.Name) != i:
			return fault.Invalid(at+"/name", "is the name of an earlier stage; choose another one")
		case s.Next == nil:
			continue
		}
		for j, name := range *s.Next {
			if indexOf(stages, name) < 0 {
				return fault.Invalid(at+"/next/"+strconv.Itoa(j), "must be the name of a stage of this pipeline")
			}
			if slices.Index(*s.Next, name) != j {
				return fault.Invalid(at+"/next/"+strconv.Itoa(j), "is listed twice; remove one")
			}
		}
	}
	return nil
}

// withDefaults returns the stages as they are stored.
func withDefaults(stages []Stage) []Stage {
	stages = slices.Clone(stages)
	for i := range stages {
		stages[i].Role = cmp.Or(stages[i].Role, string(tenancy.Editor))
	}
	return stages
}

var examplePipeline = func() Pipeline {
	h := record.ExampleHeader("pip", "review")
	h.ScopeID = sample.Scope
	return Pipeline{Header: h, Stages: []Stage{{Name: "draft", Role: "editor"}, {Name: "approved", Role: "admin"}}}
}()
