package fsm

import (
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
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

// maxKeysOfItems replaces maxKeys where each of 500 objects may also write a share, and the rows of unique fields and references.
const maxKeysOfItems = 15_000

// keyLimit returns the number of keys that a command may write.
func (m *Machine) keyLimit(tx *state.Tx, c *entry.Command) int {
	if o, ok := m.catalog.Lookup(c.Operation()); len(c.Basis) > 0 || tx.ManyKeys || ok && o.SeparateItems {
		return maxKeysOfItems
	}
	return maxKeys
}

// maxBytesOfRevocations replaces maxBytes for the commands that revoke all credentials of a user. An intruder can choose their number
// and size up to the limits, and the command cannot be split.
const maxBytesOfRevocations = 6 << 20

// maxBytesOfUnmerge replaces maxBytes for the rollback of a merge, which writes 2 MiB of originals and as much of drafts.
const maxBytesOfUnmerge = 27 << 18

// byteLimit returns the number of bytes that a command may write.
func byteLimit(tx *state.Tx, c *entry.Command) int {
	if tx.ManyBytes {
		return maxBytesOfUnmerge
	}

	name := c.Operation()
	if feature.BoundedRevocations.Enabled(tx) && (name == auth.Reset.Name || name == auth.RevokeAll.Name) {
		return maxBytesOfRevocations
	}
	return maxBytes
}

// checkSize refuses a command that writes more than any entry accepts.
func (e *execution) checkSize() error {
	allowedKeys, allowedBytes := e.machine.keyLimit(e.tx.Tx, e.command), byteLimit(e.tx.Tx, e.command)
	if keys, bytes := e.tx.Writes(); keys > allowedKeys || bytes > allowedBytes {
		return refusal(fault.New(fault.LimitExceeded, "the call changes too much data; split it").
			With("max_keys", int64(allowedKeys)).With("max_bytes", int64(allowedBytes)))
	}
	if key, value := e.tx.Largest(); key > storage.MaxKey || value > storage.MaxValue {
		return refusal(fault.New(fault.LimitExceeded, "a string or list in this call is too large; shorten it").
			With("max_bytes", int64(storage.MaxValue)))
	}
	return nil
}

// checkRoom postpones a command unless the engine can write it in one commit with the earlier ones of its entry.
func (e *execution) checkRoom() error {
	keys, bytes := e.tx.Writes()
	earlierKeys, earlierBytes := e.batch.Size()
	if earlierKeys+keys > maxEntryKeys || earlierBytes+bytes > maxEntryBytes {
		return errNoRoom
	}
	return nil
}
