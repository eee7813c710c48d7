package references

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// A write can remove a value between the plan of a step and its command, which cannot read content. To plan the step
// again would let a writer stall the build. So the write records the values that remain, and the step links only these.

// remainder has the values that a reference kept in the last version that removed one during its build.
type remainder struct {
	ContractID urn.ID   `cbor:"1,keyasint"`
	Path       string   `cbor:"2,keyasint"`
	Version    uint64   `cbor:"3,keyasint"`
	Values     []urn.ID `cbor:"4,keyasint,omitempty"`
}

func (r *referrer) remainderOf(d *contract.Declared) (remainder, bool) {
	return slicesx.Find(r.Remainders, func(x remainder) bool {
		return x.ContractID == d.ContractID && x.Path == d.Path
	})
}

// nextRemainder returns the remainder of a reference after a change, if it has one. was is the row before the change.
func (x *comparison) nextRemainder(
	tx *op.Tx, was *referrer, d *contract.Declared, diff *difference,
) ([]remainder, error) {
	if x.change.Before == nil || !d.CoversExisting() {
		return nil, nil
	}

	if b, ok := findBuild(tx, d.ContractID, d.Path); !ok || b.Status != contract.BuildRunning {
		return nil, nil
	}

	if x.before != nil && len(diff.Removed) == 0 {
		if kept, ok := was.remainderOf(d); ok {
			return []remainder{kept}, nil
		}

		return nil, nil
	}

	values, err := x.askPresent(tx, d)

	return []remainder{{ContractID: d.ContractID, Path: d.Path, Version: x.change.After.Version, Values: values}}, err
}

// remaining returns the targets of an item that no write has removed since its plan.
func (r *referrer) remaining(d *contract.Declared, item BuildItem) []urn.ID {
	left, ok := r.remainderOf(d)
	if !ok || left.Version <= item.Version {
		return item.Targets
	}

	return among(item.Targets, left.Values)
}

// among returns the IDs that some others include.
func among(ids, others []urn.ID) []urn.ID {
	return slices.DeleteFunc(slices.Clone(ids), func(id urn.ID) bool { return !slices.Contains(others, id) })
}
