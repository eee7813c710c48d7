package billing

import (
	"encoding/hex"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// retention is the time after its recording for which an event is kept.
const retention = 90 * state.Day

// call lists the events that one call has recorded. All calls of an hour share a deadline, so an event writes no key for its expiry.
type call struct {
	// Hour is the end of that hour.
	Hour    state.Time `cbor:"1,keyasint"`
	OrgID   urn.ID     `cbor:"2,keyasint"`
	Digests []byte     `cbor:"3,keyasint"`
}

func (c *call) parts() []any { return []any{c.Hour, c.OrgID, string(c.Digests[:digestSize])} }

var calls = state.TableOn(key.Declare(key.Space{ID: 0xE314, Layer: "billing", Name: "usage_call", Volatile: true}), (*call).parts)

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

// The ID of a deadline is its hour. A continuation adds the last deleted key, so that it need not pass the deleted ones.
var _ = op.NewDeadline(Usage, op.Deadline{Kind: EntityUsage, Handle: func(tx *op.Tx, id string) error {
	name, position, _ := strings.Cut(id, "/")
	end, f := state.ParseTime(name)
	if f != nil {
		return f
	}
	r := state.Range{Prefix: calls.Key(end)}
	r.After, _ = hex.AppendDecode(nil, []byte(position)) // nil in the first step
	written := tx.KeysWritten()
	for c := range calls.Scan(tx, r) {
		if written >= expiryKeys {
			deadline.Set(tx, EntityUsage, name+"/"+hex.EncodeToString(r.After), tx.Time())
			break
		}
		for digest := range slices.Chunk(c.Digests, digestSize) {
			if e, ok := eventsByKey.Find(tx, c.OrgID, string(digest)); ok { // unless it was erased
				events.Delete(tx.Tx, events.Key(e.OrgID, e.Metric, e.At, e.Number))
			}
		}
		r.After = calls.Key(c.parts()...)
		calls.Delete(tx.Tx, r.After)
		written += 1 + 2*len(c.Digests)/digestSize
	}
	return nil
}})
