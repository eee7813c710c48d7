package blob

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Spaces returns the key spaces of the rows that Verify checks, in order.
func Spaces() []key.Space { return []key.Space{key.Object, key.ObjectVersion, nameSpace} }

// Exist reports whether the cluster has a file. It looks at two tables, so that the loss of one does not hide the files from Verify.
func Exist(v state.View) bool {
	return objects.AnyFile(v) || names.Open(v, state.Range{Prefix: names.Key()}).Count(v, 1) > 0
}

// Verify compares a row with the other rows of its file. It returns the file and the difference, which is empty if there is none.
func Verify(v *op.View, row any) (file urn.ID, problem string) {
	switch x := row.(type) {
	case *objects.Header:
		if x.IsFile() && objects.CheckErased(v.Now, x.ID) == nil {
			return x.ID, verifyHeader(v, x)
		}
	case *objects.Version:
		if h, ok := objects.Find(v, x.ObjectID); ok && h.IsFile() && objects.CheckErased(v.Now, h.ID) == nil {
			return h.ID, verifyVersion(v, x)
		}
	case *name:
		if h, ok := objects.Find(v, x.FileID); !ok || h.ParentID != x.ParentID {
			return x.FileID, "a key of " + string(x.ParentID) + " refers to it, but it is not a file of that object"
		}
	}
	return "", ""
}

// verifyVersion checks that a version has its bytes. While earlier content is being sealed, that would need its key.
func verifyVersion(v *op.View, x *objects.Version) (problem string) {
	if s := objects.SealingOf(v); s.On && !s.Complete {
		return ""
	}
	// Uploads have no history, and sealing changes their digests together with the versions.
	if current, ok := objects.FindVersion(v.Now, x.ObjectID, x.Number); ok {
		x = current
	}
	if _, ok := findContent(v, x, ""); !ok {
		return "no upload has the bytes of one of its versions"
	}
	return ""
}

// verifyHeader checks the stored header of a file. It needs the keyring to check the key.
func verifyHeader(v *op.View, h *objects.Header) (problem string) {
	if parent, ok := objects.Find(v, h.ParentID); !ok || parent.IsFile() || parent.IsImport() != h.IsImport() {
		return "its parent does not exist, or cannot have files"
	}
	if h.Type != objects.FileType || h.OwnerID+h.OfferedBy+h.OrgID+h.HomeID != "" {
		return "it is a file, but has another type, or an owner, an organization or a home of its own"
	}
	if h.Lifecycle != objects.Active || v.Sealer == nil {
		return ""
	}
	digest, _ := nameOf(v, h.ParentID, newest(v, h)) // without one, it is not found
	if s, err := lookUpDigest(v, h.ParentID, digest); err != nil || s.file == nil || s.FileID != h.ID {
		return "it is not found by its key"
	}
	return ""
}
