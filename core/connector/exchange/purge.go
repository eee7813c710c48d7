package exchange

import (
	"slices"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The states of a purge.
const (
	// PurgeDue is a purge that is not in a batch yet.
	PurgeDue = "due"
	// PurgeSent is a purge whose item has had no receipt that confirms it.
	PurgeSent      = "sent"
	purgeConfirmed = "confirmed"
)

// purge is a purged object or file of which a partner may have a copy. The row stays, since a partner that is restored
// from a backup can have the copy again.
type purge struct {
	ConnectorID urn.ID `cbor:"1,keyasint"`
	ObjectID    urn.ID `cbor:"2,keyasint"`
	State       string `cbor:"3,keyasint"`
	// Erasures are the erasures that cover the object.
	Erasures []urn.ID `cbor:"4,keyasint,omitempty"`
}

func purgeSpace(id uint16, name string) key.Space {
	return key.Declare(key.Space{ID: id, Layer: "connectors", Name: name, Volatile: true})
}

var (
	purgesByState = state.IndexOn(purgeSpace(0xE3F5, "connector_purge_state"), func(p *purge) []any {
		return state.If(p.State != purgeConfirmed, p.ConnectorID, p.State, p.ObjectID)
	})

	erasureSpace    = purgeSpace(0xE3F6, "connector_purge_erasure")
	purgesByErasure = &state.Index[purge]{Space: erasureSpace, Keys: func(p *purge, add func(key.Key)) {
		for _, erasure := range p.Erasures {
			if p.State != purgeConfirmed {
				add(state.Key(erasureSpace, erasure, p.ConnectorID, p.ObjectID))
			}
		}
	}}

	purges = state.TableOn(purgeSpace(0xE3F4, "connector_purge"),
		func(p *purge) []any { return []any{p.ConnectorID, p.ObjectID} }, purgesByState, purgesByErasure)
)

// recipientsOf returns the connectors whose partner may have a copy of an object or a file. The sender stores nothing
// for an object, so these are all that it was ever shared with, if an agreement has allowed its type.
func recipientsOf(v state.View, h *objects.Header) (found []*connector.Row) {
	if connector.OwnIdentity(v).Sequence == 0 { // the cluster has never had a partner
		return nil
	}

	for share := range state.ChargeLeftovers(v, tenancy.Shares(v, h.Granting(v).ID).Each) {
		if !share.Outgoing {
			continue
		}

		c, ok := connector.Find(v, connector.OfOutgoing(share.ScopeID))
		if ok && !c.End.Purged.Remote && c.EverSent(v, share.ObjectType, h.IsFile()) {
			found = append(found, c)
		}
	}

	return found
}

// NotePurge is objects.Wiring.Purged. It has an import refused from now on, and any other object purged by partners.
func NotePurge(tx *op.Tx, h *objects.Header) {
	if !h.IsImport() {
		PurgeAtPartners(tx, h, "")
		return
	}

	if row, ok := importOf(tx, h); ok {
		row.Withdrawn = true
		row.Purged = true
		imports.Insert(tx.Tx, row)
	}
}

// PurgeAtPartners has the partners that may have a purged object purge it too, if that was not asked for yet. Unless
// erasure is empty, HasUnconfirmedPurges then covers the object.
func PurgeAtPartners(tx *op.Tx, h *objects.Header, erasure urn.ID) {
	for _, c := range recipientsOf(tx, h) {
		p, known := purges.Find(tx, c.ID, h.ID)
		if !known {
			p = &purge{ConnectorID: c.ID, ObjectID: h.ID, State: PurgeDue}
			f := connector.FlowOf(tx, c.ID)
			f.Out.Purges++
			f.Save(tx)
		}

		if erasure != "" && !slices.Contains(p.Erasures, erasure) {
			p.Erasures = append(slices.Clip(p.Erasures), erasure)
		}

		purges.Put(tx.Tx, p)
	}
}

// MayBeAtPartner reports whether a partner may have a copy of an object. Unless erasure is empty, it ignores the copies
// that PurgeAtPartners has noted for it.
func MayBeAtPartner(v state.View, h *objects.Header, erasure urn.ID) bool {
	return slices.ContainsFunc(recipientsOf(v, h), func(c *connector.Row) bool {
		p, known := purges.Find(v, c.ID, h.ID)

		return !known || (p.State != purgeConfirmed && !slices.Contains(p.Erasures, erasure))
	})
}

// HasUnconfirmedPurges reports whether a purge of an erasure lacks the receipt of a partner. The purge of a whole
// connector counts as a receipt.
func HasUnconfirmedPurges(v state.View, erasure urn.ID) bool {
	r := state.Range{Prefix: state.Key(erasureSpace, erasure)}

	for {
		state.Charge(v, state.RecordWork)
		p, ok := state.First(purgesByErasure.Scan(v, r))
		if !ok {
			return false
		}

		if c, _ := connector.Find(v, p.ConnectorID); !c.End.Purged.Remote {
			return true
		}

		_, r.After = key.Prefix(state.Key(erasureSpace, erasure, p.ConnectorID))
	}
}

// Purges returns up to a batch of objects whose purge is due or sent, after one of them, which may be empty.
func Purges(v state.View, id urn.ID, purgeState string, after urn.ID) []urn.ID {
	next := state.Take(purgesByState.After(v, after, id, purgeState), wire.MaxItems)

	return slicesx.Map(next, func(p *purge) urn.ID { return p.ObjectID })
}

// advancePurge moves the purge of an object to a later state.
func advancePurge(tx *op.Tx, f *connector.Flow, object urn.ID, next string) {
	p, ok := purges.Find(tx, f.ID, object)
	if !ok || p.State == purgeConfirmed || p.State == next {
		return
	}

	if next == purgeConfirmed {
		f.Out.Purges--
	}

	p.State = next
	purges.Put(tx.Tx, p)
}
