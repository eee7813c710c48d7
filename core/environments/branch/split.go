package branch

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// CodeSplit is the code of the finding for a Split.
const CodeSplit = "command-split"

// Split is a command of which a merge takes one change, and leaves out another.
type Split struct {
	// Index is the item that is merged, and LeftOut the object whose change is not.
	Index   int
	LeftOut urn.ID
}

// maxSplits is the number of commands that Splits reports.
const maxSplits = 20

// Splits returns the commands that a merge or its dry run takes only in part, as far as the caller can see them.
func Splits(v *op.View, in MergeInput, out Merged) (splits []Split) {
	home := objects.HomeOf(in.ID)
	s := &splitter{trail: newTrail(v, home), taken: map[urn.ID]bool{}, seen: map[uint64]bool{}}
	for i, r := range out.Items {
		s.taken[r.ID] = r.Allowed && r.Result != Rejected && in.Items[i].Resolve != ResolveOriginal
	}

	for i, r := range out.Items {
		if !s.taken[r.ID] || len(splits) == maxSplits {
			continue
		}

		h, ok := objects.NewestDraftOf(v, r.ID, home)
		if r.Result == Created {
			h, ok = objects.Find(v, r.ID)
		}

		if !ok {
			continue
		}

		if id := s.leftOutWith(h); id != "" {
			splits = append(splits, Split{Index: i, LeftOut: id})
		}
	}

	return splits
}

// splitter is one call of Splits.
type splitter struct {
	*trail
	// taken has each item, and whether all of its change is merged. seen has the commands that were examined.
	taken map[urn.ID]bool
	seen  map[uint64]bool
}

// leftOutWith returns an object that the merge leaves out, and that a command has changed together with another one.
func (s *splitter) leftOutWith(h *objects.Header) urn.ID {
	writes, _ := h.Writes(s.v)
	for _, x := range writes {
		e, together := s.entryOf(x)
		if e == nil || s.seen[e.Revision] {
			continue
		}

		s.seen[e.Revision] = true
		for _, other := range together {
			if id := s.leftOut(other); id != "" {
				return id
			}
		}
	}

	return ""
}

// leftOut returns the ID in the diff of a draft or a new object whose change is not live; empty for others.
func (s *splitter) leftOut(stored urn.ID) urn.ID {
	h, ok := objects.Find(s.v, stored)
	if !ok || h.IsFile() {
		return ""
	}

	id := h.ID
	if h.IsDraft() {
		id = h.OriginalID
	}

	taken, isItem := s.taken[id]
	if taken || h.IsMerged(s.v) {
		return ""
	}

	if isItem || h.IsRejected(s.v) || s.proposes(id, h) {
		return id
	}

	return ""
}

// proposes reports whether the diff still lists a draft or a new object.
func (s *splitter) proposes(id urn.ID, h *objects.Header) bool {
	p, ok := findProposal(s.v, s.home, id)
	if !ok || p.object.ID != h.ID {
		return false
	}

	if p.original == nil || s.v.Mask(h.ID) != nil || !objects.HasReadScope(s.v, id) { // the content must not decide
		return true
	}

	_, proposes, err := h.CompareDraft(s.v, p.original)

	return proposes && err == nil
}
