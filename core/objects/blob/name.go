package blob

import (
	"bytes"
	"fmt"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// name records the last file that had a key. The file has the key only while it is active and its data contain the key, so a deletion
// or a rename leaves the row as it is.
type name struct {
	ParentID urn.ID `cbor:"1,keyasint"`
	// Digest is the keyed digest of the parent and the key.
	Digest []byte `cbor:"2,keyasint"`
	FileID urn.ID `cbor:"3,keyasint"`
	// Generation counts how often another file has taken the key.
	Generation uint64 `cbor:"4,keyasint,omitempty"`
	// Released is set by Release.
	Released bool `cbor:"5,keyasint,omitempty"`
}

var nameSpace = key.Declare(key.Space{ID: 0xE261, Layer: "objects", Name: "file_name", Forgets: true})

var names = state.NewTable(state.Spec[name]{
	Space:      nameSpace,
	Derived:    true,
	Parts:      func(n *name) []any { return []any{n.ParentID, string(n.Digest)} },
	References: func(n *name, to func(key.Key)) { to(state.Key(key.Object, n.FileID)) },
})

// digestOf returns the digest of a key under the permanent secret of the keyring. The prefix separates these texts from
// identifiers and unique values, which use the same secret.
func digestOf(keys op.Sealer, parent urn.ID, key string) ([]byte, error) {
	sum, err := keys.Login("\x00weir/file/1\x00" + string(parent) + "\x00" + key)
	if err != nil {
		return nil, fmt.Errorf("blob: compute the digest of a key: %w", err)
	}
	return sum[:16], nil
}

// slot is a key of a parent, with its row. file is the active file that has the key, or nil.
type slot struct {
	name
	file *objects.Header
}

// findName returns the row of a digest, or a new one without a file.
func findName(v state.View, parent urn.ID, digest []byte) name {
	if n, ok := names.Find(v, parent, string(digest)); ok {
		return *n
	}
	return name{ParentID: parent, Digest: digest}
}

// nameOf returns the digest of the key of a version to a query; nil if it was erased.
func nameOf(v *op.View, parent urn.ID, x *objects.Version) ([]byte, error) {
	if x.Sealed() {
		return factsOf(x).Name, nil
	}
	return digestOf(v.Sealer, parent, decode(x.Body.Bytes).Key)
}

// factsOf returns the facts of a version, which are empty if it is plain or was erased.
func factsOf(x *objects.Version) objects.FileFacts {
	return optional.Or(x.Body.File, objects.FileFacts{})
}

// askName is nameOf for a command.
func askName(tx *op.Tx, parent urn.ID, x *objects.Version) ([]byte, error) {
	if x.Sealed() {
		return factsOf(x).Name, nil
	}
	return askDigest(tx, parent, keyOf(dataOf(tx, x)))
}

// askDigest is digestOf for a command.
func askDigest(tx *op.Tx, parent urn.ID, key op.Text) ([]byte, error) {
	return tx.Ask(key.Subject().Question("file", string(parent)), func(r *op.Rehearsal) ([]byte, error) {
		plain, err := key.Open(r)
		if err != nil {
			return nil, err
		}
		return digestOf(r.View.Sealer, parent, string(plain))
	})
}

// loadSlot returns the slot of a digest. name is nameOf or askName.
func loadSlot(v state.View, parent urn.ID, digest []byte, name func(x *objects.Version) ([]byte, error)) (*slot, error) {
	s := &slot{name: findName(v, parent, digest)}
	h, ok := objects.Find(v, s.FileID)
	if !ok || h.Lifecycle != objects.Active || s.Released {
		return s, nil
	}
	has, err := name(newest(v, h))
	if bytes.Equal(has, digest) {
		s.file = h
	}
	return s, err
}

// lookUp returns the slot of a key to a query.
func lookUp(v *op.View, parent urn.ID, key string) (*slot, error) {
	digest, err := digestOf(v.Sealer, parent, key)
	if err != nil {
		return nil, err
	}
	return lookUpDigest(v, parent, digest)
}

func lookUpDigest(v *op.View, parent urn.ID, digest []byte) (*slot, error) {
	return loadSlot(v, parent, digest, func(x *objects.Version) ([]byte, error) { return nameOf(v, parent, x) })
}

// ask returns the slot of a key to a command, which gets the digest from its basis.
func ask(tx *op.Tx, parent urn.ID, key op.Text) (*slot, error) {
	digest, err := askDigest(tx, parent, key)
	if err != nil {
		return nil, err
	}
	return askSlot(tx, parent, digest)
}

func askSlot(tx *op.Tx, parent urn.ID, digest []byte) (*slot, error) {
	return loadSlot(tx, parent, digest, func(x *objects.Version) ([]byte, error) { return askName(tx, parent, x) })
}

// askOwn returns the slot of the key that the newest version of a file has.
func askOwn(tx *op.Tx, file *objects.Header) (*slot, error) {
	digest, err := askName(tx, file.ParentID, newest(tx, file))
	if err != nil {
		return nil, err
	}
	return askSlot(tx, file.ParentID, digest)
}

// etagOf returns the ETag of a version of the file that has a key in a generation.
func etagOf(generation, version uint64) uint64 { return generation<<32 | version }

// etag returns the ETag of the key; 0 if no file has it.
func (s *slot) etag() uint64 {
	if s.file == nil {
		return 0
	}
	return etagOf(s.Generation, s.file.Version)
}

// checkTag returns a fault unless the key has a tag of the caller's precondition.
func (s *slot) checkTag(tx *op.Tx) *fault.Fault {
	if f := tx.CheckVersion(s.etag(), 0); f != nil || s.file == nil {
		return f
	}

	return s.file.CheckView(tx, s.etag())
}

var keyTaken = fault.Reason("file-key-taken", "another file of the object has this key; rename or delete that file first")

// take gives the key to a file, unless another one has it.
func (s *slot) take(tx *op.Tx, file *objects.Header) error {
	if s.file != nil && s.file.ID != file.ID {
		return fault.New(fault.AlreadyExists, "%s", keyTaken)
	}
	s.file = file
	if s.FileID == file.ID && !s.Released {
		return nil
	}
	if s.FileID != "" && s.FileID != file.ID {
		s.Generation++
	}
	s.FileID, s.Released = file.ID, false
	names.Put(tx.Tx, &s.name)
	return nil
}

// IsTaken reports whether an error is that for a key that another file has.
func IsTaken(err error) bool {
	f, ok := fault.Of(err)
	return ok && f.Detail == keyTaken
}

// Release frees the key of a file, so that a rollback can exchange the keys of several. The command must then give the file a
// key, delete it, or be undone. Release ignores other objects.
func Release(tx *op.Tx, id urn.ID) {
	h, ok := objects.Find(tx, id)
	if !ok || !h.IsFile() || h.Lifecycle != objects.Active {
		return
	}
	if s, err := askOwn(tx, h); err == nil && s.FileID == id { // an error rejects the whole command
		s.Released = true
		names.Put(tx.Tx, &s.name)
	}
}

// TakeKey gives a file its key after a restore or a rollback, unless another file has it.
func TakeKey(tx *op.Tx, c *objects.Mutation) error {
	if c.After.Lifecycle != objects.Active {
		return nil
	}
	s, err := askOwn(tx, c.After)
	if err != nil {
		return err
	}
	return s.take(tx, c.After)
}
