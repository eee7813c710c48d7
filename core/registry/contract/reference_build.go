package contract

import (
	"maps"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The values of ReferenceBuild.Status and ReferenceBuild.Cause.
const (
	BuildRunning = "building"
	BuildReady   = "ready"
	BuildFailed  = "failed"

	CauseArchived   = "archived"
	CauseUnreadable = "unreadable"
	CauseRenamed    = "renamed"
)

// ReferenceBuild is the progress with which a reference is applied to existing objects.
type ReferenceBuild struct {
	Status      string   `json:"status,omitempty" op:"enum=building|ready|failed" doc:"building, ready or failed"`
	Cause       string   `json:"cause,omitempty" op:"enum=archived|unreadable|renamed" doc:"why it failed: archived if the contract was archived first, unreadable if the content of an object is damaged, or renamed if a principal without data.write has given a cascade a further path"`
	HasDangling *bool    `json:"has_dangling,omitempty" doc:"whether an examined object has a value without a valid target; only for cluster administrators, or in an organization for the principal that started the build"`
	Examined    *uint64  `json:"examined,omitempty" doc:"the number of active objects so far; for a contract of the cluster, it also requires the permission data.read"`
	Dangling    *uint64  `json:"dangling,omitempty" doc:"the number of examined objects that have a value without a valid target; present together with examined"`
	ObjectIDs   []urn.ID `json:"object_ids,omitempty" op:"max=20,id=obj" doc:"some of these objects, as far as you can read them"`
}

// StartsBuild reports whether a reference of the next version of the contract needs a new build. Objects change
// without a check while a reference is not in effect, so an earlier build no longer counts then. Nor has it read the
// paths that a rename adds.
func (c *Contract) StartsBuild(next *Content, r ObjectReference) bool {
	if next.Status != Active || !r.CoversExisting() {
		return false
	}

	isNew := func(path rename.Path) bool { return !c.RenamedFields.Of(r.Names).Has(path) }
	continues := func(was ObjectReference) bool {
		return was.CoversExisting() && was.Since == r.Since && r.declaresAlike(was)
	}

	return c.Status != Active || !slices.ContainsFunc(c.References, continues) ||
		slices.ContainsFunc(next.RenamedFields.Aliases(r.Names), isNew)
}

// failedBuilds returns the paths of the next references whose build has failed, and for which an input has existing:
// true. An input that only keeps the option repeats no build, and so needs no permission for one.
func (c *Contract) failedBuilds(tx *op.Tx, in SetInput, next []ObjectReference) (paths []string) {
	if !c.hasBuilds() {
		return nil
	}

	for i, given := range in.References {
		if !given.CoversExisting() {
			continue
		}

		b := state.Wired[Wiring](tx).Progress(tx.View(), new(c.Declare(tx, next[i])), false)
		if b != nil && b.Status == BuildFailed {
			paths = append(paths, next[i].Path)
		}
	}

	return paths
}

// withoutReferences returns a copy of the contract without the references at some paths. They then count as new.
func (c Contract) withoutReferences(paths []string) *Contract {
	c.References = slices.DeleteFunc(slices.Clone(c.References), func(r ObjectReference) bool {
		return slices.Contains(paths, r.Path)
	})

	return &c
}

// changeAndRepeat is change, and also repeats the builds at some paths. Each build begins with a new version, even if
// the content stays.
func (c *Contract) changeAndRepeat(tx *op.Tx, action string, content Content, paths []string) Contract {
	if paths == nil {
		return c.change(tx, action, content)
	}

	next := c.write(tx, action, content)
	followBuilds(tx, next.withoutReferences(paths), &next)

	return next
}

var cascadeNeedsData = fault.Reason("contract-cascade-needs-data-write",
	"a cascade with existing lets users delete objects whose owners have not agreed to that, so it requires the "+
		"permission data.write; ask for it, or set existing to false")

// checkBuilds returns an error if some content would apply a cascade to existing objects, and the caller may not change
// all data. Only cluster administrators may learn that a type has no objects, so only they need no permission for it.
func (c *Contract) checkBuilds(tx *op.Tx, next Content) error {
	startsCascade := func(r ObjectReference) bool { return r.OnDelete == Cascade && c.StartsBuild(&next, r) }
	if !slices.ContainsFunc(next.References, startsCascade) {
		return nil
	}

	if c.OrgID != "" && !tx.Caller.Holds(op.Administer) && !OwnsOrg(tx.View(), c.OrgID) {
		return fault.New(fault.PermissionDenied, "%s", onlyOwnersCascade)
	}

	if tx.Caller.Holds(op.WriteData) || (c.OrgID == "" && !MayHaveObjects(tx, c.Type)) {
		return nil
	}

	return fault.New(fault.PermissionDenied, "%s", cascadeNeedsData).
		With("missing_permissions", []string{string(op.WriteData)})
}

// searchedOwners is the number of owners among which MayHaveObjects searches.
const searchedOwners = 200

// MayHaveObjects returns false if it is sure that no object of the cluster has a type, not even a deleted one.
func MayHaveObjects(v state.View, typ string) bool {
	state.Charge(v, state.RecordWork)
	if _, known := objects.FindType(v, typ); !known {
		return false
	}

	seeks := 0 // the type can be known because it was configured
	for _, h := range objects.OfType(v, typ, "", nil) {
		state.Charge(v, 2*state.RecordWork)
		seeks++
		if h != nil || seeks > 2*searchedOwners {
			return true
		}
	}

	return false
}

// followBuilds starts and ends the builds of references after a change of a contract.
func followBuilds(tx *op.Tx, before, after *Contract) {
	if before.hasBuilds() || after.hasBuilds() || !maps.Equal(before.Renamed, after.Renamed) {
		state.Wired[Wiring](tx).FollowBuilds(tx, before, after)
	}
}

func (c *Contract) hasBuilds() bool {
	return slices.ContainsFunc(c.References, ObjectReference.CoversExisting)
}

// withBuilds returns the contract with the progress of its builds. Builds have no history, so earlier versions and
// earlier states have none.
func (c Contract) withBuilds(v *op.View, withCounters bool) Contract {
	if (!c.hasBuilds() && c.Openings() == nil) || v.Past() {
		return c
	}

	if newest, _ := contracts.Get(v, keyOf(c.OrgID, c.Type)); newest.Version != c.Version {
		return c
	}

	wiring := state.Wired[Wiring](v.Now)
	c.References = slices.Clone(c.References) // the row is cached
	for i := range c.References {
		r := &c.References[i]
		if r.CoversExisting() {
			r.Build = wiring.Progress(v, new(c.Declare(v, *r)), withCounters)
		}

		if r.Inherits() {
			r.Build = unready(r.Build, wiring.OpeningProgress(v.Now, c.Type, ""))
		}
	}

	c.Grants = maps.Clone(c.Grants)
	for _, name := range slices.Sorted(maps.Keys(c.Grants)) {
		g := c.Grants[name]
		g.Build = wiring.OpeningProgress(v.Now, c.Type, name)
		c.Grants[name] = g
	}

	return c
}

// unready returns the first of two builds, unless only the second one is not ready. Both can be nil.
func unready(first, second *ReferenceBuild) *ReferenceBuild {
	if first == nil || (first.Status == BuildReady && second != nil && second.Status != BuildReady) {
		return second
	}

	return first
}

// IsBuilding reports whether an output shows a build that has not ended.
func (c *Contract) IsBuilding() bool {
	runs := func(b *ReferenceBuild) bool { return b != nil && b.Status == BuildRunning }

	return slices.ContainsFunc(c.References, func(r ObjectReference) bool { return runs(r.Build) }) ||
		slices.ContainsFunc(slices.Sorted(maps.Keys(c.Grants)), func(name string) bool {
			return runs(c.Grants[name].Build)
		})
}
