package events

import (
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Entity is the entity in the audit entries of custom and inbound events.
const Entity = "event"

const (
	actionEmit = "emit"
	// ActionReceive is the action in the audit entries of inbound events.
	ActionReceive = "receive"
)

// retention is how long the data of an event is stored: 90 days.
const retention state.Time = 90 * 24 * 3600 * 1_000_000

// dataRow is the data of a custom or inbound event. It is not in the audit entry, where it could not be deleted.
type dataRow struct {
	ID   urn.ID  `cbor:"1,keyasint"`
	Data op.JSON `cbor:"2,keyasint"`
}

var stored = state.TableOn(key.EventData, func(r *dataRow) []any { return []any{r.ID} })

var dataExpiry = op.NewDeadline(Ops, op.Deadline{Kind: "event_data", Handle: func(tx *op.Tx, id string) error {
	stored.Delete(tx.Tx, stored.Key(urn.ID(id)))
	return nil
}})

// Add records an event with data of its own and returns its ID. r has the action, the scope and the target; name is the
// second part of the type.
func Add(tx *op.Tx, r op.Record, name string, data op.JSON) urn.ID {
	r.Entity, r.Metadata = Entity, append(r.Metadata, fault.Member{Name: factName, Value: name})
	id := IDOf(tx.RecordWithID(r))
	stored.Insert(tx.Tx, &dataRow{ID: id, Data: data})
	deadline.Set(tx, dataExpiry.Kind, string(id), tx.Time()+retention)
	return id
}
