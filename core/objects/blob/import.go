package blob

import (
	"encoding/hex"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxImportedData leaves room for the key, the media type and the metadata of a partner's file.
const maxImportedData = 16 << 10

// ParseImported returns the data of a partner's file; false unless a file of this cluster could have them.
func ParseImported(text []byte) (d Data, ok bool) {
	if len(text) > maxImportedData || op.Unmarshal(text, &d) != nil {
		return d, false
	}

	key := d.Key
	isDigest := len(d.SHA256) == 64 && strings.Trim(d.SHA256, "0123456789abcdef") == ""
	isObject := len(d.Metadata) == 0 || d.Metadata[0] == '{'
	isSize := d.Size >= 0 && d.Size <= canon.MaxInt

	return d, normalizeNew(&key, d.ContentType, d.Metadata) == nil && key == d.Key && d.ContentType != "" &&
		isDigest && isObject && isSize
}

// ImportedFacts are the objects.FileFacts of a partner's file in the input of a command. They have no retention, since
// the partner can withdraw the file.
type ImportedFacts struct {
	Name  op.PartID `json:"name" doc:"the keyed digest of the parent and the key"`
	Bytes op.PartID `json:"bytes" doc:"the digest of the SHA-256 under the key of the file"`
}

// ImportedFactsOf returns the facts of a partner's file under its key.
func ImportedFactsOf(v *op.View, parent urn.ID, k *objects.ContentKey, data []byte) (*ImportedFacts, error) {
	facts, err := FactsOf(v, parent, k, data)
	if err != nil {
		return nil, err
	}

	return &ImportedFacts{Name: op.PartID(facts.Name), Bytes: op.PartID(facts.Bytes)}, nil
}

// Stored returns the facts for a version.
func (f *ImportedFacts) Stored() *objects.FileFacts {
	return &objects.FileFacts{Name: f.Name[:], Bytes: f.Bytes[:]}
}

// AreBytesOf reports whether a version of a file has these bytes already.
func (f *ImportedFacts) AreBytesOf(v state.View, file urn.ID) bool {
	_, ok := state.First(contents.Under(v, file, hex.EncodeToString(f.Bytes[:])))

	return ok
}

// Holder returns the active file of an import that has the key; nil if there is none.
func (f *ImportedFacts) Holder(tx *op.Tx, parent urn.ID) *objects.Header {
	return f.slot(tx, parent).file
}

func (f *ImportedFacts) slot(tx *op.Tx, parent urn.ID) *slot {
	s, _ := askSlot(tx, parent, f.Name[:]) // it asks nothing about sealed versions

	return s
}

// Attach gives the newest version of an imported file its key, which no other file may have. Unless t is nil, it also
// gives it the bytes of that complete transfer.
func (f *ImportedFacts) Attach(tx *op.Tx, file *objects.Header, t *Transfer) error {
	if t != nil {
		digest := hex.EncodeToString(f.Bytes[:])
		contents.Insert(tx.Tx, &content{FileID: file.ID, Digest: digest, Version: file.Version, Ref: t.Ref})
		uploads.Delete(tx.Tx, uploads.Key(t.ID))
		deadline.Set(tx, expiry, string(t.ID), 0)
	}

	return f.slot(tx, file.ParentID).take(tx, file)
}
