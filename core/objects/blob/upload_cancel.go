package blob

import (
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// uploadEntity is the entity of the audit entry of a cancellation. Other steps of an upload have none until it creates its file.
const uploadEntity = "upload"

// CancelUploadInput selects the upload to end.
type CancelUploadInput struct {
	ID urn.ID `json:"id" op:"path,id=upl" doc:"the upload"`
}

// CancelUpload ends an upload before it expires.
var CancelUpload = op.NewCommand(Uploads, op.Spec[CancelUploadInput, op.Nothing]{
	Name:    "cancel",
	Since:   feature.UploadCancellation,
	Summary: "Cancel an upload, and discard its bytes.",
	Doc: "This is the extension termination of tus. A request that is still sending bytes fails. " +
		"If the upload is complete, its file stays. An agent cannot cancel its uploads, but its user can.",
	Route:   "DELETE /v1/uploads/{id}",
	Access:  op.Or(op.Anyone("delete").InHandler("the creator of the upload", fault.NotFound), "the user of an agent that has created it", mayCancel),
	Example: CancelUploadInput{ID: exampleUpload.ID},
	Undo:    op.Final(fault.Reason("upload-canceled", "the bytes of a canceled upload are discarded; send them again in a new one")),
	Relief:  true,
	Alone:   true,
	Frozen:  op.EndsEffect,
}, func(tx *op.Tx, in CancelUploadInput) (none op.Nothing, _ error) {
	u, err := findUpload(tx, in.ID, tx.Time())
	if err != nil {
		return none, err
	}
	state.Charge(tx, min(u.Parts, expiryWrites)*state.RecordWork)
	tx.Record(op.Record{Action: "delete", Entity: uploadEntity, TargetID: u.ID})
	if u.remove(tx) {
		deadline.Set(tx, expiry, string(u.ID), 0)
		return none, nil
	}
	u.ExpiresAt = tx.Time() // no call finds it while its deadline removes the other parts
	uploads.Put(tx.Tx, u)
	deadline.Set(tx, expiry, string(u.ID), u.ExpiresAt)
	return none, nil
})

func mayCancel(v *op.View, in CancelUploadInput) *op.Decision {
	u, err := findUpload(v.Now, in.ID, v.Time)
	if err != nil || !u.managedBy(v) {
		return &op.Decision{}
	}
	return &op.Decision{Allowed: true, Visible: true, Level: op.Own}
}

const (
	expiry = "upload"
	// expiryWrites is the number of written keys from which the rest of an upload waits for the next entry.
	expiryWrites = 500
)

var _ = op.NewDeadline(Uploads, op.Deadline{Kind: expiry, Handle: func(tx *op.Tx, id string) error {
	if u, ok := uploads.Find(tx, urn.ID(id)); ok && !u.remove(tx) {
		deadline.Set(tx, expiry, id, tx.Time())
	}
	return nil
}})

// remove deletes an upload, and returns false if it has too many parts for one command. Unless a file has the bytes, it destroys their key
// and leaves the chunks to the collectors. They are not deleted at once, because a running backup may still ask for them.
func (u *upload) remove(tx *op.Tx) (done bool) {
	if u.FileID == "" {
		for _, p := range state.Take(parts.Under(tx, u.Ref), expiryWrites) {
			if tx.KeysWritten() >= expiryWrites {
				return false
			}
			parts.Delete(tx.Tx, parts.Key(p.Ref, p.Offset))
		}
		objects.DestroyContentKey(tx, u.Ref)
	}
	uploads.Delete(tx.Tx, uploads.Key(u.ID))
	return true
}
