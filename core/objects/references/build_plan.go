package references

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/backfill"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// A step ends when it has this number of objects with new links, or of targets in their rows.
const (
	stepItems   = 500
	stepTargets = 1500
)

var unfinished = backfill.Queue[Build]{
	Space: running.Space,
	Scan:  running.Scan,
	Place: func(b *Build) (urn.ID, key.Key) {
		return b.OrgID, state.Key(running.Space, string(b.OrgID), b.ContractID, b.Path)
	},
}

// Work is a running build, or a renaming that has yet to restart some.
type Work interface {
	// Tenant returns the organization for which the work is done; empty for the cluster.
	Tenant() urn.ID
	// Plan returns the next step.
	Plan(v *op.View) (BuildInput, error)
}

// Turns selects the builds in turn. The zero value is ready.
type Turns struct {
	references, grants backfill.Turns
	// grantsFirst alternates, so that neither kind waits for the end of the other.
	grantsFirst bool
}

// Next returns the work whose turn it is; false if there is none. Renamings come first, since builds wait for them.
func (t *Turns) Next(v state.View) (Work, bool) {
	if r, ok := state.First(renamings.Under(v)); ok {
		return r, true
	}

	t.grantsFirst = !t.grantsFirst
	if _, others := state.First(running.Under(v)); t.grantsFirst || !others {
		if b, ok := grants.Unfinished.Next(v, &t.grants); ok {
			return grantBuild{b}, true
		}
	}

	return unfinished.Next(v, &t.references)
}

// Tenant returns the organization of the contract; empty for the cluster.
func (b *Build) Tenant() urn.ID { return b.OrgID }

// Plan returns the next step. It reads the current content of the objects that existed when the build began, since a
// write links only the values that it changes. v must have a Sealer.
func (b *Build) Plan(v *op.View) (in BuildInput, err error) {
	in = BuildInput{ContractID: b.ContractID, Path: b.Path}
	now, ok := findBuild(v, b.ContractID, b.Path)
	if !ok || now.Revision != b.Revision || now.Status != contract.BuildRunning {
		return in, nil // it has ended since it was selected
	}

	walk := &backfill.Walk{View: v, Type: b.Type, OrgID: b.OrgID, Began: b.Revision}
	p := &planner{build: now, step: &in, walk: walk}
	p.declared, in.Version = now.declaration(v)
	in.Renamed = now.Renamed
	in.After = now.Position

	next, err := p.walk.Run(now.Position, func(h *objects.Header) (full bool, err error) {
		p.visit(h.ID)
		return len(in.Items) == stepItems || p.targets >= stepTargets, nil
	})
	in.Next = next

	return in, err
}

// planner fills one step.
type planner struct {
	build    *Build
	declared *contract.Declared
	walk     *backfill.Walk
	step     *BuildInput
	// targets is the number of targets in the rows that the step writes.
	targets int
}

// visit adds an object to the step. A deleted one gets links too, since a restore does not set its values again.
func (p *planner) visit(id urn.ID) {
	h, ok := objects.Find(p.walk.View, id)
	if !ok || !takesPart(h) || h.ErasedAt != 0 {
		return
	}

	values, ok := p.valuesIn(h.ID, h.Version)
	if !ok {
		p.step.Unreadable = true
		return
	}

	row := currentRow(p.walk.View, h)
	added, dangling := p.examine(h, values, row.targetsOf(p.declared))
	if len(added) > 0 && p.declared.OnDelete != contract.Keep {
		p.step.Items = append(p.step.Items, BuildItem{ID: h.ID, Version: h.Version, Targets: added})
		p.targets += row.targets() + len(added)
	}

	if h.Lifecycle == objects.Active {
		p.count(h, values, dangling)
	}
}

// valuesIn returns the values of the reference in a version; false if its content cannot be read.
func (p *planner) valuesIn(object urn.ID, version uint64) ([]contract.Occurrence, bool) {
	data, f := canon.Parse(p.walk.Content(object, version))
	return p.declared.In(data), f == nil
}

// examine returns the values of an object that may get a link and have none yet. It also reports whether a value has no
// valid target. A deleted target gets its link, so that the reference applies once the target is restored.
func (p *planner) examine(h *objects.Header, values []contract.Occurrence, linked []urn.ID) ([]urn.ID, bool) {
	if len(values) > maxValues {
		return nil, true
	}

	past := p.historyOf(h, values)
	var added []urn.ID
	dangling := false
	for _, value := range values {
		p.walk.Charge(1)
		target, ok := objects.Find(p.walk.View, value.ID())
		if !ok || !p.fits(h, value, target) {
			dangling = true
			continue
		}

		dangling = dangling || target.Lifecycle != objects.Active
		switch {
		case slices.Contains(linked, target.ID) || slices.Contains(added, target.ID):
		case p.couldBeSet(h, target, past):
			added = append(added, target.ID)
		default:
			dangling = true
		}
	}

	return added, dangling
}

// fits reports whether a value and its target meet the conditions of a write that do not depend on its caller.
func (p *planner) fits(h *objects.Header, value contract.Occurrence, target *objects.Header) bool {
	if value.InList && p.declared.OnDelete == contract.Cascade {
		return false
	}

	return target.Type == p.declared.Type && target.OrgID == h.OrgID && target.ErasedAt == 0 && !target.HomeID.IsBranch()
}

// count adds an active object to the counters. An organization's administrator must not learn anything about its
// members' private objects, so it gets the result of contract.check for itself.
func (p *planner) count(h *objects.Header, values []contract.Occurrence, dangling bool) {
	if p.build.OrgID != "" {
		starter := viewOf(p.walk.View, p.build.StartedBy)
		if !isVisible(starter, h, []contract.Declared{*p.declared}) {
			return
		}

		dangling = dangling || slices.ContainsFunc(values, func(value contract.Occurrence) bool {
			_, ok := p.declared.Target(starter, value.ID(), h.OrgID)
			return !ok
		})
	}

	one := Counters{Examined: 1}
	if dangling {
		one.Dangling = 1
		one.Samples = []urn.ID{h.ID}
	}

	p.step.add(one)
}
