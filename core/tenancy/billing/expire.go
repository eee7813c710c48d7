package billing

import (
	"slices"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// retention is the time after its recording for which an event is kept.
const retention = 90 * day

// call lists the events that one call has recorded. All calls of an hour share a deadline, so an event writes no key for its expiry.
type call struct {
	// Hour is the end of that hour.
	Hour    state.Time `cbor:"1,keyasint"`
	OrgID   urn.ID     `cbor:"2,keyasint"`
	Digests []byte     `cbor:"3,keyasint"`
}

func (c *call) parts() []any { return []any{c.Hour, c.OrgID, string(c.Digests[:digestSize])} }

var calls = state.TableOn(space(key.Space{ID: 0xE314, Name: "usage_call", Volatile: true}), (*call).parts)

func scheduleExpiry(tx *op.Tx, org urn.ID, digests []byte) {
	if len(digests) == 0 {
		return
	}
	_, end := bounds(Hour, tx.Time())
	calls.Insert(tx.Tx, &call{end, org, digests})
	if !deadline.IsSet(tx, EntityUsage, end.String()) {
		deadline.Set(tx, EntityUsage, end.String(), end+retention)
	}
}

// expiryKeys is the number of keys after which a command expires no further call. One call has up to 1,001.
const expiryKeys = 3500

var _ = op.NewDeadline(Usage, op.Deadline{Kind: EntityUsage, Handle: func(tx *op.Tx, id string) error {
	end, f := state.ParseTime(id)
	if f != nil {
		return f
	}
	written, _ := tx.Writes()
	for c := range calls.Under(tx, end) {
		if written >= expiryKeys {
			deadline.Set(tx, EntityUsage, id, tx.Time())
			break
		}
		for digest := range slices.Chunk(c.Digests, digestSize) {
			if e, ok := eventsByKey.Find(tx, c.OrgID, string(digest)); ok { // unless it was erased
				events.Delete(tx.Tx, events.Key(e.OrgID, e.Metric, e.At, e.Number))
			}
		}
		calls.Delete(tx.Tx, calls.Key(c.parts()...))
		written += 1 + 2*len(c.Digests)/digestSize
	}
	return nil
}})
