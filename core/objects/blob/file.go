package blob

import (
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Data is the data of a version of a file.
type Data struct {
	Key         string `json:"key"`
	Size        int64  `json:"size"`
	ContentType string `json:"content_type"`
	// SHA256 is the digest of the bytes, in lower-case hexadecimal.
	SHA256      string     `json:"sha256"`
	Metadata    op.JSON    `json:"metadata"`
	RetainUntil state.Time `json:"retain_until,omitzero"`
}

// encode returns the canonical form. It fails if the metadata are nested too deeply to be a member of it.
func (d Data) encode() (op.JSON, error) {
	d.Metadata = canon.OrEmptyObject(d.Metadata)
	b, err := op.Marshal(d)
	if err != nil {
		return nil, err
	}
	b, f := canon.Canonical(b)
	if f != nil {
		return nil, fault.Invalid("/metadata", "is nested too deeply")
	}
	return b, nil
}

// decode returns the data that encode has written.
func decode(text []byte) (d Data) {
	_ = op.Unmarshal(text, &d) // see above
	return d
}

// newest returns the newest version of a file.
func newest(v state.View, file *objects.Header) *objects.Version {
	x, _ := objects.FindVersion(v, file.ID, file.Version)
	return x
}

// dataOf returns the data of a version to a command. They are hidden in a cluster that seals content, even if the version is still
// plain, so that the next version is sealed. The commitment cannot name them: a plain copy gets another one in the rehearsal.
// The name includes the file, or equal files without a key would share the answer that seals them.
func dataOf(tx *op.Tx, x *objects.Version) op.Text {
	if x.Sealed() || !objects.SealingOf(tx).On {
		return x.UnmaskedText(tx)
	}
	return op.HiddenText(x.UnmaskedText(tx).Subject().Question("file-plain", string(x.ObjectID)), x.UnmaskedText(tx).Open)
}

// keyOf returns the key in data.
func keyOf(data op.Text) op.Text {
	key, _ := objects.Derive([]string{"file-key"}, func(texts [][]byte) ([]byte, error) { return []byte(decode(texts[0]).Key), nil }, data)
	return key
}

// input returns a member of the input that has the option content.
func input[T ~string | ~[]byte](tx *op.Tx, member T) op.Text { return tx.TextOf([]byte(member)) }

// FactsOf returns the properties of the data of a file that commands need after they were sealed.
func FactsOf(v *op.View, parent urn.ID, k *objects.ContentKey, data []byte) (*objects.FileFacts, error) {
	d := decode(data)
	name, err := digestOf(v.Sealer, parent, d.Key)
	return &objects.FileFacts{Name: name, Bytes: k.Digest([]byte(d.SHA256)), RetainUntil: d.RetainUntil}, err
}

// FollowSealing changes the rows that refer to a plain version of a file before that is sealed.
func FollowSealing(tx *op.Tx, plain *objects.Version, facts *objects.FileFacts) {
	moveContent(tx, plain, facts)
	noteRetention(tx, plain.ObjectID, facts.RetainUntil)
}

// File is a file in a response.
type File struct {
	objects.Object
	ETag uint64 `json:"etag" doc:"the number in the ETag of the key, for If-Match; it never repeats, even if another file takes the key; 0 for a deleted file"`
}

// ETagVersion returns the version in the ETag header of the response.
func (f File) ETagVersion() uint64 { return f.ETag }

// AppendJSON implements op.JSONAppender.
func (f File) AppendJSON(b []byte) []byte {
	b = f.Object.AppendJSON(b)
	return append(strconv.AppendUint(append(b[:len(b)-1], `,"etag":`...), f.ETag, 10), '}')
}

// Columns implements op.Tabular.
func (File) Columns() []string {
	return []string{"data.key", "data.size", "data.content_type", "updated_at", "id"}
}

// TableColumns implements op.Listed.
func (File) TableColumns() []string {
	return []string{"data.key", "origin.outdated?!", "data.size", "data.content_type", "updated_at", "id"}
}

// show returns the file that has the key.
func (s *slot) show(v *op.View, to objects.Recipient) File {
	return File{s.file.Show(v, to), s.etag()}
}

var exampleFile = File{ETag: 1, Object: objects.Object{
	ID: "obj_01890a5d0c1e7000a0000000000000f1", Type: objects.FileType, OwnerID: "alice", Version: 1, Lifecycle: objects.Active,
	CreatedAt: sample.Time, UpdatedAt: sample.Time, CreatedBy: "alice", ParentID: sample.Object,
	Checksum: "5e884898da28047151d0e56f8dc6292773603d0d6aabbdd62a11ef721d1542d8",
	Data: op.JSON(`{"content_type":"text/plain","key":"notes/hello.txt","metadata":{},` +
		`"sha256":"5891b5b522d5df086d0ff0b110fbd9d21bb4fc7163af34d08286a2e846f6be03","size":6}`),
}}

// activeParent returns an object that is not deleted.
func activeParent(v state.View, id urn.ID) (*objects.Header, error) {
	h, ok := objects.Find(v, id)
	if !ok || h.Lifecycle != objects.Active {
		return nil, op.NotFound()
	}
	return h, nil
}

// shownParent is activeParent for a query. In a branch, a proposed deletion hides the files too.
func shownParent(v *op.View, id urn.ID) (*objects.Header, error) {
	h, err := activeParent(v, id)
	if err != nil {
		return nil, err
	}
	if shown, ok := h.InBranch(v); !ok || shown.Lifecycle != objects.Active {
		return nil, op.NotFound()
	}
	return h, nil
}

// find returns the active file with a key and the generation of the key, if the caller can read the file.
func find(v *op.View, parent urn.ID, key string) (h *objects.Header, generation uint64, err error) {
	shown, err := shownParent(v, parent)
	if err != nil {
		return nil, 0, err
	}

	s, err := lookUp(v, parent, key)
	if err != nil {
		return nil, 0, err
	}

	if s.file == nil || !v.Decide("read", op.Read, op.Object(s.file.ID)).Allowed {
		shown.AuditTestedFiles(v)
		return nil, 0, op.NotFound()
	}

	return s.file, s.Generation, nil
}
