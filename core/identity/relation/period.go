package relation

import (
	"math"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Period is a time during which a principal belonged to a group or an organization.
type Period struct {
	From state.Moment `cbor:"1,keyasint"`
	// Until is Ongoing if the period has not ended.
	Until state.Moment `cbor:"2,keyasint"`
}

// Ongoing is the end of a period that has not ended.
var Ongoing = state.EndOf(math.MaxInt64)

const (
	// MaxPeriods is the number of periods that a relationship stores.
	MaxPeriods = 16
	// MaxGroupDepth is the length of the longest chain of relationships to a group.
	MaxGroupDepth = maxGroupDepth
)

// Periods returns when a relationship member_of was active, oldest first. Periods that ended before feature level 11 are
// missing. The result must not be changed.
func (r *Relationship) Periods() []Period {
	if len(r.Past) > 0 || r.Lifecycle != identity.Active {
		return r.Past
	}
	return []Period{{state.MomentOf(r.activeSince(), r.ID), Ongoing}}
}

// trackPeriods updates the periods of a relationship that is about to be written.
func (r *Relationship) trackPeriods(tx *op.Tx) {
	was, ok := relationships.Get(tx, at(r.ParentID, r.Label, r.ChildID))
	if !ok || was.Lifecycle == r.Lifecycle || r.Label != MemberOf || !feature.MembershipPeriods.Enabled(tx) {
		return
	}
	all := slices.Clone(was.Periods())
	if r.Lifecycle == identity.Active {
		all = append(all, Period{tx.NewMoment(), Ongoing})
	} else if was.Lifecycle == identity.Active {
		all[len(all)-1].Until = tx.NewMoment()
	}
	r.Past = all[max(len(all)-MaxPeriods, 0):]
}
