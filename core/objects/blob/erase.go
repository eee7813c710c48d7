package blob

import (
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The functions in this file remove rows of erased objects. Those with a budget report whether they are done; if not, the budget is used up.

// RemoveBytes destroys the keys of all bytes of a file, and leaves their chunks to the collectors.
func RemoveBytes(tx *op.Tx, file urn.ID, b *objects.Budget) bool {
	for c, ok := state.First(contents.Under(tx, file)); ok; c, ok = state.First(contents.Under(tx, file)) {
		if !removeUpload(tx, c.Ref, b) {
			return false
		}
		contents.Delete(tx.Tx, contents.Key(c.FileID, c.Digest, c.Version))
	}
	return true
}

// RemoveUploads deletes the unfinished uploads to an object.
func RemoveUploads(tx *op.Tx, parent urn.ID, b *objects.Budget) bool {
	for u, ok := state.First(unfinishedByParent.Under(tx, parent)); ok; u, ok = state.First(unfinishedByParent.Under(tx, parent)) {
		if !removeUpload(tx, u.Ref, b) {
			return false
		}
		uploads.Delete(tx.Tx, uploads.Key(u.ID))
		deadline.Set(tx, expiry, string(u.ID), 0)
	}
	return true
}

func removeUpload(tx *op.Tx, ref string, b *objects.Budget) bool {
	if !b.Spend(2 * objects.RowWrite) {
		return false
	}
	objects.DestroyContentKey(tx, ref)
	for _, p := range state.Take(parts.Under(tx, ref), max(int(*b), 0)/objects.RowWrite+2) { // more than the budget allows
		if !b.Spend(objects.RowWrite) {
			return false
		}
		parts.Delete(tx.Tx, parts.Key(p.Ref, p.Offset))
	}
	return true
}

// RemoveNames removes the digests of the keys of one file, or of all files of an object, after the row with the key *after.
// It advances that key.
func RemoveNames(tx *op.Tx, erased *objects.Header, after *key.Key, b *objects.Budget) bool {
	parent := erased.ID
	if erased.IsFile() {
		parent = erased.ParentID
	}
	for _, n := range state.Take(names.Scan(tx, state.Range{Prefix: names.Key(parent), After: *after}), max(int(*b), 0)+1) {
		if !b.Spend(1) {
			return false
		}
		state.Charge(tx, state.RecordWork/2)
		*after = names.Key(parent, string(n.Digest))
		if !erased.IsFile() || n.FileID == erased.ID {
			*b -= objects.RowWrite
			names.PutWithoutHistory(tx.Tx, *after, nil)
		}
	}
	return true
}

// RemoveName removes the digest of the key in a sealed version of a file, unless another file has taken the key since.
func RemoveName(tx *op.Tx, file *objects.Header, x *objects.Version) {
	state.Charge(tx, state.RecordWork/2)
	if n := findName(tx, file.ParentID, factsOf(x).Name); n.FileID == file.ID {
		names.PutWithoutHistory(tx.Tx, names.Key(n.ParentID, string(n.Digest)), nil)
	}
}
