package references

import (
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/urn"
)

// noteArrival sets Arrived in a row that is about to be stored. With it, one revision distinguishes the referrers that
// a review has shown from later ones, however many they are.
func (r *referrer) noteArrival(tx *op.Tx) {
	cascades := func(l link) bool { return l.OnDelete == contract.Cascade }
	if !slices.ContainsFunc(r.Links, cascades) || !feature.ReviewedMerges.Enabled(tx) {
		return
	}

	r.Arrived = tx.Revision()
	stored, ok := referrers.Find(tx, r.ID) // the writer has paid for reading it
	if !ok || (stored.Deleted && !r.Deleted) || (stored.Offered && !r.Offered) {
		return
	}

	earlier := stored.cascadingTargets()
	isNew := func(id urn.ID) bool { return !earlier[id] }
	if slices.ContainsFunc(r.Links, func(l link) bool { return cascades(l) && slices.ContainsFunc(l.Targets, isNew) }) {
		return
	}

	r.Arrived = stored.Arrived
}

func (r *referrer) cascadingTargets() map[urn.ID]bool {
	targets := map[urn.ID]bool{}
	for _, l := range r.Links {
		if l.OnDelete != contract.Cascade {
			continue
		}

		for _, id := range l.Targets {
			targets[id] = true
		}
	}

	return targets
}
