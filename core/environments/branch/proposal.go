// Package branch reviews the changes in a branch, and merges them into the live data.
package branch

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Ops are the operations on environments, with the review and the merge of branches.
var Ops = environments.Ops

// The kinds of changes.
const (
	Created = "created"
	Changed = "changed"
	Deleted = "deleted"
)

// proposal is a new object of a branch, or an open draft.
type proposal struct {
	object *objects.Header
	// original is nil for a new object.
	original *objects.Header
}

// findProposal returns the new object with an ID, or the draft of the object with that ID, if the caller reads it.
func findProposal(v *op.View, home, id urn.ID) (p proposal, ok bool) {
	h, exists := objects.Find(v, id)
	switch {
	case !exists || h.ID != id || h.IsFile() || h.IsDraft():
		return p, false
	case h.HomeID == home:
		p.object, ok = h, h.Lifecycle == objects.Active
	default:
		p.original = h
		p.object, ok = objects.FindDraft(v, home, id)
	}
	return p, ok && v.Decide("read", op.Read, op.Object(p.object.ID)).Allowed
}

// change returns the kind of the change.
func (p proposal) change() string {
	switch {
	case p.original == nil:
		return Created
	case p.object.Deletes:
		return Deleted
	}
	return Changed
}

// state returns a text that differs after each change of the object, its files or its original. cascades is set if the review shows
// that a deletion cascades.
func (p proposal) state(cascades bool) string {
	text := fmt.Append(nil, p.object.ID, " ", p.object.Version, p.object.FilesVersion, cascades)
	if h := p.original; h != nil {
		text = fmt.Append(text, " ", h.Version, h.FilesVersion, " ", h.Lifecycle)
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:16])
}

// hasHiddenFiles reports whether a rule hides a file of a new object from the caller, or a part of its metadata. It reads at most
// limit files.
func (p proposal) hasHiddenFiles(v *op.View, limit int) bool {
	if p.original != nil || !rules.AnyDenies(v.Now) && !rules.Redacts(v.Now) {
		return false
	}
	for file := range objects.FilesAfter(v, p.object.ID, "") {
		state.Charge(v.Now, state.RecordWork)
		if file.Lifecycle == objects.Active && (!v.Decide("read", op.Read, op.Object(file.ID)).Allowed || v.Mask(file.ID) != nil) {
			return true
		}
		limit--
		if limit == 0 {
			break
		}
	}
	return false
}

// checkBranch returns an error unless an environment is a branch.
func checkBranch(e *environments.Environment) error {
	if !e.Branch {
		return fault.New(fault.PreconditionFailed, "the environment is not a branch; list its objects with environment.objects, and keep them with environment.promote")
	}
	return nil
}
