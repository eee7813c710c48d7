package blob

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// PutInput describes the bytes of a file.
type PutInput struct {
	ID          urn.ID    `json:"id" op:"path,id=obj" doc:"the object"`
	Key         string    `json:"key" op:"path,content" doc:"the name of the file; it may contain slashes"`
	ContentType string    `json:"content_type,omitempty" op:"header=Content-Type,content,max=255" doc:"the media type; detected from the first bytes if absent"`
	Metadata    op.JSON   `json:"metadata,omitempty" op:"header=Weir-Metadata,content,max=8KiB" doc:"your own data about the file, a JSON object"`
	Digest      string    `json:"digest,omitempty" op:"header=Content-Digest,content,max=512" doc:"the checksum of the body as in RFC 9530, such as sha-256=:BASE64:"`
	Body        op.Stored `json:"body,omitzero" op:"prepared" doc:"the stored body"`
	UploadKey   UploadKey `json:"upload_key,omitzero" op:"prepared" doc:"the key of the body"`
}

var (
	// keyService is Spec.Needs of the operations that use the key of an upload.
	keyService = []op.Service{op.ServiceOf[keys.Service]()}
	// intakeFaults are the faults of an operation that receives bytes.
	intakeFaults = slices.Concat(writeFaults, []fault.Code{fault.DigestMismatch, fault.DependencyUnavailable, fault.RateLimited})
)

// Put stores a file, or a new version of it.
var Put = op.NewIntake(Ops, op.Spec[PutInput, File]{
	Name:    "put",
	Since:   feature.Files,
	Summary: "Upload a file, or a new version of it.",
	Doc: "The body of the request is the file. The status is 201 for a new key, and 200 for a new version. The file is visible only when all of its " +
		"bytes are stored. The cluster limit max_file_bytes bounds its size.",
	Route:      "PUT /v1/objects/{id}/files/{key...}",
	Access:     op.May("update", op.Write, func(in PutInput) op.Target { return op.Object(in.ID) }).Impersonable().InBranches(op.OwnObjects),
	Faults:     intakeFaults,
	Example:    PutInput{ID: sample.Object, Key: "notes/hello.txt", ContentType: "text/plain"},
	Result:     exampleFile,
	Undo:       op.Reversible("file.delete, or roll the file back to its previous version"),
	Options:    []op.Option{op.EchoesContent},
	Versioned:  true,
	Normalize:  func(in *PutInput) *fault.Fault { return normalizeNew(&in.Key, in.ContentType, in.Metadata) },
	Needs:      keyService,
	NeedsBasis: func(*op.View, any) bool { return true },
	Prepare: func(env op.Env, in *PutInput) (_ string, err error) {
		in.UploadKey, err = wrapKey(env, in.ID, in.Body.Key[:])
		return "", err
	},
}, func(v *op.View, in PutInput) (op.Admission, error) {
	a := admit(v, in.ID, in.Key)
	a.Limit, a.Digest = system.LimitsOf(v).FileBytes, in.Digest
	return a, nil
}, func(tx *op.Tx, in PutInput) (File, error) {
	if err := checkSize(tx, in.Body.End()); err != nil {
		return File{}, err
	}
	file, err := attach(tx, in.ID, declared(tx, in.Key, in.ContentType, in.Metadata), &in.Body, in.UploadKey.Ref)
	if err != nil {
		return File{}, err
	}
	if err := in.UploadKey.store(tx, in.ID); err != nil {
		return File{}, err
	}
	return file, addParts(tx, in.UploadKey.Ref, &in.Body, tx.Caller.Accountable())
})

// normalizeNew checks what a caller states about new bytes, so that no upload is refused for it at its end.
func normalizeNew(key *string, contentType string, metadata op.JSON) *fault.Fault {
	if f := normalizeKey(key); f != nil {
		return f
	}
	kind, subtype, _ := strings.Cut(contentType, "/")
	if contentType != "" && (kind == "" || subtype == "" || strings.ContainsFunc(contentType, func(r rune) bool { return r < ' ' || r > '~' })) {
		return fault.Invalid("/content_type", "must be a media type in ASCII, such as application/pdf")
	}
	_, err := Data{Metadata: metadata}.encode()
	f, _ := fault.Of(err)
	return f
}

// admit returns the version of a key, and the reason why the caller cannot store bytes under it.
func admit(v *op.View, parent urn.ID, key string) (a op.Admission) {
	a.Version, a.Refusal = mayWrite(v, parent, key)
	if f := growth.FileBytes.Check(v, v.Time, growth.AccountOf(&v.Caller)); f != nil && a.Refusal == nil {
		a.Refusal = f
	}
	a.Fits = func(size int64) error { return quota.CheckUpload(v, v.Time, parent, size) }
	return a
}

// TooLarge returns the fault for a body above a limit.
func TooLarge(limit int64) *fault.Fault {
	return fault.New(fault.PayloadTooLarge, "the body can have at most %d bytes; its limit is the cluster's max_file_bytes, the max_bytes of a link, or the rest of an upload", limit).
		With("limit", limit)
}

func checkSize(tx *op.Tx, size int64) error {
	if limit := system.LimitsOf(tx).FileBytes; size > limit {
		return TooLarge(limit)
	}
	return nil
}

// declared returns the data of a file as far as the members of an input state them.
func declared(tx *op.Tx, key, contentType string, metadata op.JSON) op.Text {
	data, _ := objects.Derive([]string{"file-declared"}, func(texts [][]byte) ([]byte, error) { // normalizeNew has encoded them
		return Data{Key: string(texts[0]), ContentType: string(texts[1]), Metadata: texts[2]}.encode()
	}, input(tx, key), input(tx, contentType), input(tx, metadata))
	return data
}

// attach writes a version of a file with the declared data and the bytes of an upload, which end with a body.
func attach(tx *op.Tx, parent urn.ID, declared op.Text, body *op.Stored, ref string) (File, error) {
	data, err := objects.Derive([]string{"file-data", string(parent), strconv.FormatInt(body.End(), 10)}, func(texts [][]byte) ([]byte, error) {
		d := decode(texts[0])
		d.Size, d.ContentType, d.SHA256 = body.End(), cmp.Or(d.ContentType, string(texts[1]), op.BytesType), cmp.Or(string(texts[2]), emptyDigest)
		return d.encode()
	}, declared, input(tx, body.Sniffed), input(tx, body.SHA256))
	if err != nil {
		return File{}, err
	}
	s, err := write(tx, parent, data)
	if err != nil {
		return File{}, err
	}
	if err := s.file.AddUpload(tx, body.End()); err != nil {
		return File{}, err
	}
	contents.Insert(tx.Tx, &content{FileID: s.file.ID, Digest: digestOfBytes(newest(tx, s.file)), Version: s.file.Version, Ref: ref})
	return s.show(tx.View(), objects.Recipient{Authorized: true}), nil
}
