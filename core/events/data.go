package events

import (
	"slices"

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

// retention is how long the data of an event is stored.
const retention = 90 * state.Day

// dataRow is the data of a custom or inbound event. It is not in the audit entry, where it could not be deleted.
type dataRow struct {
	ID   urn.ID  `cbor:"1,keyasint"`
	Data op.JSON `cbor:"2,keyasint"`
	// Parts is the number of partRows in which Data continues.
	Parts uint64 `cbor:"3,keyasint,omitempty"`
}

// partSize is the most data in one row, whose size the engine limits. Only inbound events of feature level 11 have more.
const partSize = 256 << 10

type partRow struct {
	ID     urn.ID `cbor:"1,keyasint"`
	Number uint64 `cbor:"2,keyasint"`
	Data   []byte `cbor:"3,keyasint"`
}

var parts = state.TableOn(key.EventDataPart, func(r *partRow) []any { return []any{r.ID, r.Number} })

// whole returns the data with all its parts.
func (r *dataRow) whole(v state.View) *op.JSON {
	data := slices.Clip(r.Data)
	for n := range r.Parts {
		if part, ok := parts.Find(v, r.ID, n+1); ok {
			data = append(data, part.Data...)
		}
	}
	return &data
}

var stored = state.TableOn(key.EventData, func(r *dataRow) []any { return []any{r.ID} })

var dataExpiry = op.NewDeadline(Ops, op.Deadline{Kind: "event_data", Handle: func(tx *op.Tx, id string) error {
	if row, ok := stored.Find(tx, urn.ID(id)); ok {
		for n := range row.Parts {
			parts.Delete(tx.Tx, parts.Key(row.ID, n+1))
		}
	}
	stored.Delete(tx.Tx, stored.Key(urn.ID(id)))
	return nil
}})

// Add records an event with data of its own and returns its ID. r has the action, the scope and the target; name is the
// second part of the type.
func Add(tx *op.Tx, r op.Record, name string, data op.JSON) urn.ID {
	r.Entity, r.Metadata = Entity, append(r.Metadata, fault.Member{Name: factName, Value: name})
	id := IDOf(tx.RecordWithID(r))
	row := &dataRow{ID: id, Data: data[:min(len(data), partSize)]}
	for part := range slices.Chunk(data[len(row.Data):], partSize) {
		row.Parts++
		parts.Insert(tx.Tx, &partRow{ID: id, Number: row.Parts, Data: part})
	}
	stored.Insert(tx.Tx, row)
	deadline.Set(tx, dataExpiry.Kind, string(id), tx.Time()+retention)
	return id
}
