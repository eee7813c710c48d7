package exchange

import (
	"slices"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// reshare is an object or a file that was shared again, or restored, before its withdrawal had a receipt. A batch has
// only the newest state, so the partner would keep the earlier versions. The object therefore counts as withdrawn until
// that receipt, and the row ends with the next batch that considers the object.
type reshare struct {
	ConnectorID urn.ID `cbor:"1,keyasint"`
	ObjectID    urn.ID `cbor:"2,keyasint"`
	// Confirmed reports that the withdrawal has its receipt.
	Confirmed bool `cbor:"3,keyasint,omitempty"`
}

var reshares = state.TableOn(
	key.Declare(key.Space{ID: 0xE3F8, Layer: "connectors", Name: "connector_reshare", Volatile: true}),
	func(r *reshare) []any { return []any{r.ConnectorID, r.ObjectID} })

// NoteReshare is tenancy.Wiring.Reshared.
func NoteReshare(tx *op.Tx, outgoing, object urn.ID) {
	id := connector.OfOutgoing(outgoing)
	if feature.PartnerRecords.Enabled(tx) && connector.FlowOf(tx, id).Out.Withdrawal != nil {
		reshares.Put(tx.Tx, &reshare{ConnectorID: id, ObjectID: object})
	}
}

// NoteRestore is objects.Wiring.Restored.
func NoteRestore(tx *op.Tx, h *objects.Header) {
	if !feature.PartnerRecords.Enabled(tx) {
		return
	}

	for _, scope := range tenancy.OutgoingScopes(tx, h.Granting(tx).ID) {
		if !h.IsFile() || connector.SendsFiles(tx, connector.OfOutgoing(scope)) {
			NoteReshare(tx, scope, h.ID)
		}
	}
}

// awaitsWithdrawal reports whether an object must be withdrawn before it can be sent again.
func (s *Selection) awaitsWithdrawal(object urn.ID) bool {
	r, ok := reshares.Find(s.view, s.connector.ID, object)

	return ok && !r.Confirmed
}

// Reshared returns up to a batch of objects that were shared again: those to withdraw first, and those to send now.
func (s *Selection) Reshared() (withdraw, send []urn.ID) {
	for r := range reshares.Under(s.view, s.connector.ID) {
		if !r.Confirmed {
			withdraw = append(withdraw, r.ObjectID)
		} else if _, isHeld := s.Leaks(r.ObjectID); !isHeld {
			send = append(send, r.ObjectID)
		}

		if len(withdraw)+len(send) == wire.MaxItems {
			break
		}
	}

	return withdraw, send
}

// endReshare follows a batch that has considered an object. The row stays if it waits for the receipt of that batch.
func endReshare(tx *op.Tx, id, object urn.ID, items []wire.Item) {
	r, ok := reshares.Find(tx, id, object)
	isAbout := func(i wire.Item) bool { return i.ObjectID == string(object) }

	if ok && (r.Confirmed || !slices.ContainsFunc(items, isAbout)) {
		reshares.Delete(tx.Tx, reshares.Key(id, object))
	}
}

// confirmReshare follows the receipt for the withdrawal of an object.
func confirmReshare(tx *op.Tx, id, object urn.ID) {
	if r, ok := reshares.Find(tx, id, object); ok {
		r.Confirmed = true
		reshares.Put(tx.Tx, r)
	}
}
