package exchange

import (
	"slices"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// withdraw applies a withdrawal or a purge. Neither a hold nor a reference can prevent it.
func (r *receiver) withdraw(item *wire.Item) (e wire.Exception, err error) {
	if feature.PartnerRecords.Enabled(r.tx) { // a transfer outlasts the term files
		blob.CancelTransfer(r.tx, r.connector.PrincipalID(), urn.ID(item.ObjectID))
	}

	row, known := r.find(item)
	if !bool(item.Purge) || !feature.PartnerRecords.Enabled(r.tx) {
		if known && !row.Withdrawn {
			err = r.remove(item, row)
		}

		return e, err
	}

	e = wire.Exception{Outcome: wire.Withdrawn, Code: wire.CodePurged}
	if !known {
		return e, nil
	}

	if err := r.checkUnwritten(row.ObjectID); err != nil {
		return e, err
	}

	h, _ := objects.Find(r.tx, row.ObjectID)
	lifecycle.Erase(r.tx, h, byConnector(h))

	// The log and backups have the versions that the shared key has sealed, even after they got their own.
	if objects.HasContentKey(r.tx, r.connector.KeyRef) || mayKeepBytes(r.tx, h) {
		e.Code = wire.CodePurging
	}

	return e, nil
}

// mayKeepBytes reports whether files or transfers of a purged import may still have keys. The leader removes those.
func mayKeepBytes(v state.View, h *objects.Header) bool {
	_, hasFiles := state.First(objects.FilesAfter(v, h.ID, ""))

	return (h.IsFile() || hasFiles || blob.HasTransfers(v, h.ID)) && !lifecycle.Removed(v, h.ErasedAt)
}

// remove withdraws an import that is not withdrawn yet, with its files.
func (r *receiver) remove(item *wire.Item, row *Import) error {
	if row.ParentID != "" {
		return r.dropFile(row.ObjectID)
	}

	row.Withdrawn = true
	r.write(item, "delete", objects.WithdrawImport(r.tx, row.ObjectID), row)

	if feature.PartnerRecords.Enabled(r.tx) {
		startClearing(r.tx, row.ObjectID)
	}

	return nil
}

func (r *receiver) dropFile(id urn.ID) error {
	err := r.checkUnwritten(id)
	if err == nil {
		dropFile(r.tx, id)
	}

	return err
}

// checkUnwritten refuses a batch that changes an import before it purges it. The entry of the purge would begin with a
// state that no revision has, and fail the verification of the audit trail.
func (r *receiver) checkUnwritten(id urn.ID) error {
	if r.hasWritten(id) {
		return fault.New(fault.MalformedRequest, "an item purges or replaces an object that the same batch has changed")
	}

	return nil
}

// hasWritten reports whether an earlier item has changed an import.
func (r *receiver) hasWritten(id urn.ID) bool {
	return slices.ContainsFunc(r.written, func(i *Import) bool { return i.ObjectID == id })
}

// byConnector returns the fact for the audit entries of a purge that a connector causes.
func byConnector(h *objects.Header) fault.Member {
	return fault.Member{Name: "connector_id", Value: string(h.ConnectorID())}
}
