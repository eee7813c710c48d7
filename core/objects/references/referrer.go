// Package references enforces the references that contracts declare: it checks their targets, restricts deletions, and cascades them.
package references

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// Holds returns a function that reports whether a legal hold protects an object.
	Holds func(v state.View) func(h *objects.Header) bool
}

// referrer has the references of one object that restrict or cascade, and the parts of its header that byTarget needs.
type referrer struct {
	ID urn.ID `cbor:"1,keyasint"`
	// Version is the version whose data have the links. If the object has another one, it was changed while no reference was
	// declared, and the row no longer counts.
	Version uint64 `cbor:"2,keyasint"`
	Links   []link `cbor:"3,keyasint"`
	OwnerID urn.ID `cbor:"4,keyasint"`
	Offered bool   `cbor:"5,keyasint,omitempty"`
	Deleted bool   `cbor:"6,keyasint,omitempty"`
	// LinkedLate is the last revision at which a build linked a deleted target. A cascade from before skips the object,
	// since a build deletes nothing.
	LinkedLate uint64 `cbor:"7,keyasint,omitempty"`
	// Remainders are for the builds that were running at the last write.
	Remainders []remainder `cbor:"8,keyasint,omitempty"`
	// Arrived is the last revision at which the object joined the cascade of a target, from feature.ReviewedMerges.
	Arrived uint64 `cbor:"9,keyasint,omitempty"`
}

// link has the values of one reference that were set after its declaration, or that its build has added.
type link struct {
	ContractID urn.ID   `cbor:"1,keyasint"`
	Since      uint64   `cbor:"2,keyasint"`
	Path       string   `cbor:"3,keyasint"`
	OnDelete   string   `cbor:"4,keyasint"`
	Targets    []urn.ID `cbor:"5,keyasint"`
	// Paths are the paths at which the targets were read, unless that is Path alone.
	Paths []string `cbor:"12,keyasint,omitempty"`
}

// linkOf returns the link with the current values of a reference.
func linkOf(d *contract.Declared, targets []urn.ID) link {
	l := link{ContractID: d.ContractID, Since: d.Since, Path: d.DeclaredPath(), OnDelete: d.OnDelete, Targets: targets}
	if d.Aliases != nil || d.FirstPath != "" {
		l.Paths = d.Paths()
	}

	return l
}

func space(id uint16, name string) key.Space {
	return key.Declare(key.Space{ID: id, Layer: "contracts", Name: name, Volatile: true})
}

var targetSpace = space(0xE3C1, "reference_target")

// byTarget lists the active referrers of an object. Those that restrict are ordered by owner, so that a deletion need not read the
// objects of strangers.
var byTarget = &state.Index[referrer]{
	Space: targetSpace,
	Keys: func(r *referrer, add func(key.Key)) {
		if r.Deleted {
			return
		}
		for _, l := range r.Links {
			for _, target := range l.Targets {
				if l.OnDelete == contract.Cascade {
					add(state.Key(targetSpace, target, contract.Cascade, r.ID))
				} else {
					add(state.Key(targetSpace, target, contract.Restrict, string(r.OwnerID), ownership(r.Offered), r.ID))
				}
			}
		}
	},
}

// ownership returns the part of a key that puts the offers to an owner after its other objects.
func ownership(offered bool) uint64 {
	if offered {
		return 1
	}
	return 0
}

var referrers = state.TableOn(space(0xE3C0, "reference"), func(r *referrer) []any { return []any{r.ID} }, byTarget)

// usage is stored with the first referrer. Until then, a deletion reads only this cached row.
type usage struct{}

var usages = state.SingleRow[usage](key.Declare(key.Space{ID: 0xE3C2, Layer: "contracts", Name: "reference_usage", Volatile: true, Hot: true}))

func inUse(v state.View) bool { return usages.Has(v, usages.Key()) }

// load returns the row of an object, and charges it.
func load(v state.View, id urn.ID) (*referrer, bool) {
	r, ok := referrers.Find(v, id)
	if ok {
		r.charge(v)
	}
	return r, ok
}

// currentRow returns the row of an object, or an empty one if it has none for the version in a header.
func currentRow(v state.View, h *objects.Header) *referrer {
	if r, ok := load(v, h.ID); ok && r.Version == h.Version {
		return r
	}

	return &referrer{ID: h.ID, Version: h.Version}
}

// targetWork is the price of decoding a target and building its key.
const targetWork = 8 * state.StepWork

func (r *referrer) charge(v state.View) { state.Charge(v, state.RecordWork+r.targets()*targetWork) }

func (r *referrer) targets() (n int) {
	for _, l := range r.Links {
		n += len(l.Targets)
	}

	for _, left := range r.Remainders {
		n += len(left.Values)
	}

	return n
}

// Keys returns the number of keys that deleting or restoring an object writes for its references.
func Keys(v state.View, id urn.ID) int {
	if !inUse(v) {
		return 0
	}
	if r, ok := load(v, id); ok {
		return 2 + r.targets()
	}
	return 0
}

// store writes the row with the owner and the lifecycle of a header.
func (r *referrer) store(tx *op.Tx, h *objects.Header) {
	tx.ManyKeys = true
	if len(r.Links) == 0 && len(r.Remainders) == 0 {
		referrers.Delete(tx.Tx, referrers.Key(r.ID))
		return
	}

	if !inUse(tx) {
		usages.Insert(tx.Tx, &usage{})
	}

	r.OwnerID = h.OwnerID
	r.Offered = h.OfferedBy != ""
	r.Deleted = h.Lifecycle != objects.Active
	r.noteArrival(tx)
	referrers.Put(tx.Tx, r)
}

// targetsOf returns the values of a declared reference.
func (r *referrer) targetsOf(d *contract.Declared) []urn.ID {
	l, _ := r.linkFor(d)
	return l.Targets
}

func (r *referrer) linkFor(d *contract.Declared) (link, bool) {
	return slicesx.Find(r.Links, func(l link) bool {
		return l.ContractID == d.ContractID && l.Since == d.Since && l.Path == d.DeclaredPath()
	})
}

// IsUncovered reports whether the data of an object have an ID at the path of a reference to which its on_delete does
// not apply, because it was set before the declaration. It returns false if the path is hidden from the caller,
// during a build, and for data that are not the current ones, since the rows have no past.
func IsUncovered(v *op.View, h *objects.Header, data canon.Value, d *contract.Declared) bool {
	if d.OnDelete == contract.Keep || !takesPart(h) || v.Mask(h.ID).Affects(d.Names) || isBuilding(v.Now, d) {
		return false
	}

	if now, ok := objects.Find(v.Now, h.ID); !ok || now.Version != h.Version || v.Branch() != "" {
		return false
	}

	covered := currentRow(v.Now, h).targetsOf(d)

	return slices.ContainsFunc(d.In(data), func(value contract.Occurrence) bool {
		return value.ID() != "" && !slices.Contains(covered, value.ID())
	})
}

// binding returns the header of the referrer, and its references to a target that are in effect with one value of on_delete.
func (r *referrer) binding(v state.View, target *objects.Header, onDelete string) (h *objects.Header, found []contract.Declared) {
	r.charge(v)
	h, ok := objects.Find(v, r.ID)
	if !ok || h.ID == target.ID || h.Version != r.Version || h.Lifecycle != objects.Active || !takesPart(h) || h.OrgID != target.OrgID {
		return nil, nil
	}
	for _, d := range contract.ReferencesOf(v, h.Type, h.OrgID) {
		if d.OnDelete == onDelete && d.Type == target.Type && slices.Contains(r.targetsOf(&d), target.ID) {
			found = append(found, d)
		}
	}
	return h, found
}

// takesPart reports whether on_delete concerns an object, as a referrer or as a target.
func takesPart(h *objects.Header) bool { return h.HomeID == "" && !h.IsImport() && !h.IsFile() }

// Release removes an object from the index, so that a rollback can delete objects which restrict each other. The
// command must then delete the object, or be undone.
func Release(tx *op.Tx, id urn.ID) {
	h, exists := objects.Find(tx, id)
	if !exists || !inUse(tx) {
		return
	}

	if r, ok := load(tx, id); ok {
		h.Lifecycle = objects.Tombstoned
		r.store(tx, h)
	}
}

// Follow is objects.Wiring.Changed. It updates the row of an object, and starts the cascade of its deletion.
func Follow(tx *op.Tx, c *objects.Mutation) {
	h := c.After
	if h.IsFile() || !inUse(tx) {
		return
	}
	if r, ok := load(tx, h.ID); ok {
		if h.ErasedAt != 0 || r.Version != c.Before.Version {
			r.Links = nil
			r.Remainders = nil
		}
		r.store(tx, h)
	}
	if c.Effect == change.Delete && c.Path != change.Cascade && takesPart(h) {
		startCascade(tx, h)
	}
}
