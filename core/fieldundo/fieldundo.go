// Package fieldundo undoes a change of some settings of a record, and keeps later changes of its other settings.
package fieldundo

import (
	"bytes"
	"maps"
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Entity describes an entity with independent settings. Its layer adds it with op.Declare.
type Entity struct {
	Name string
	// HasDefaults is set if the entity has settings before its first row, and never ends.
	HasDefaults bool
	// Revert is op.Entity.Revert for the settings that differ between two states. The entity exists in both.
	Revert func(tx *op.Tx, id urn.ID, before, after state.View) error
}

var changedSince = fault.Reason("rollback-setting-changed",
	"a setting of this change was changed again later; undo the later change first, or use the mode overwrite")

// Undo collects the conflicts of the settings of one record.
type Undo struct {
	conflicts bool
}

// Require adds a conflict unless a condition holds.
func (u *Undo) Require(holds bool) { u.conflicts = u.conflicts || !holds }

// Err returns a fault if there is a conflict.
func (u *Undo) Err() error {
	if !u.conflicts {
		return nil
	}

	return fault.New(fault.RollbackConflict, "%s", changedSince)
}

// Value gives a setting its value from before a change, if the change has set it. A third value is a conflict.
func Value[T any](u *Undo, now *T, before, after T) {
	if reflect.DeepEqual(before, after) {
		return
	}

	u.Require(reflect.DeepEqual(*now, after) || reflect.DeepEqual(*now, before))
	*now = before
}

// Set removes the elements that a change has added to a list, and appends those that it has removed.
func Set[T comparable](now, before, after []T) (result []T) {
	for _, x := range now {
		if slices.Contains(before, x) || !slices.Contains(after, x) {
			result = append(result, x)
		}
	}

	for _, x := range before {
		if !slices.Contains(after, x) && !slices.Contains(now, x) {
			result = append(result, x)
		}
	}

	return result
}

// Metadata is Value for each key of metadata.
func Metadata(u *Undo, now *op.JSON, before, after op.JSON) {
	if bytes.Equal(*now, after) {
		*now = before
		return
	}

	is := keysOf(*now)
	was := keysOf(before)
	set := keysOf(after)
	patch := map[string]op.JSON{}
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(was)), slices.Sorted(maps.Keys(set))) {
		value := is[name]
		Value(u, &value, was[name], set[name])
		if !bytes.Equal(value, is[name]) {
			patch[name] = value // nil is encoded as null, which removes the key
		}
	}

	encoded, err := op.MarshalCanonical(patch)
	merged, tooLarge := op.Merge(*now, encoded)
	u.Require(err == nil && tooLarge == nil)
	*now = merged
}

func keysOf(metadata op.JSON) (all map[string]op.JSON) {
	_ = op.Unmarshal(metadata, &all) // absent metadata have no keys

	return all
}
