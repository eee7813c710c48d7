package fsm

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage"
)

// Limits for the writes of one command and of one log entry, in keys and in bytes of keys and
// values. The limits of an entry are lower than the limits of the engine, because rejected commands
// add an audit entry of a few kilobytes each, and expired results are removed.
const (
	maxKeys       = 5000
	maxBytes      = 4 << 20
	maxEntryKeys  = 30_000
	maxEntryBytes = 7 << 20
)

// maxKeysOfItems replaces maxKeys where each of 500 objects may also write a share and the rows of unique fields.
const maxKeysOfItems = 15_000

// keyLimit returns the number of keys that a command may write.
func (m *Machine) keyLimit(c *entry.Command) int {
	if o, ok := m.catalog.Lookup(c.Operation()); len(c.Basis) > 0 || ok && o.SeparateItems {
		return maxKeysOfItems
	}
	return maxKeys
}

// checkSize ensures that the engine can write a log entry as one commit. Whether a command is
// allowed does not depend on others in its entry: if the entry has no room left, the command
// can be retried.
func checkSize(b *state.Batch, tx *state.Tx, limit int) *fault.Fault {
	k, n := tx.Writes()
	if k > limit || n > maxBytes {
		return fault.New(fault.LimitExceeded, "the call changes too much data; split it").
			With("max_keys", int64(limit)).With("max_bytes", int64(maxBytes))
	}
	if key, value := tx.Largest(); key > storage.MaxKey || value > storage.MaxValue {
		return fault.New(fault.LimitExceeded, "a string or list in this call is too large; shorten it").
			With("max_bytes", int64(storage.MaxValue))
	}
	keys, bytes := b.Size()
	if keys+k > maxEntryKeys || bytes+n > maxEntryBytes {
		return fault.New(fault.HandlerTimeout, "too many concurrent changes; the call was not applied")
	}
	return nil
}
