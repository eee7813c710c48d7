package objects

import (
	"iter"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// FileType is the type of files. Objects from before the name was reserved can have it too, so use Header.IsFile.
const FileType = reservedPrefix + "file"

// IsFile reports whether the object is a file of another object.
func (h *Header) IsFile() bool { return h.ParentID != "" }

// ParentSpace is the key space of the index that lists the files of an object, including deleted ones. Files are in no other index.
var ParentSpace = key.Declare(key.Space{ID: 0xE260, Layer: "objects", Name: "object_parent"})

var byParent = state.IndexOn(ParentSpace, func(h *Header) []any {
	if !h.IsFile() {
		return nil
	}
	return []any{h.ParentID, h.ID}
})

// AnyFile reports whether an object has a file. It decodes no row.
func AnyFile(v state.View) bool {
	return byParent.Open(v, state.Range{Prefix: state.Key(ParentSpace)}).Count(v, 1) > 0
}

// WithFiles returns the objects that have files, each with a position after which another walk can continue.
func WithFiles(v state.View, after key.Key) iter.Seq2[key.Key, *Header] {
	return func(yield func(key.Key, *Header) bool) {
		for {
			file, ok := state.First(byParent.Scan(v, state.Range{Prefix: state.Key(ParentSpace), After: after}))
			if !ok {
				return
			}
			after = append(FilesPrefix(file.ParentID), 0xFF) // after all of its files
			parent, _ := Find(v, file.ParentID)
			if !yield(after, parent) {
				return
			}
		}
	}
}

// Granting returns the object whose owner, shares and relationships give access to an object: the parent of a file, otherwise the object itself.
func Granting(v state.View, id urn.ID) urn.ID {
	if h, ok := Find(v, id); ok && h.ID == id && h.IsFile() {
		return h.ParentID
	}
	return id
}

// Granting is the function Granting for a header. It returns an empty one if the state lacks the parent.
func (h *Header) Granting(v state.View) *Header {
	if !h.IsFile() {
		return h
	}

	return state.OrZero(Find(v, h.ParentID))
}

// FactParent is the member with the parent in the metadata of audit entries about a file.
const FactParent = "parent_id"

// inherit gives a file the owner, the organization and the home of its parent.
func (h *Header) inherit(parent *Header) {
	h.OwnerID, h.OfferedBy, h.OrgID, h.HomeID = parent.OwnerID, parent.OfferedBy, parent.OrgID, parent.HomeID
}

// withoutInherited returns a header without the properties that a file inherits. They are neither stored nor audited nor rolled back,
// so a change of the parent writes nothing for its files.
func (h *Header) withoutInherited() *Header {
	if !h.IsFile() {
		return h
	}
	file := *h
	file.inherit(&Header{})
	return &file
}

// CreateFile creates a file of an object. The caller checks the rights and the data.
func (h *Header) CreateFile(tx *op.Tx, data op.Text) (*Header, error) {
	file := newHeader(tx, tx.NewID(urn.PrefixObject), FileType, "", "")
	file.ParentID = h.ID
	file.inherit(h)
	return file, commit(tx, &Mutation{Effect: change.Create, Path: change.Request, After: file, Content: data, reason: op.PlainText([]byte(created))})
}

// UpdateFile writes a new version of an active file. The caller checks the rights and the data.
func (h *Header) UpdateFile(tx *op.Tx, data op.Text) error {
	c := changeOf(h, change.Request, change.Update)
	c.Content = data
	return commit(tx, c)
}

// PatchFile is UpdateFile for data that result from a merge patch of the metadata, which may be empty.
func (h *Header) PatchFile(tx *op.Tx, data, patch op.Text) error {
	c := changeOf(h, change.Request, change.Update)
	c.Content, c.Patch = data, &patch
	return commit(tx, c)
}

// AddUpload adds the size of an upload to Header.Bytes of a file, after the version that it wrote.
func (h *Header) AddUpload(tx *op.Tx, size int64) error {
	c := changeOf(h, change.Request, change.Upload)
	h.Bytes += uint64(size)
	return commit(tx, c)
}

// Show returns the newest version of an object as a response.
func (h *Header) Show(v *op.View, to Recipient) Object { return newObject(v, h, current(v, h), to) }

// FileFacts are the properties of a sealed version of a file that commands can read.
type FileFacts struct {
	// Name is the keyed digest of the parent and the key. Bytes is a digest of the SHA-256 under the content key.
	Name        []byte     `cbor:"1,keyasint,omitempty"`
	Bytes       []byte     `cbor:"2,keyasint,omitempty"`
	RetainUntil state.Time `cbor:"3,keyasint,omitempty"`
}

// fileFacts returns nil unless the object is a file.
func (h *Header) fileFacts(v *op.View, k *ContentKey, data []byte) (*FileFacts, error) {
	if !h.IsFile() {
		return nil, nil
	}
	return state.Wired[Wiring](v).FileFacts(v, h.ParentID, k, data)
}

// RetainUntil returns the member retain_until of a version of a file; 0 if it has none.
func (x *Version) RetainUntil() (until state.Time) {
	if x.Body.File != nil {
		return x.Body.File.RetainUntil
	}
	if !x.Sealed() {
		_ = op.Unmarshal(canon.Peek(x.Body.Bytes, "retain_until"), &until) // it fails for an absent member
	}
	return until
}

var retained = fault.Reason("file-retained", "the file is retained, so it cannot be changed, renamed, deleted or rolled back; wait until retain_until has passed")

// CheckRetention returns the fault legal-hold for a file whose retain_until is after a time.
func (h *Header) CheckRetention(v state.View, at state.Time) *fault.Fault {
	if !h.IsFile() {
		return nil
	}
	until := current(v, h).RetainUntil()
	if until <= at {
		return nil
	}
	return fault.New(fault.LegalHold, "%s", retained).With("retain_until", until.String())
}

// CheckRetained is CheckRetention as a Check.
func CheckRetained(tx *op.Tx, c *Mutation) error {
	return c.After.CheckRetention(tx, tx.Time()).ErrorOrNil()
}
