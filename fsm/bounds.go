package fsm

import (
	"github.com/weir-store/weir/core/auth"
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

// maxBytesOfRevocations replaces maxBytes for the commands that revoke all credentials of a user. An intruder can choose their number
// and size up to the limits, and the command cannot be split.
const maxBytesOfRevocations = 6 << 20

// byteLimit returns the number of bytes that a command may write.
func byteLimit(tx *state.Tx, c *entry.Command) int {
	if name := c.Operation(); tx.Head().Format >= state.SinceWork && (name == auth.Reset.Name || name == auth.RevokeAll.Name) {
		return maxBytesOfRevocations
	}
	return maxBytes
}

// checkSize returns a fault if a command writes more than any entry accepts.
func checkSize(tx *state.Tx, keys, bytes int) *fault.Fault {
	k, n := tx.Writes()
	if k > keys || n > bytes {
		return fault.New(fault.LimitExceeded, "the call changes too much data; split it").
			With("max_keys", int64(keys)).With("max_bytes", int64(bytes))
	}
	if key, value := tx.Largest(); key > storage.MaxKey || value > storage.MaxValue {
		return fault.New(fault.LimitExceeded, "a string or list in this call is too large; shorten it").
			With("max_bytes", int64(storage.MaxValue))
	}
	return nil
}

// fitsEntry reports whether the engine can write a transaction in one commit with the earlier ones of its entry.
func fitsEntry(b *state.Batch, tx *state.Tx) bool {
	k, n := tx.Writes()
	keys, bytes := b.Size()
	return keys+k <= maxEntryKeys && bytes+n <= maxEntryBytes
}

// postpone returns the outcome of a command for which its entry has no room. Whether a command is allowed does not depend on the
// others in its entry, so it can be retried.
func postpone(b *state.Batch) (entry.Outcome, error) {
	out, err := entry.Reject(b.Head().Revision, fault.New(fault.HandlerTimeout, "too many concurrent changes; the call was not applied"))
	out.Postponed = true
	return out, err
}
