package grants

import (
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/backfill"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// A step ends when it has this number of objects, or of IDs in their results and rows.
const (
	stepItems     = 500
	stepReceivers = 2000
)

// EntityBuild is the entity of the audit entries of steps. Their target is the contract.
const EntityBuild = "grant_build"

// Build is the progress with which the policy of a type is applied to the objects from before it.
type Build struct {
	Type string `cbor:"1,keyasint"`
	// Version is Policy.Version, and Completed the last version whose build has ended.
	Version   uint64 `cbor:"2,keyasint"`
	Completed uint64 `cbor:"3,keyasint,omitempty"`
	// Revision is the revision at which the build began, and Position where the last step ended; see backfill.Walk.
	Revision uint64 `cbor:"4,keyasint"`
	Position string `cbor:"5,keyasint,omitempty"`
	// Unreadable reports that the content of an object is damaged.
	Unreadable bool `cbor:"6,keyasint,omitempty"`
}

func (b *Build) isRunning() bool { return b.Completed != b.Version }

var (
	buildSpace   = key.Declare(key.Space{ID: 0xE3E4, Layer: "contracts", Name: "grant_build", Volatile: true, Hot: true})
	runningSpace = key.Declare(key.Space{ID: 0xE3E5, Layer: "contracts", Name: "grant_build_running", Volatile: true})

	running = state.IndexOn(runningSpace, func(b *Build) []any { return state.If(b.isRunning(), "", b.Type) })
	builds  = state.TableOn(buildSpace, func(b *Build) []any { return []any{b.Type} }, running)
)

// Unfinished has the running builds. They all belong to the cluster.
var Unfinished = backfill.Queue[Build]{
	Space: runningSpace,
	Scan:  running.Scan,
	Place: func(b *Build) (urn.ID, key.Key) { return "", state.Key(runningSpace, "", b.Type) },
}

func isBuilding(v state.View, typ string) bool {
	b, ok := builds.Find(v, typ)

	return ok && b.isRunning()
}

// startBuild replaces the build of a type by one for a new policy.
func startBuild(tx *op.Tx, p *Policy) {
	was := state.OrZero(builds.Find(tx, p.Type))
	b := &Build{Type: p.Type, Version: p.Version, Completed: was.Completed, Revision: tx.Revision()}
	if _, used := objects.FindType(tx, p.Type); !used {
		b.Completed = b.Version
	}

	builds.Put(tx.Tx, b)
}

// Progress is contract.Wiring.OpeningProgress. A declaration that a build only evaluates again counts as building too,
// so that a caller can wait for the end.
func Progress(v state.View, typ, name string) *contract.ReferenceBuild {
	b, started := builds.Find(v, typ)
	d, declared := state.OrZero(PolicyOf(v, typ)).named(name)
	switch {
	case !started || !declared:
		return nil
	case b.isRunning() && d.Evaluated > b.Completed:
		return &contract.ReferenceBuild{Status: contract.BuildRunning}
	case b.Unreadable:
		return &contract.ReferenceBuild{Status: contract.BuildFailed, Cause: contract.CauseUnreadable}
	}

	return &contract.ReferenceBuild{Status: contract.BuildReady}
}

// Step is one step of a build.
type Step struct {
	Type       string `json:"type" op:"required" doc:"the object type"`
	Version    uint64 `json:"version" op:"required" doc:"the version of the contract for which the step was planned"`
	After      string `json:"after,omitempty" doc:"the position at which the step begins"`
	Next       string `json:"next,omitempty" doc:"the position at which it ends; absent for the last step"`
	Unreadable bool   `json:"unreadable,omitempty" doc:"the content of an object is damaged"`

	Items []StepItem `json:"items,omitempty" op:"max=500" doc:"the objects whose access changes"`
}

// StepItem has the results for one object.
type StepItem struct {
	ID      urn.ID   `json:"id" op:"required,id=obj" doc:"the object"`
	Version uint64   `json:"version" op:"required" doc:"the version that was evaluated"`
	Results []Result `json:"results,omitempty" op:"max=9" doc:"one for each grant, after that for the reference"`
}

// Plan returns the next step of the current build of the type, and its contract. v must have a Sealer.
func (b *Build) Plan(v *op.View, admits Admits) (step *Step, contractID urn.ID, err error) {
	now, _ := builds.Find(v, b.Type) // neither row is ever removed
	p, _ := PolicyOf(v, b.Type)
	step = &Step{Type: now.Type, Version: now.Version, After: now.Position}

	e, err := newEvaluator(v, v.View, p)
	if err != nil {
		return nil, "", err
	}

	walk := &backfill.Walk{View: v, Type: now.Type, Began: now.Revision}
	planned := planner{evaluator: e, step: step, walk: walk, admits: admits}
	step.Next, err = planned.walk.Run(now.Position, func(h *objects.Header) (full bool, err error) {
		planned.visit(h.ID)

		return len(step.Items) == stepItems || planned.receivers >= stepReceivers, nil
	})

	return step, p.ContractID, err
}

// planner fills one step.
type planner struct {
	*evaluator
	walk      *backfill.Walk
	admits    Admits
	step      *Step
	receivers int
}

// visit adds an object whose row would change. A deleted one counts, since a restore evaluates nothing.
func (p *planner) visit(id urn.ID) {
	h, ok := objects.Find(p.view, id)
	if !ok || !takesPart(h) || h.ErasedAt != 0 {
		return
	}

	var results []Result
	if len(p.policy.Declarations) > 0 {
		data, f := canon.Parse(p.walk.Content(h.ID, h.Version))
		if f != nil {
			p.step.Unreadable = true
			return
		}

		results = p.results(h, data)
	}

	was := load(p.view, h.ID)
	for i := range results {
		if r := &results[i]; was.lacksTarget(&p.policy.Declarations[i], r) && !p.admits(p.walk, h, r.IDs[0]) {
			r.Holds = false
		}
	}

	next := was.next(p.view, p.policy, h, results, func(_ int, id urn.ID) Receiver { return Receiver{ID: id} })

	size := was.size() + next.size()
	for _, r := range results {
		size += len(r.IDs) // also those that get no access
	}

	p.walk.Charge(size / 2)
	if !next.equal(was) {
		p.step.Items = append(p.step.Items, StepItem{ID: h.ID, Version: h.Version, Results: results})
		p.receivers += size
	}
}

// Apply stores a step, unless it does not continue the stored progress. An object that has changed since the plan
// keeps the results of that write, and gets only the admission of its target.
func (s *Step) Apply(tx *op.Tx) {
	b, ok := builds.Find(tx, s.Type)
	if !ok || !b.isRunning() || b.Version != s.Version || b.Position != s.After {
		return
	}

	p, _ := PolicyOf(tx, s.Type)
	for _, item := range s.Items {
		state.Charge(tx, state.RecordWork)
		h, ok := objects.Find(tx, item.ID)
		if !ok || !takesPart(h) || len(item.Results) != len(p.Declarations) {
			continue
		}

		was := load(tx, h.ID)
		if h.Version != item.Version {
			was.withAdmitted(p, item.Results).replace(tx, was)
			continue
		}

		next := was.next(tx, p, h, item.Results, func(_ int, id urn.ID) Receiver { return was.foundByBuild(tx, h, id) })
		next.replace(tx, was)
	}

	if len(s.Items) > 0 {
		tx.Record(op.Record{
			Action: "update", Entity: EntityBuild, TargetID: p.ContractID,
			Metadata: []fault.Member{{Name: "type", Value: p.Type}, {Name: "version", Value: p.Version}},
		})
	}

	b.Position = s.Next
	b.Unreadable = b.Unreadable || s.Unreadable
	if s.Next == "" {
		b.Completed = b.Version
	}

	builds.Put(tx.Tx, b)
}

// ThroughWarning is objects.Wiring.ThroughWarning.
func ThroughWarning(v state.View, typ string) string {
	inherits := false
	for p := range Policies(v, typ) {
		progress := Progress(v, p.Type, "")
		if progress != nil && progress.Status == contract.BuildRunning {
			return "the reference with inherit of the type " + p.Type + " has not reached all existing objects, so " +
				"some may be missing; wait until contract.get shows its build as ready"
		}

		inherits = inherits || progress != nil
	}

	if inherits {
		return ""
	}

	return "through finds nothing, since no contract of the cluster has a reference with inherit for this type; " +
		"declare one, or use a filter"
}
