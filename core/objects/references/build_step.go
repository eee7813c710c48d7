package references

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// BuildInput is one step of a build.
type BuildInput struct {
	ContractID urn.ID `json:"contract_id" op:"required,id=ctr" doc:"the contract"`
	Path       string `json:"path,omitempty" doc:"the path of the reference; absent for a step that restarts builds after a rename"`
	Version    uint64 `json:"version" op:"required" doc:"the version of the contract for which the step was planned"`
	Renamed    uint64 `json:"renamed,omitempty" doc:"in an organization: the version of the cluster's contract for whose entries the build runs"`
	After      string `json:"after,omitempty" doc:"the position at which the step begins"`
	Next       string `json:"next,omitempty" doc:"the position at which it ends; absent for the last step"`
	Unreadable bool   `json:"unreadable,omitempty" doc:"the content of an object is damaged"`

	Items []BuildItem `json:"items,omitempty" op:"max=500" doc:"the objects that get links"`
	Counters

	Grants *grants.Step `json:"grants,omitempty" op:"schema=2,since=13" doc:"a step for grants and inherit, in place of the other fields"`
}

// BuildItem has the values of one object that a step links.
type BuildItem struct {
	ID      urn.ID   `json:"id" op:"required,id=obj" doc:"the object"`
	Version uint64   `json:"version" op:"required" doc:"the version that has the values"`
	Targets []urn.ID `json:"targets" op:"required,max=100,id=obj" doc:"the values"`
}

var linksStay = fault.Reason("reference-build-final", "a build changes no object; change the contract instead")

// BuildStep applies a step that the leader has planned. A step that does not continue the stored progress changes
// nothing. Each build begins with a new version of its contract or of the cluster's, so the steps of an earlier one
// name another version.
var BuildStep = op.NewCommand(contract.Ops, op.Spec[BuildInput, op.Nothing]{
	Name:    "build",
	Since:   feature.ReferenceOptions,
	Schema:  2,
	Summary: "Apply a reference or a grant to some existing objects.",
	Access:  op.Internal("update"),
	Example: BuildInput{ContractID: "ctr_01890a5d0c1e7000a000000000000001", Path: "data.customer", Version: 1},
	Undo:    op.Final(linksStay),
	Growth:  true,
}, func(tx *op.Tx, in BuildInput) (op.Nothing, error) {
	if in.Grants != nil {
		in.Grants.Apply(tx)
		return op.Nothing{}, nil
	}

	if in.Path == "" {
		continueRenaming(tx, in.ContractID)
		return op.Nothing{}, nil
	}

	b, ok := findBuild(tx, in.ContractID, in.Path)
	if !ok || b.Status != contract.BuildRunning || b.Position != in.After {
		return op.Nothing{}, nil
	}

	if d, version := b.declaration(tx); version == in.Version && b.Renamed == in.Renamed && !b.awaitsRestart(tx) {
		b.advance(tx, d, &in)
	}

	return op.Nothing{}, nil
})

// declaration returns the reference of a running build, and the version of its contract.
func (b *Build) declaration(v state.View) (d *contract.Declared, version uint64) {
	c, _ := contract.FindActive(v, b.Type, b.OrgID) // FollowBuilds ends the build with its reference
	at := slices.IndexFunc(c.References, func(r contract.ObjectReference) bool { return r.Path == b.Path })

	return new(c.Declare(v, c.References[at])), c.Version
}

// advance links the objects of a step, and stores its progress.
func (b *Build) advance(tx *op.Tx, d *contract.Declared, in *BuildInput) {
	for _, item := range in.Items {
		state.Charge(tx, state.RecordWork)
		if h, ok := objects.Find(tx, item.ID); ok && takesPart(h) && h.ErasedAt == 0 {
			addLinks(tx, h, d, item)
		}
	}

	b.add(in.Counters)
	if in.Unreadable {
		b.Cause = contract.CauseUnreadable // the other objects still get their links
	}

	if in.Next == "" {
		b.end(tx, b.Cause)
		return
	}

	b.Position = in.Next
	builds.Put(tx.Tx, b)
}

// addLinks adds the targets of an item to the row of its object.
func addLinks(tx *op.Tx, h *objects.Header, d *contract.Declared, item BuildItem) {
	r := currentRow(tx, h)
	targets := r.remaining(d, item)
	if len(targets) == 0 {
		return
	}

	for _, id := range targets {
		state.Charge(tx, state.RecordWork)
		if d.OnDelete == contract.Cascade && state.OrZero(objects.Find(tx, id)).Lifecycle != objects.Active {
			r.LinkedLate = tx.Revision()
		}
	}

	targets = slices.Concat(r.targetsOf(d), targets)
	slices.Sort(targets)
	added := linkOf(d, slices.Compact(targets))
	added.keepPaths(r, d)

	// The link of the previous declaration stays for a rollback of the contract. Older ones would fill the row.
	isOfPath := func(l link) bool { return l.ContractID == d.ContractID && l.Path == added.Path }
	var previous uint64
	for _, l := range r.Links {
		if isOfPath(l) && l.Since != d.Since {
			previous = max(previous, l.Since)
		}
	}

	r.Links = slices.DeleteFunc(r.Links, func(l link) bool { return isOfPath(l) && l.Since != previous })
	r.Links = append(r.Links, added)
	r.charge(tx)
	r.store(tx, h)
}
