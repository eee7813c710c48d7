package relation

import (
	"bytes"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// content is the part of a relationship that a rollback restores.
type content struct {
	Lifecycle string  `json:"lifecycle"`
	Metadata  op.JSON `json:"metadata,omitempty"`
	Stay      urn.ID  `json:"stay,omitempty"`
}

// The history of relationships. Principals that can see both ends can read it;
// principals that can manage the relationships below the parent can roll back changes.
var _ = op.NewRowEntity(Ops, op.RowEntity[Relationship]{
	Name: EntityRelationship, Prefixes: []string{urn.PrefixRelation}, Find: Find,
	State: func(_ state.View, r *Relationship) op.EntityState {
		return op.EntityState{
			ScopeID: r.OrgID, Version: r.Version, Ended: r.Lifecycle == identity.Archived,
			State: r, Content: content{r.Lifecycle, r.Metadata, r.Stay},
		}
	},
	Rights: func(_ state.View, id urn.ID) (see, revert []op.Right) {
		administer := op.Right{Permission: op.Administer}
		return []op.Right{{Target: Target(id), Level: op.Read}, administer}, []op.Right{{Target: Target(id), Level: op.Admin}, administer}
	},
	Revert: revert,
})

// revert restores the earlier state of a relationship, or removes it if it did not exist.
func revert(tx *op.Tx, now, was *Relationship) error {
	next := *now
	if was != nil && was.Stay == now.Stay { // a relationship of an earlier stay has ended with it
		next.Lifecycle, next.Metadata = was.Lifecycle, was.Metadata
	} else {
		next.Lifecycle = identity.Archived
	}

	if next.Lifecycle == now.Lifecycle && bytes.Equal(next.Metadata, now.Metadata) {
		return op.NothingToRevert("the relationship is already as it was")
	}

	if next.Lifecycle == identity.Active {
		if f := checkEnds(tx, next.ParentID, next.ChildID); f != nil {
			return f
		}

		if now.Lifecycle != identity.Active {
			if err := tx.View().CheckEffect("create", op.None, op.Principal(next.ParentID)); err != nil {
				return err
			}
			var offeredBy urn.ID
			if now.Left || now.OfferedBy != "" {
				offeredBy = consent.Reoffered(tx, now.ChildID, now.OrgID)
			}
			if f := next.activate(tx, offeredBy); f != nil {
				return f
			}
		}
	}

	if next.Lifecycle != now.Lifecycle && next.Lifecycle == identity.Archived {
		next.Left = now.ChildID == tx.Caller.ID && feature.Offers.Enabled(tx)
	}

	next.write(tx)
	return nil
}

var _ = op.Declare(Ops, op.Freezing{Entity: EntityRelationship, Allows: op.IfEnded})
