package references

import (
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxSamples is the number of objects with dangling references whose IDs a build keeps.
const maxSamples = 20

// Build is the progress with which a reference with existing: true is applied to the objects from before it.
type Build struct {
	ContractID urn.ID `cbor:"1,keyasint"`
	Path       string `cbor:"2,keyasint"`
	// OrgID and Type identify the contract.
	OrgID urn.ID `cbor:"3,keyasint,omitempty"`
	Type  string `cbor:"4,keyasint"`
	// Revision is the revision at which the build began.
	Revision  uint64 `cbor:"5,keyasint"`
	StartedBy urn.ID `cbor:"6,keyasint"`
	Status    string `cbor:"7,keyasint"`
	Cause     string `cbor:"8,keyasint,omitempty"`
	// Position is where the last step ended; see backfill.Walk.
	Position string `cbor:"9,keyasint,omitempty"`
	// Names and Cascades describe the reference, and Archived its contract. A renaming thus reads no schemas.
	Names    rename.Path `cbor:"10,keyasint"`
	Cascades bool        `cbor:"14,keyasint,omitempty"`
	Archived bool        `cbor:"15,keyasint,omitempty"`
	// Renamed is, in an organization, the version of the cluster's contract for whose entries the build runs.
	Renamed uint64 `cbor:"16,keyasint,omitempty"`
	Counters
}

// Counters describe the active objects that a build or one of its steps has examined. For the contract of an
// organization, they cover only the objects that the principal who started the build can read.
type Counters struct {
	Examined uint64 `cbor:"11,keyasint,omitempty" json:"examined,omitempty" doc:"the number of active objects"`
	Dangling uint64 `cbor:"12,keyasint,omitempty" json:"dangling,omitempty" doc:"those that have a value without a valid target"`

	Samples []urn.ID `cbor:"13,keyasint,omitempty" json:"samples,omitempty" op:"max=20" doc:"the first of these"`
}

func (c *Counters) add(more Counters) {
	c.Examined += more.Examined
	c.Dangling += more.Dangling
	c.Samples = append(c.Samples, more.Samples[:min(len(more.Samples), maxSamples-len(c.Samples))]...)
}

// running lists the builds that have work left.
var running = state.IndexOn(space(0xE3C6, "reference_build_running"), func(b *Build) []any {
	return state.If(b.Status == contract.BuildRunning, string(b.OrgID), b.ContractID, b.Path)
})

var builds = state.TableOn(space(0xE3C5, "reference_build"), func(b *Build) []any {
	return []any{b.ContractID, b.Path}
}, running, ofOrgs)

// currentBuild is findBuild, but shows a build that awaits its restart as running.
func currentBuild(v state.View, d *contract.Declared) (*Build, bool) {
	b, ok := findBuild(v, d.ContractID, d.Path)
	if ok && b.awaitsRestart(v) {
		return &Build{OrgID: b.OrgID, StartedBy: b.StartedBy, Status: contract.BuildRunning}, true
	}

	return b, ok
}

func findBuild(v state.View, contractID urn.ID, path string) (*Build, bool) {
	state.Charge(v, state.RecordWork)
	return builds.Find(v, contractID, path)
}

// FollowBuilds is contract.Wiring.FollowBuilds. The links of a build that ends early stay valid.
func FollowBuilds(tx *op.Tx, before, after *contract.Contract) {
	for _, was := range before.References {
		b, ok := findBuild(tx, after.ID, was.Path)
		stays := func(r contract.ObjectReference) bool { return r.Path == was.Path && r.CoversExisting() }
		switch {
		case !ok:
		case !slices.ContainsFunc(after.References, stays):
			builds.Delete(tx.Tx, builds.Key(b.ContractID, b.Path))
		case after.Status != contract.Active:
			b.archive(tx)
		}
	}

	for _, r := range after.References {
		if before.StartsBuild(&after.Content, r) {
			startBuild(tx, after, r)
		}
	}

	followRenames(tx, before, after)
}

func startBuild(tx *op.Tx, c *contract.Contract, r contract.ObjectReference) {
	state.Charge(tx, 2*state.RecordWork)
	b := &Build{
		ContractID: c.ID, Path: r.Path, OrgID: c.OrgID, Type: c.Type, StartedBy: tx.Caller.ID,
		Names: r.Names, Cascades: r.OnDelete == contract.Cascade,
	}
	b.begin(tx)

	if c.OrgID != "" {
		b.Renamed = contract.RenamedVersion(tx, c.Type)
	}

	// An organization must not learn whether others use the type.
	if _, used := objects.FindType(tx, c.Type); !used && c.OrgID == "" {
		b.Status = contract.BuildReady
	}

	builds.Put(tx.Tx, b)
}

// begin resets the progress.
func (b *Build) begin(tx *op.Tx) {
	b.Revision = tx.Revision()
	b.Status = contract.BuildRunning
	b.Cause = ""
	b.Position = ""
	b.Counters = Counters{}
}

// archive stores the build of an archived contract. It fails unless it has ended.
func (b *Build) archive(tx *op.Tx) {
	if b.Status == contract.BuildRunning || b.awaitsRestart(tx) {
		b.end(tx, contract.CauseArchived)
	}

	b.Archived = true
	builds.Put(tx.Tx, b)
}

// end stores the build as failed with a cause, or else as ready.
func (b *Build) end(tx *op.Tx, cause string) {
	b.Status = contract.BuildReady
	if cause != "" {
		b.Status = contract.BuildFailed
	}

	b.Cause = cause
	b.Position = ""
	builds.Put(tx.Tx, b)
}

// Progress is contract.Wiring.Progress. The counters depend on private content, so few callers get them.
func Progress(v *op.View, d *contract.Declared, withCounters bool) *contract.ReferenceBuild {
	b, ok := currentBuild(v.Now, d)
	if !ok {
		return nil
	}

	out := &contract.ReferenceBuild{Status: b.Status, Cause: b.Cause}
	if !withCounters || !b.showsResult(&v.Caller) {
		return out
	}

	// Like the cause of a unique constraint, this reveals only that some object needs attention.
	out.HasDangling = new(b.Dangling > 0)
	if b.OrgID != "" || v.Caller.MayReadAllData() {
		out.Examined = &b.Examined
		out.Dangling = &b.Dangling
	}

	for _, id := range b.Samples {
		h, ok := objects.Find(v.Now, id)
		if ok && h.Lifecycle == objects.Active && objects.HasReadScope(v, id) && isVisible(v, h, []contract.Declared{*d}) {
			h.AuditTested(v)
			out.ObjectIDs = append(out.ObjectIDs, id)
		}
	}

	return out
}

func (b *Build) showsResult(caller *op.Caller) bool {
	if b.OrgID == "" {
		return caller.Holds(op.Administer) && caller.OrgID == ""
	}

	return caller.ID == b.StartedBy
}

// IsComplete reports whether a build has linked all earlier values of a reference.
func IsComplete(v state.View, d *contract.Declared) bool {
	b, ok := currentBuild(v, d)
	return ok && b.Status == contract.BuildReady && b.Dangling == 0
}

// HasFailed reports whether the build of a reference has failed.
func HasFailed(v state.View, d *contract.Declared) bool {
	return d.CoversExisting() && state.OrZero(currentBuild(v, d)).Status == contract.BuildFailed
}

// isBuilding reports whether a build of a reference has work left.
func isBuilding(v state.View, d *contract.Declared) bool {
	return d.CoversExisting() && state.OrZero(currentBuild(v, d)).Status == contract.BuildRunning
}
