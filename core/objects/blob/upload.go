package blob

import (
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Uploads are the operations on resumable uploads.
var Uploads = &op.Set{Noun: "upload", Group: "Files", Short: "Upload a large file in steps", InOrgs: true, Doc: "An upload receives a file in several " +
	"requests, on any nodes, by the protocol tus 1.0.0. Only its creator can continue it."}

const (
	uploadPrefix = "upl"
	// maxUnfinished bounds the uploads of a principal that have not created their file.
	maxUnfinished = 100
	// MaxParts bounds the parts of an upload.
	MaxParts = 10_000
)

// Upload is the progress of a resumable upload.
type Upload struct {
	ID        urn.ID     `cbor:"1,keyasint" json:"id" doc:"ID of the upload"`
	Offset    int64      `cbor:"2,keyasint" json:"offset" op:"header=Upload-Offset" doc:"the number of bytes that are stored"`
	Length    int64      `cbor:"3,keyasint" json:"length" op:"header=Upload-Length" doc:"the size of the file"`
	ExpiresAt state.Time `cbor:"4,keyasint" json:"expires_at" op:"header=Upload-Expires" doc:"when the upload is deleted"`
	FileID    urn.ID     `cbor:"5,keyasint,omitempty" json:"file_id,omitempty" op:"header=Weir-File" doc:"the file, once all bytes are stored"`
	// The row has the following members in another form. Only queries return them.
	ObjectID       urn.ID `cbor:"-" json:"object_id,omitempty" doc:"the object; only in upload.get and upload.list"`
	Key            string `cbor:"-" json:"key,omitempty" doc:"the name of the unfinished file; only in upload.get and upload.list, if you may list the files of the object"`
	UploadMetadata string `cbor:"-" json:"upload_metadata,omitempty" op:"header=Upload-Metadata" doc:"the header Upload-Metadata of upload.create; only in upload.get"`
	// Examined is filled in only for upload.create.
	op.Examined
}

// Columns implements op.Tabular.
func (Upload) Columns() []string {
	return []string{"id", "object_id", "key", "offset", "length", "expires_at", "file_id"}
}

// upload is the row of an Upload. It remains until it expires, so a client that missed the last response can ask for the result.
type upload struct {
	Upload `cbor:"1,keyasint"`
	// Actor and Principal come from the call that created the upload, and Payer is the principal whose limits apply.
	Actor     urn.ID `cbor:"2,keyasint"`
	Principal urn.ID `cbor:"3,keyasint"`
	Payer     urn.ID `cbor:"4,keyasint"`
	ParentID  urn.ID `cbor:"5,keyasint"`
	// Declared has the key, the content type and the metadata under the key of the upload, until the file is created.
	Declared string `cbor:"6,keyasint,omitempty"`
	Ref      string `cbor:"9,keyasint"`
	Parts    int    `cbor:"10,keyasint,omitempty"`
	// Hash is op.Stored.Hash after the last part.
	Hash string `cbor:"11,keyasint,omitempty"`
	// SealedHeader is the header Upload-Metadata under the key of the upload. Credential is the key or the session that has sent it.
	SealedHeader string `cbor:"12,keyasint,omitempty"`
	Credential   urn.ID `cbor:"13,keyasint,omitempty"`
	// OriginID is set for a Transfer that is not cancelled, and Digest is the keyed digest of its SHA-256.
	OriginID urn.ID `cbor:"14,keyasint,omitempty"`
	Digest   string `cbor:"15,keyasint,omitempty"`
}

var (
	unfinished = state.IndexOn(key.Declare(key.Space{ID: 0xE26E, Layer: "objects", Name: "upload_payer", Volatile: true}),
		func(u *upload) []any { return state.If(u.FileID == "", string(u.Payer), u.ID) })
	unfinishedByParent = state.IndexOn(key.Declare(key.Space{ID: 0xE2D5, Layer: "objects", Name: "upload_parent", Volatile: true}),
		func(u *upload) []any { return state.If(u.FileID == "", u.ParentID, u.ID) })
	uploads = state.TableOn(key.Declare(key.Space{ID: 0xE26D, Layer: "objects", Name: "upload", Volatile: true}),
		func(u *upload) []any { return []any{u.ID} }, unfinished, unfinishedByParent,
		transfersByOrigin, transfersByParent, startedTransfers)

	exampleUpload = Upload{ID: "upl_01890a5d0c1e7000a0000000000000f2", Offset: 0, Length: 6, ExpiresAt: sample.Time}
)

// findUpload returns an upload that has not expired.
func findUpload(v state.View, id urn.ID, now state.Time) (*upload, error) {
	if u, ok := uploads.Find(v, id); ok && now < u.ExpiresAt {
		return u, nil
	}
	return nil, op.NotFound()
}

// createdBy reports whether a caller has begun the upload.
func (u *upload) createdBy(c *op.Caller) bool { return u.Actor == c.Actor() && u.Principal == c.ID }

// ofCreator allows an operation to the creator of an upload, as long as it can write to the parent.
func ofCreator[In any](action string, id func(In) urn.ID) op.Access {
	return op.Or(op.Anyone(action).InHandler("the creator of the upload", fault.NotFound), "only with the write level on the object", func(v *op.View, in In) *op.Decision {
		u, err := findUpload(v.Now, id(in), v.Time)
		if err != nil || !u.createdBy(&v.Caller) {
			return &op.Decision{}
		}
		return new(v.Decide("update", op.Write, op.Object(u.ParentID)))
	})
}

// CreateUploadInput describes a file whose bytes follow.
type CreateUploadInput struct {
	Length       *int64    `json:"length" op:"required,header=Upload-Length,min=0" doc:"the size of the file"`
	ObjectID     urn.ID    `json:"object_id" op:"required,header=Upload-Metadata,id=obj" doc:"the object"`
	Key          string    `json:"key" op:"required,header=Upload-Metadata,content" doc:"the name of the file; in the header, filename replaces it if it is absent"`
	ContentType  string    `json:"content_type,omitempty" op:"header=Upload-Metadata,content,max=255" doc:"the media type; if absent, filetype in the header, or else detected from the first bytes"`
	Metadata     op.JSON   `json:"metadata,omitempty" op:"header=Upload-Metadata,content,max=8KiB" doc:"your own data about the file, a JSON object"`
	UploadKey    UploadKey `json:"upload_key,omitzero" op:"prepared" doc:"the key of the upload"`
	Declared     string    `json:"declared,omitempty" op:"prepared" doc:"key, content type and metadata, encrypted under that key"`
	SealedHeader *string   `json:"sealed_header,omitempty" op:"prepared,schema=2,since=12" doc:"the header Upload-Metadata, encrypted under that key"`
}

// emptyDigest is the SHA-256 of no bytes.
const emptyDigest = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

// CreateUpload begins an upload. One without bytes creates its file at once.
var CreateUpload = op.NewCommand(Uploads, op.Spec[CreateUploadInput, Upload]{
	Name:       "create",
	Since:      feature.Files,
	Schema:     2,
	Summary:    "Begin a resumable upload.",
	Doc:        "The upload must be complete within 20 hours. A principal can have 100 unfinished uploads. A precondition is about the file, and applies only to this request.",
	Route:      "POST /v1/uploads",
	Status:     201,
	Access:     op.May("update", op.Write, func(in CreateUploadInput) op.Target { return op.Object(in.ObjectID) }).Impersonable().InBranches(op.OwnObjects),
	Faults:     intakeFaults,
	Example:    CreateUploadInput{Length: new(int64(6)), ObjectID: sample.Object, Key: "notes/hello.txt"},
	Result:     exampleUpload,
	Undo:       op.Reversible("upload.cancel, or file.delete once the upload has created its file"),
	Options:    []op.Option{op.Tus},
	Alone:      true,
	Versioned:  true,
	Normalize:  func(in *CreateUploadInput) *fault.Fault { return normalizeNew(&in.Key, in.ContentType, in.Metadata) },
	Needs:      keyService,
	NeedsBasis: func(*op.View, any) bool { return true },
	Prepare:    prepareUpload,
}, func(tx *op.Tx, in CreateUploadInput) (Upload, error) {
	if err := checkNewUpload(tx, in); err != nil {
		return Upload{}, err
	}
	u := &upload{
		Upload: Upload{ID: tx.NewID(uploadPrefix), Length: *in.Length, ExpiresAt: tx.Time() + UploadLifetime},
		Actor:  tx.Caller.Actor(), Principal: tx.Caller.ID, Payer: tx.Caller.Accountable(),
		ParentID: in.ObjectID, Declared: in.Declared, Ref: in.UploadKey.Ref,
	}
	if in.SealedHeader != nil {
		u.SealedHeader, u.Credential = *in.SealedHeader, tx.Caller.Credential
	}
	if u.Length == 0 {
		if err := u.finish(tx, declared(tx, in.Key, in.ContentType, in.Metadata), &op.Stored{}); err != nil {
			return Upload{}, err
		}
	}
	uploads.Insert(tx.Tx, u)
	deadline.Set(tx, expiry, string(u.ID), u.ExpiresAt)
	return u.Upload, in.UploadKey.store(tx, in.ObjectID)
})

// prepareUpload draws the key of an upload, and encrypts what the caller has stated about its file.
func prepareUpload(env op.Env, in *CreateUploadInput) (_ string, err error) {
	secret := env.Random(32)
	data, _ := Data{Key: in.Key, ContentType: in.ContentType, Metadata: in.Metadata}.encode() // normalizeNew has tried it
	in.Declared = sealText(secret, declaredLabel, data)
	if header := env.Received().UploadMetadata; header != "" {
		err := env.Glance(func(v *op.View) {
			if feature.UploadCancellation.Enabled(v) {
				in.SealedHeader = new(sealText(secret, headerLabel, []byte(header)))
			}
		})
		if err != nil {
			return "", err
		}
	}
	in.UploadKey, err = wrapKey(env, in.ObjectID, secret)
	return "", err
}

func checkNewUpload(tx *op.Tx, in CreateUploadInput) error {
	s, err := askWritable(tx, in.ObjectID, input(tx, in.Key))
	if err != nil {
		return err
	}
	if err := cmp.Or(s.mayStore(tx.View()), checkSize(tx, *in.Length), quota.CheckUpload(tx, tx.Time(), in.ObjectID, *in.Length)); err != nil {
		return err
	}
	if f := s.checkTag(tx); f != nil {
		return f
	}
	if unfinished.Open(tx, state.After("", unfinished.Space, string(tx.Caller.Accountable()))).Count(tx, maxUnfinished) < maxUnfinished {
		return nil
	}
	fix := "finish one, or wait until one expires" // the text is stored with the result, so it must not change at a released level
	if feature.UploadCancellation.Enabled(tx) {
		fix = "finish one, or find one with upload.list and end it with upload.cancel"
	}
	return fault.New(fault.LimitExceeded, "a principal can have %d unfinished uploads; %s", maxUnfinished, fix).With("limit", int64(maxUnfinished))
}

// finish creates the file of the upload.
func (u *upload) finish(tx *op.Tx, declared op.Text, last *op.Stored) error {
	file, err := attach(tx, u.ParentID, declared, last, u.Ref)
	u.FileID, u.Declared = file.ID, ""
	return err
}

const nonceSize = 12

// The labels of the texts that an upload stores under its key.
const (
	declaredLabel = "weir/upload-declared"
	headerLabel   = "weir/upload-header"
)

// textCipher returns the cipher of one text of an upload. Its key seals nothing else, so the nonce is constant.
func textCipher(secret []byte, label string) cipher.AEAD {
	k := canon.HMAC(secret, []byte(label))
	block, _ := aes.NewCipher(k[:]) // both fail only for other sizes
	aead, _ := cipher.NewGCM(block)
	return aead
}

// sealText encrypts a text under the key of an upload.
func sealText(secret []byte, label string, text []byte) string {
	return base64.StdEncoding.EncodeToString(textCipher(secret, label).Seal(nil, make([]byte, nonceSize), text, nil))
}

// openText reverses sealText.
func openText(secret []byte, label, text string) ([]byte, error) {
	sealed, _ := base64.StdEncoding.DecodeString(text) // Open finds any damage
	return textCipher(secret, label).Open(nil, make([]byte, nonceSize), sealed, nil)
}

// open returns the declared data and the key of the upload.
func (u *upload) open(v *op.View) (data []byte, secret [32]byte, err error) {
	if secret, err = openKey(v, u.Ref); err != nil || u.FileID != "" {
		return nil, secret, err
	}
	data, err = openText(secret[:], declaredLabel, u.Declared)
	return data, secret, err
}

// askDeclared returns the declared data to a command. Unless the cluster seals content, they enter its basis.
func (u *upload) askDeclared(tx *op.Tx) (op.Text, error) {
	q := op.Subject{}.Question("upload", u.Ref)
	open := func(r *op.Rehearsal) ([]byte, error) {
		data, _, err := u.open(r.View)
		return data, err
	}
	if tx.Concealed {
		return op.HiddenText(q, open), nil
	}
	data, err := tx.Ask(q, open)
	return op.PlainText(data), err
}
