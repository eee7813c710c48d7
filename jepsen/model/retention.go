package model

import (
	"fmt"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/urn"
)

// FirstContent is the content of the first version of an AgedObject.
const FirstContent = `{"first":true}`

// AgedObject is an object with two versions that are older than the retention rules allow, after these rules have run.
type AgedObject struct {
	ID urn.ID
	// Deleted reports that the object was deleted before the rules ran, and Updated that a further update was acknowledged.
	Deleted, Updated bool
	// FirstData and FirstTier describe its first version, unless reading that has failed with FirstError.
	FirstData, FirstTier string
	FirstError           error
	// Lifecycle and Version are its current state.
	Lifecycle string
	Version   uint64
}

// Retained checks that an object is purged exactly if it was deleted before the rules ran. Any other object has its first version in
// the cold tier. It is active if it was updated, and deleted if it has no new version.
func Retained(o AgedObject) []string {
	switch {
	case o.Deleted != fault.Is(o.FirstError, fault.Erased):
		return []string{fmt.Sprintf("%s was deleted three days ago: %t, and its first version answers %v", o.ID, o.Deleted, o.FirstError)}
	case o.Deleted:
	case o.FirstData != FirstContent || o.FirstTier != objects.TierCold:
		return []string{fmt.Sprintf("the first version of %s is %s in the tier %q: %v", o.ID, o.FirstData, o.FirstTier, o.FirstError)}
	case o.Updated && o.Lifecycle != objects.Active, o.Lifecycle == objects.Active && o.Version == 2:
		return []string{fmt.Sprintf("%s was updated: %t, and is %q with version %d", o.ID, o.Updated, o.Lifecycle, o.Version)}
	}
	return nil
}
