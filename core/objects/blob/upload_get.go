package blob

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

var exampleShownUpload = Upload{ID: exampleUpload.ID, Length: 6, ExpiresAt: sample.Time, ObjectID: sample.Object, Key: "notes/hello.txt"}

// GetUploadInput selects an upload.
type GetUploadInput struct {
	ID urn.ID `json:"id" op:"path,id=upl" doc:"the upload"`
}

// GetUpload returns the offset at which an upload continues.
var GetUpload = op.NewQuery(Uploads, op.Spec[GetUploadInput, Upload]{
	Name:    "get",
	Summary: "Show how many bytes of an upload are stored.",
	Doc:     "Clients of tus use the method HEAD.",
	Route:   "GET /v1/uploads/{id}",
	Access:  ofCreator("read", func(in GetUploadInput) urn.ID { return in.ID }),
	Faults:  []fault.Code{fault.DependencyUnavailable},
	Example: GetUploadInput{ID: exampleUpload.ID},
	Result:  exampleShownUpload,
	Options: []op.Option{op.Tus},
	Needs:   keyService,
}, func(v *op.View, in GetUploadInput) (Upload, error) {
	u, err := findUpload(v.Now, in.ID, v.Time)
	if err != nil {
		return Upload{}, err
	}
	out, err := u.show(v)
	if err != nil {
		return Upload{}, err
	}
	out.UploadMetadata, err = u.openHeader(v)
	return out, err
})

// ListUploads lists the unfinished uploads of the caller.
var ListUploads = op.NewQuery(Uploads, op.Spec[op.Paging, op.Page[Upload]]{
	Name:    "list",
	Summary: "List your unfinished uploads, oldest first.",
	Doc:     "It includes the uploads of your agents, which count towards your limit.",
	Route:   "GET /v1/uploads",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.DependencyUnavailable},
	Result:  op.NewPage([]Upload{exampleShownUpload}, ""),
	Cursor:  []string{uploadPrefix},
	Needs:   keyService,
}, func(v *op.View, in op.Paging) (op.Page[Upload], error) {
	var failed error
	rows := unfinished.After(v.Now, urn.ID(in.Cursor), string(v.Caller.Accountable()))
	page := op.PageOf(rows, in, func(u *upload) (Upload, bool) {
		if v.Time >= u.ExpiresAt || !u.managedBy(v) {
			return Upload{}, false
		}
		out, err := u.show(v)
		failed = cmp.Or(failed, err)
		return out, true
	})
	return page, failed
})

// managedBy reports whether the caller can list and cancel the upload: it has begun it, or the upload counts towards its limit.
// Neither needs access to the object, or an upload could keep its place after that has ended.
func (u *upload) managedBy(v *op.View) bool {
	c := &v.Caller
	pays := u.Payer == c.ID && c.OnBehalfOf() == ""
	return (u.createdBy(c) || pays) && v.InOrg(op.Object(u.ParentID))
}

// show returns the upload to a query.
func (u *upload) show(v *op.View) (Upload, error) {
	out := u.Upload
	out.ObjectID = u.ParentID
	if u.FileID != "" || !u.hasKey(v) || !mayListFiles(v, u.ParentID) {
		return out, nil
	}
	declared, _, err := u.open(v)
	out.Key = decode(declared).Key
	return out, err
}

// openHeader returns the header Upload-Metadata that has begun the upload. A credential that may write but not read gets only its own.
func (u *upload) openHeader(v *op.View) (string, error) {
	if u.SealedHeader == "" || !u.hasKey(v) || u.Credential != v.Caller.Credential && !mayListFiles(v, u.ParentID) {
		return "", nil
	}
	secret, err := openKey(v, u.Ref)
	if err != nil {
		return "", err
	}
	header, err := openText(secret[:], headerLabel, u.SealedHeader)
	return string(header), err
}

// hasKey reports whether the key of the upload exists. The purge of its object or its file destroys it.
func (u *upload) hasKey(v *op.View) bool {
	_, ok := objects.WrappedKey(v.Now, u.Ref)
	return ok
}

// mayListFiles reports whether the caller can read the names of the files of an object.
func mayListFiles(v *op.View, parent urn.ID) bool {
	if _, err := activeParent(v.Now, parent); err != nil {
		return false
	}
	return v.Caller.Permits(List.Operation) && v.Decide("read", op.Read, op.FileOf(parent)).Allowed
}
