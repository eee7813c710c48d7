package blob

import (
	"encoding/hex"
	"iter"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// UploadLifetime is the time after which an upload cannot be completed. Nodes keep unreferenced chunks four hours longer.
const UploadLifetime = 20 * state.Hour

// content ties the bytes of one upload to a file. A version finds them by its digest, so a restore or a rollback copies only data.
type content struct {
	FileID urn.ID `cbor:"1,keyasint"`
	// Digest is the SHA-256 if the version is plain, and otherwise objects.FileFacts.Bytes in hexadecimal.
	Digest string `cbor:"2,keyasint"`
	// Version is the version that the upload wrote.
	Version uint64 `cbor:"3,keyasint"`
	// Ref names the content key and the parts of the upload.
	Ref string `cbor:"4,keyasint"`
}

var contents = state.TableOn(key.Declare(key.Space{ID: 0xE268, Layer: "objects", Name: "file_content", Volatile: true}),
	func(c *content) []any { return []any{c.FileID, c.Digest, c.Version} })

// digestOfBytes returns content.Digest for a version.
func digestOfBytes(x *objects.Version) string {
	if x.Sealed() {
		return hex.EncodeToString(factsOf(x).Bytes)
	}
	return decode(x.Body.Bytes).SHA256
}

// findContent returns the newest upload with the bytes of a version, so uploading the same bytes again repairs all their versions.
// Until sealing is complete, the version of the upload can have the other form.
func findContent(v *op.View, x *objects.Version, sha256 string) (found *content, ok bool) {
	digests := []string{digestOfBytes(x)}
	if s := objects.SealingOf(v); s.On && !s.Complete {
		if k, ok := objects.OpenContentKey(v, string(x.ObjectID)); ok {
			digests = []string{sha256, hex.EncodeToString(k.Digest([]byte(sha256)))}
		}
	}
	for _, digest := range digests {
		if c, ok := state.First(contents.Before(v.Now, "", x.ObjectID, digest)); ok && (found == nil || c.Version > found.Version) {
			found = c
		}
	}
	return found, found != nil
}

// moveContent replaces the SHA-256 in the row of the upload that wrote a version, if there is one.
func moveContent(tx *op.Tx, plain *objects.Version, facts *objects.FileFacts) {
	k := contents.Key(plain.ObjectID, digestOfBytes(plain), plain.Number)
	if c, ok := contents.Get(tx, k); ok {
		contents.Delete(tx.Tx, k)
		c.Digest = hex.EncodeToString(facts.Bytes)
		contents.Insert(tx.Tx, c)
	}
}

// Part is a piece of an upload whose chunks must be kept.
type Part struct {
	Ref    string    `cbor:"1,keyasint"`
	Offset uint64    `cbor:"2,keyasint"`
	ID     op.PartID `cbor:"3,keyasint"`
	Size   int64     `cbor:"4,keyasint"`
	// Revision is the revision that added the part. The parts of one revision have different offsets.
	Revision uint64 `cbor:"5,keyasint"`
	// Versions counts the cold versions in a pack.
	Versions int `cbor:"6,keyasint,omitempty"`
}

var (
	partsByID = state.IndexOn(key.Declare(key.Space{ID: 0xE26A, Layer: "objects", Name: "file_part_id", Volatile: true}),
		func(p *Part) []any { return []any{string(p.ID[:])} })
	partsByRevision = state.IndexOn(key.Declare(key.Space{ID: 0xE26B, Layer: "objects", Name: "file_part_revision", Volatile: true}),
		func(p *Part) []any { return []any{p.Revision, p.Offset} })
	parts = state.TableOn(key.Declare(key.Space{ID: 0xE269, Layer: "objects", Name: "file_part", Volatile: true}),
		func(p *Part) []any { return []any{p.Ref, p.Offset} }, partsByID, partsByRevision)
)

// PartsAfter returns the parts that were added after a revision, oldest first. It includes the parts of unfinished uploads.
func PartsAfter(v state.View, revision uint64) iter.Seq[*Part] {
	space := partsByRevision.Space
	return partsByRevision.Scan(v, state.Range{Prefix: state.Key(space), After: state.Key(space, revision+1)})
}

// HasPart reports whether the state refers to a part.
func HasPart(v state.View, id [16]byte) bool {
	_, ok := state.First(partsByID.Under(v, string(id[:])))
	return ok
}

// RefOfPart returns the reference of the upload, body or pack that has a part; empty if there is none.
func RefOfPart(v state.View, id [16]byte) string {
	return state.OrZero(partsByID.Find(v, string(id[:]))).Ref
}

// Refs returns the references of all files and unfinished uploads, each with its ID. It reads whole tables.
func Refs(v state.View) iter.Seq2[string, urn.ID] {
	return func(yield func(string, urn.ID) bool) {
		for c := range contents.Under(v) {
			if !yield(c.Ref, c.FileID) {
				return
			}
		}
		for u := range uploads.Under(v) {
			if u.FileID == "" && !yield(u.Ref, u.ID) {
				return
			}
		}
	}
}

// backend is the name of the store that has all chunks.
type backend struct {
	Name string `cbor:"1,keyasint"`
}

var backends = state.SingleRow[backend](key.Declare(key.Space{ID: 0xE26C, Layer: "objects", Name: "file_backend", Volatile: true}))

// Backend returns the name of the store that has the chunks; empty before the first file.
func Backend(v state.View) string {
	return state.OrZero(backends.Find(v)).Name
}

var (
	tooOld       = fault.Reason("upload-too-old", "the upload began more than 20 hours ago; start it again")
	otherBackend = fault.Reason("file-backend-differs", "this node stores files in another backend than the cluster; correct its setting --files")
)

// addParts makes the state refer to the parts of a body, and charges them to a principal.
func addParts(tx *op.Tx, ref string, body *op.Stored, payer urn.ID) error {
	if tx.Time()-body.Began > UploadLifetime {
		return fault.New(fault.RequestTimeout, "%s", tooOld)
	}
	switch name := Backend(tx); {
	case name == "":
		backends.Insert(tx.Tx, &backend{body.Backend})
	case name != body.Backend:
		return fault.New(fault.DependencyUnavailable, "%s", otherBackend)
	}
	offset := body.Offset
	for _, p := range body.Parts {
		parts.Put(tx.Tx, &Part{Ref: ref, Offset: uint64(offset), ID: p.ID, Size: p.Size, Revision: tx.Revision()})
		offset += p.Size
	}
	growth.FileBytes.ChargeAccount(tx.Tx, growth.Account{Owner: payer, Public: tx.Caller.Public()}, int(offset-body.Offset))
	return nil
}

// UploadKey carries the key of an upload in a prepared member.
type UploadKey struct {
	Ref      string        `json:"ref" op:"required,min=32,max=32" doc:"32 random hexadecimal digits"`
	Envelope keys.Envelope `json:"envelope" doc:"the key"`
}

const keyBinding = objects.UploadKeyBinding

// keyOwner returns the owner whose data key protects the files of an object.
func keyOwner(v state.View, parent urn.ID) keys.Owner {
	h := state.OrZero(objects.Find(v, parent))
	return keys.Owner{PrincipalID: h.OwnerID, OrgID: h.OrgID}
}

// wrapKey encrypts the key of a new upload to an object.
func wrapKey(env op.Env, parent urn.ID, secret []byte) (k UploadKey, err error) {
	var owner keys.Owner
	if err := env.Glance(func(v *op.View) { owner = keyOwner(v, parent) }); err != nil {
		return k, err
	}
	return wrapFor(env, owner, secret)
}

func wrapFor(env op.Env, owner keys.Owner, secret []byte) (k UploadKey, err error) {
	k.Ref = hex.EncodeToString(env.Random(16))
	k.Envelope, err = op.Use[keys.Service](env).Wrap(env, owner, keyBinding+k.Ref, secret)
	return k, err
}

// store adds the key to the table of content keys.
func (k *UploadKey) store(tx *op.Tx, parent urn.ID) error {
	return k.storeFor(tx, keyOwner(tx, parent))
}

func (k *UploadKey) storeFor(tx *op.Tx, owner keys.Owner) error {
	wrapped, err := k.Envelope.Accept(tx, owner)
	if err == nil {
		objects.PutWrappedKey(tx, k.Ref, wrapped)
	}
	return err
}

// openKey returns the key of an upload.
func openKey(v *op.View, ref string) (secret [32]byte, err error) {
	wrapped, ok := objects.WrappedKey(v.Now, ref)
	if !ok {
		return secret, op.NotFound()
	}
	plain, err := op.UseIn[keys.Service](v).Unwrap(v.Context, wrapped, keyBinding+ref)
	copy(secret[:], plain)
	return secret, err
}
