package stored

import (
	"iter"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The index of objects begins with the owner. A list of the owners in each organization finds its objects without another key for
// each of them.

// owner records that a principal has or had an object in an organization, outside of environments. The row is never removed, so it also
// serves past states.
type owner struct {
	OrgID   urn.ID `cbor:"1,keyasint"`
	OwnerID urn.ID `cbor:"2,keyasint"`
}

var (
	ownerSpace = key.Declare(key.Space{ID: 0xE304, Layer: "billing", Name: "stored_owner", Volatile: true, Hot: true})
	owners     = state.NewTable(state.Spec[owner]{Space: ownerSpace, Key: (*owner).key})
)

func (o *owner) key() key.Key { return state.Key(ownerSpace, o.OrgID, string(o.OwnerID)) }

func (o owner) add(tx *op.Tx) {
	if !owners.Has(tx, o.key()) {
		owners.Insert(tx.Tx, &owner{o.OrgID, o.OwnerID})
	}
}

// ownerOf returns the row that an object needs; the zero value for nil, and for an object that needs none.
func ownerOf(h *objects.Header) owner {
	if h == nil || h.OrgID == "" || h.HomeID != "" {
		return owner{}
	}
	return owner{h.OrgID, h.OwnerID}
}

// addOwners adds the rows for the objects that a command has created or moved.
func addOwners(tx *op.Tx, updates []state.Update) {
	var last owner
	for _, u := range updates {
		after, ok := u.After.(*objects.Header)
		if !ok {
			continue
		}
		if o := ownerOf(after); o.OrgID != "" && o != last && o != ownerOf(u.Before.(*objects.Header)) {
			o.add(tx)
			last = o
		}
	}
}

// ownerSearch is the position of the search for the owners from before feature.Oversight.
type ownerSearch struct {
	Complete bool `cbor:"1,keyasint,omitempty"`
	// OwnerID and OrgID are the last pair that it has found.
	OwnerID urn.ID `cbor:"2,keyasint,omitempty"`
	OrgID   urn.ID `cbor:"3,keyasint,omitempty"`
	// Since is the revision at which it was complete. Earlier states can have other owners.
	Since uint64 `cbor:"4,keyasint,omitempty"`
}

var ownerSearches = state.SingleRow[ownerSearch](key.Declare(key.Space{ID: 0xE305, Layer: "billing", Name: "stored_owner_search", Volatile: true}))

// searchDeadline is the kind and the ID of the deadline that continues the search, and searchStep the number of pairs in one step.
const (
	searchDeadline = "stored_owners"
	searchStep     = 500
)

var _ = op.NewDeadline(tenancy.Ops, op.Deadline{Kind: searchDeadline, Handle: func(tx *op.Tx, _ string) error {
	searchOwners(tx)
	return nil
}})

// StartOwnerSearch runs after the commands that found a cluster and raise its feature level.
func StartOwnerSearch[In any](tx *op.Tx, _ In) error {
	if _, started := ownerSearches.Find(tx); !started && feature.Oversight.Enabled(tx) {
		searchOwners(tx)
	}
	return nil
}

// searchOwners adds the rows for the next pairs of an owner and an organization, and sets a deadline for the rest.
func searchOwners(tx *op.Tx) {
	s := *state.OrZero(ownerSearches.Find(tx))
	for range searchStep {
		state.Charge(tx, 2*state.RecordWork)
		next, org, ok := objects.NextHolding(tx, s.OwnerID, s.OrgID)
		if !ok {
			ownerSearches.Put(tx.Tx, &ownerSearch{Complete: true, Since: tx.Revision()})
			return
		}
		s.OwnerID, s.OrgID = next, org
		if org != objects.OfferedOrg {
			owner{org, next}.add(tx)
		}
	}
	ownerSearches.Put(tx.Tx, &s)
	deadline.Set(tx, searchDeadline, searchDeadline, tx.Time())
}

// OwnersAfter returns principals after an ID, which may be empty, among which are all that own objects of an organization outside of its
// environments. For a state from before the search was complete, these are the owners in all organizations.
func OwnersAfter(v state.View, org, after urn.ID) iter.Seq[urn.ID] {
	newest, _ := state.Newest(v)
	s := state.OrZero(ownerSearches.Find(newest))
	return func(yield func(urn.ID) bool) {
		if s.Complete && v.Revision() >= s.Since {
			r := state.Range{Prefix: owners.Key(org), After: owners.Key(org, string(after))}
			owners.Open(newest, r).Each(func(o *owner) bool { return yield(o.OwnerID) })
			return
		}
		id, _, ok := objects.NextHolding(v, after, "")
		for ok && yield(id) {
			id, _, ok = objects.NextHolding(v, id, "")
		}
	}
}

// HasOwner reports whether OwnersAfter finds the owner of an object, or need not.
func HasOwner(v state.View, h *objects.Header) bool {
	newest, _ := state.Newest(v)
	s, o := state.OrZero(ownerSearches.Find(newest)), ownerOf(h)
	return o.OrgID == "" || !s.Complete || v.Revision() < s.Since || owners.Has(newest, o.key())
}
