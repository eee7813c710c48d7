package server

import (
	"context"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// checkRaiseLevel rejects a feature level that a member does not support. It runs before
// system.RaiseLevel is proposed.
func (b *backend) checkRaiseLevel(ctx context.Context, in any) (changed bool, err error) {
	wanted := in.(system.RaiseLevelInput).Level
	common, err := b.cluster.CommonLevel(ctx)
	if err != nil {
		return false, err
	}
	if wanted > common {
		return false, fault.New(fault.FeatureLevel, "not all nodes support the feature level; the highest common one is %d, so upgrade the other nodes first", common).
			With("known", int64(common)).With("needed", int64(wanted))
	}
	return false, b.checkReservedTypes(wanted)
}

// checkReservedTypes rejects the feature level that reserves object types while objects of
// these types exist.
func (b *backend) checkReservedTypes(wanted uint64) error {
	if wanted != feature.ReservedNames.Level() {
		return nil
	}
	return b.gateway.Look(func(v state.View) error {
		if h, found := objects.FindReserved(v); found {
			return fault.New(fault.PreconditionFailed, "object %s has the type %s, which feature level %d reserves; delete the objects of this type first",
				h.ID, h.Type, feature.ReservedNames.Level())
		}
		return nil
	})
}
