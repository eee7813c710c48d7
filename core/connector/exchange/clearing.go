package exchange

import (
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// clearing is a withdrawn import whose files are being purged. They are hidden with it until then. An import
// can have any number of them, so a deadline does this in steps.
type clearing struct {
	ObjectID urn.ID `cbor:"1,keyasint"`
	// FileID is the last file that is done.
	FileID urn.ID `cbor:"2,keyasint,omitempty"`
	// IsAwaited reports that the object was sent again, and put off. A comparison then gets it.
	IsAwaited bool `cbor:"3,keyasint,omitempty"`
}

var clearings = state.TableOn(
	key.Declare(key.Space{ID: 0xE3F3, Layer: "connectors", Name: "connector_clearing", Volatile: true}),
	func(c *clearing) []any { return []any{c.ObjectID} })

const clearingKind = "connector_files"

// startClearing starts the clearing of an import, if it has files or transfers.
func startClearing(tx *op.Tx, id urn.ID) {
	if _, hasFiles := state.First(objects.FilesAfter(tx, id, "")); hasFiles || blob.HasTransfers(tx, id) {
		clearings.Put(tx.Tx, &clearing{ObjectID: id})
		deadline.Set(tx, clearingKind, string(id), tx.Time())
	}
}

// finishClearing does a step for an import that is sent again, and reports whether none of its earlier files is left.
// The batch must not wait for further steps, because it can have withdrawals.
func (r *receiver) finishClearing(id urn.ID) bool {
	c, ok := clearings.Find(r.tx, id)
	if !ok {
		return true
	}

	if !r.hasWritten(id) && c.advance(r.tx) { // see checkUnwritten
		clearings.Delete(r.tx.Tx, clearings.Key(id))
		return true
	}

	c.IsAwaited = true
	clearings.Put(r.tx.Tx, c)

	return false
}

var _ = op.NewDeadline(Ops, op.Deadline{Kind: clearingKind, Handle: func(tx *op.Tx, id string) error {
	c, ok := clearings.Find(tx, urn.ID(id))
	switch {
	case !ok:
	case c.advance(tx):
		clearings.Delete(tx.Tx, clearings.Key(c.ObjectID))
		if c.IsAwaited {
			h, _ := objects.Find(tx, c.ObjectID)
			sender, _ := connector.Find(tx, h.ConnectorID())
			sender.AskToCompare(tx)
		}
	default:
		clearings.Put(tx.Tx, c)
		deadline.Set(tx, clearingKind, id, tx.Time())
	}

	return nil
}})

// advance purges the next files, and reports whether none is left.
func (c *clearing) advance(tx *op.Tx) bool {
	hasRoom := stepRoom(tx)
	if !blob.CancelTransfers(tx, c.ObjectID, hasRoom) {
		return false
	}

	for hasRoom() {
		file, ok := state.First(objects.FilesAfter(tx, c.ObjectID, c.FileID))
		if !ok {
			return true
		}

		dropFile(tx, file.ID)
		c.FileID = file.ID
	}

	return false
}

// The limits of one step of a deadline: the keys that its command has written, and the rows that the step visits.
const (
	stepKeys = 1000
	stepRows = 2000
)

// stepRoom returns a function that reports whether a step can take one more row, and charges that.
func stepRoom(tx *op.Tx) func() bool {
	rows := 0

	return func() bool {
		state.Charge(tx, 2*state.RecordWork)
		rows++

		return rows <= stepRows && tx.KeysWritten() < stepKeys && state.HasRoom(tx)
	}
}

// dropFile purges the copy of a withdrawn file, which frees its bytes. If the partner sends it again, it gets a new
// copy.
func dropFile(tx *op.Tx, id urn.ID) {
	h, _ := objects.Find(tx, id)
	if h.ErasedAt != 0 {
		return
	}

	row, _ := importOf(tx, h)
	lifecycle.Erase(tx, h, byConnector(h))
	row.Withdrawn = true // without Purged, which the purge has set
	imports.Insert(tx.Tx, row)
}

// DestroyImports is connector.Wiring.DestroyImports.
func DestroyImports(tx *op.Tx, c *connector.Row) (next state.Time) {
	f := connector.FlowOf(tx, c.ID)
	isComplete := destroyNext(tx, f)
	f.Save(tx)

	switch {
	case !isComplete:
		return tx.Time()
	case !lifecycle.Removed(tx, f.In.FilesDestroyedAt): // that destroys the keys of the bytes
		return tx.Time() + state.Second
	}

	return 0
}

// destroyNext destroys the next imports of a connector, and reports whether none is left.
func destroyNext(tx *op.Tx, f *connector.Flow) bool {
	hasRoom := stepRoom(tx)

	for hasRoom() {
		row, ok := state.First(importsAfter(tx, f.ID, f.In.Destroyed))
		if !ok {
			return true
		}

		if row.ParentID != "" {
			dropFile(tx, row.ObjectID)
			f.In.FilesDestroyedAt = tx.Time()
		} else {
			objects.DestroyContentKey(tx, string(row.ObjectID))
			if !blob.CancelTransfers(tx, row.ObjectID, hasRoom) {
				return false
			}
		}

		f.In.Destroyed = row.OriginID
	}

	return false
}
