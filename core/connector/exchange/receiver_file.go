package exchange

import (
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
)

// storeFile applies a version of a file if its bytes are stored, and otherwise asks for them.
func (r *receiver) storeFile(item *wire.Item, content *Sealed) (none wire.Exception, _ error) {
	if !r.terms.Files {
		return rejected(wire.CodeTypeNotAllowed), nil
	}

	parent, hasParent := r.parentOf(item)
	row, known := r.find(item)
	switch {
	case !hasParent:
		return unchanged(wire.CodeParentMissing), nil
	case known && row.ParentID != parent.ID:
		return rejected(wire.CodeTypeNotAllowed), nil
	case known && row.supersedes(r.tx, r.connector, item, r.epoch):
		return unchanged(""), nil
	}

	next, e := r.newVersion(item, content, objects.FileType)
	if e.Outcome != "" {
		return e, nil
	}

	// The bytes of a file are found by a digest under its key, so a file that needs another key starts again.
	if known && !row.Withdrawn && (row.isNarrowedBy(item) || !row.held(r.tx, r.connector)) {
		if err := r.dropFile(row.ObjectID); err != nil {
			return none, err
		}
	} else if known && !row.Withdrawn {
		next.ID = row.ObjectID
	}

	next.ParentID = parent.ID
	if code := r.refusal(next, content.File); code != "" {
		blob.CancelTransfer(r.tx, next.OwnerID, next.OriginID)
		return rejected(code), nil
	}

	switch file := content.File; {
	case file.Facts != nil:
		return r.attach(item, next, file)
	case file.Begin != nil:
		return unchanged(wire.CodeBytesMissing), file.Begin.Begin(r.tx, parent, next.OriginID, file.Size)
	}

	return unchanged(wire.CodeBytesMissing), nil
}

// parentOf returns the active import that a file belongs to.
func (r *receiver) parentOf(item *wire.Item) (*objects.Header, bool) {
	if !wire.IsObjectID(string(item.ParentID)) {
		return nil, false
	}

	row, ok := r.find(&wire.Item{ObjectID: string(item.ParentID)})
	if !ok || row.Withdrawn || row.ParentID != "" {
		return nil, false
	}

	return objects.Find(r.tx, row.ObjectID)
}

// refusal returns the code with which a version of a file is rejected, or "".
func (r *receiver) refusal(next *objects.Import, file *SealedFile) string {
	switch {
	case file == nil:
		return wire.CodeContractViolation
	case r.denied(actionOn(next), next):
		return wire.CodeDeniedByRule
	case file.Mismatch:
		return wire.CodeDigestMismatch
	case file.Facts != nil && file.Verified == "": // no new bytes
		return ""
	case !blob.FitsImport(r.tx, r.tx.Time(), next.ParentID, file.Size, r.uploaded):
		return wire.CodeQuotaExceeded
	}

	return ""
}

// attach stores a version of a file whose bytes the cluster had when the batch arrived. If an earlier item of the
// batch is in the way, it asks for the bytes, which makes the partner repeat the item.
func (r *receiver) attach(item *wire.Item, next *objects.Import, file *SealedFile) (none wire.Exception, _ error) {
	t, _ := blob.FindTransfer(r.tx, r.tx.Time(), next.OwnerID, next.OriginID)
	hasTransfer := t != nil && t.ID == file.Verified && t.ParentID == next.ParentID
	hasBytes := hasTransfer || (file.Verified == "" && next.ID != "" && file.Facts.AreBytesOf(r.tx, next.ID))

	// Keys are unique at the partner, so another file with the key was renamed or deleted, and its item follows.
	other := file.Facts.Holder(r.tx, next.ParentID)
	displaces := other != nil && other.ID != next.ID
	if !hasBytes || (displaces && r.hasWritten(other.ID)) {
		return unchanged(wire.CodeBytesMissing), nil
	}

	if displaces {
		dropFile(r.tx, other.ID)
	}

	if hasTransfer {
		next.Uploaded = uint64(file.Size)
		r.uploaded += file.Size
	} else {
		blob.CancelTransfer(r.tx, next.OwnerID, next.OriginID)
		t = nil
	}

	next.File = file.Facts.Stored()
	h, f := objects.PutImport(r.tx, *next)
	if f != nil {
		return none, f
	}

	r.stored(item, actionOn(next), h)

	return none, file.Facts.Attach(r.tx, h, t)
}

// actionOn returns the action that a version of a file has for rules and events.
func actionOn(next *objects.Import) string {
	if next.ID == "" {
		return "create"
	}

	return "update"
}
