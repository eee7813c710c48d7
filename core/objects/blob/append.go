package blob

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// AppendInput describes the next bytes of an upload.
type AppendInput struct {
	ID     urn.ID    `json:"id" op:"path,id=upl" doc:"the upload"`
	Offset *int64    `json:"offset" op:"required,header=Upload-Offset,min=0" doc:"the number of bytes that are stored already"`
	Digest string    `json:"digest,omitempty" op:"header=Content-Digest,content,max=512" doc:"the checksum of a body of at most 64 MiB, as in RFC 9530"`
	Body   op.Stored `json:"body,omitzero" op:"prepared" doc:"the last part of the body"`
}

// Append adds bytes to an upload. The last of them create the file.
var Append = op.NewIntake(Uploads, op.Spec[AppendInput, Upload]{
	Name:    "append",
	Since:   feature.Files,
	Summary: "Send the next bytes of an upload.",
	Doc: "The body has the media type application/offset+octet-stream, and any size. Progress is stored after each 64 MiB and at the end of the request, " +
		"at most 10,000 times. The last byte creates the file. A precondition is about the file.",
	Route:      "PATCH /v1/uploads/{id}",
	Status:     204,
	Access:     ofCreator("update", func(in AppendInput) urn.ID { return in.ID }).Impersonable().InBranches(op.OwnObjects),
	Faults:     slices.Concat(intakeFaults, []fault.Code{fault.OffsetMismatch, fault.LimitExceeded}),
	Example:    AppendInput{ID: exampleUpload.ID, Offset: new(int64(0))},
	Result:     Upload{ID: exampleUpload.ID, Offset: 6, Length: 6, ExpiresAt: sample.Time, FileID: exampleFile.ID},
	Undo:       op.Reversible("upload.cancel, or file.delete once the upload has created its file"),
	Options:    []op.Option{op.Tus},
	Versioned:  true,
	Needs:      keyService,
	NeedsBasis: func(_ *op.View, in any) bool { return in.(AppendInput).Body.SHA256 != "" },
}, func(v *op.View, in AppendInput) (a op.Admission, err error) {
	u, err := findUpload(v, in.ID, v.Time)
	if err != nil {
		return a, err
	}
	if branch := v.Branch(); branch != "" && state.OrZero(objects.Find(v, u.ParentID)).HomeID != objects.HomeOf(branch) {
		return a, objects.FilesOutsideError()
	}
	if err := u.checkNext(*in.Offset); err != nil {
		return a, err
	}
	declared, secret, err := u.open(v)
	if err != nil {
		return a, err
	}
	if u.FileID == "" {
		a = admit(v, u.ParentID, decode(declared).Key)
	}
	a.Limit, a.Digest, a.UploadID, a.Resume = u.Length-u.Offset, in.Digest, u.ID, op.Stored{Offset: u.Offset, Hash: u.Hash, Key: secret}
	return a, nil
}, func(tx *op.Tx, in AppendInput) (Upload, error) { return add(tx, in.ID, &in.Body) })

// RecordInput is a full part in the middle of a request.
type RecordInput struct {
	ID   urn.ID    `json:"id" op:"required,id=upl" doc:"the upload"`
	Body op.Stored `json:"body" op:"required" doc:"the part"`
}

// Record stores the progress of a request that goes on.
var Record = op.NewCommand(Uploads, op.Spec[RecordInput, Upload]{
	Name:    "record",
	Since:   feature.Files,
	Summary: "Add a stored part to an upload.",
	Access:  op.Internal("update"),
	Faults:  []fault.Code{fault.NotFound, fault.OffsetMismatch, fault.LimitExceeded},
	Example: RecordInput{ID: exampleUpload.ID, Body: op.Stored{Backend: "local", Began: sample.Time, Parts: []op.BodyPart{{Size: 1}}}},
	Result:  exampleUpload,
	Undo:    op.Final(expires),
	Growth:  true,
}, func(tx *op.Tx, in RecordInput) (Upload, error) { return add(tx, in.ID, &in.Body) })

var expires = fault.Reason("upload-expires", "an unfinished upload expires by itself")

// checkNext returns an error unless the upload can take a part at an offset.
func (u *upload) checkNext(offset int64) error {
	switch {
	case offset != u.Offset:
		return fault.New(fault.OffsetMismatch, "the upload has %d bytes; continue at this offset", u.Offset).With("offset", u.Offset)
	case u.Parts >= MaxParts && u.FileID == "" && u.OriginID == "":
		return fault.New(fault.LimitExceeded, "an upload can have %d parts; start it again with larger requests", MaxParts).With("limit", int64(MaxParts))
	}
	return nil
}

// add appends the parts of a body to an upload.
func add(tx *op.Tx, id urn.ID, body *op.Stored) (Upload, error) {
	u, err := findUpload(tx, id, tx.Time())
	if err != nil {
		return Upload{}, err
	}
	if err := u.checkNext(body.Offset); err != nil || len(body.Parts) == 0 {
		return u.Upload, err
	}
	if body.End() > u.Length {
		return Upload{}, TooLarge(u.Length - u.Offset)
	}
	u.Offset, u.Parts, u.Hash = body.End(), u.Parts+len(body.Parts), body.Hash
	if u.OriginID != "" {
		return u.Upload, (&Transfer{*u}).advance(tx, body)
	}

	if u.Offset == u.Length {
		declared, err := u.askDeclared(tx)
		if err = cmp.Or(checkSize(tx, u.Length), err); err == nil {
			err = u.finish(tx, declared, body)
		}
		if err != nil {
			return Upload{}, err
		}
	}
	uploads.Put(tx.Tx, u)
	return u.Upload, addParts(tx, u.Ref, body, u.Payer)
}
