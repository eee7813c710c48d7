package branch

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// CodeSplit is the code of the finding for a Split.
const CodeSplit = "command-split"

// Split is a command of which a merge takes one change, and leaves out another.
type Split struct {
	// Index is the item that is merged, and LeftOut the object whose change is not. They are the same object if some
	// of its fields lose a conflict. LeftOut is empty if the item has older commands that were not examined.
	Index   int
	LeftOut urn.ID
}

// Finding describes the split for a merge in which its item has an ID.
func (s Split) Finding(id urn.ID) op.GuardFinding {
	format := "one command has changed %s together with " + string(s.LeftOut) + ", whose change the merge leaves out"
	switch s.LeftOut {
	case id:
		format = "one command has changed several fields of %s, and the merge leaves out some"
	case "":
		format = "the older commands that have changed %s were not examined, and the merge may leave out a part of one"
	}

	return op.GuardFinding{
		Code:     CodeSplit,
		Pointer:  fmt.Sprintf("/items/%d", s.Index),
		Detail:   fmt.Sprintf(format, id),
		Fix:      "if they belong together, merge both changes or neither",
		ObjectID: s.LeftOut,
	}
}

// maxSplits is the number of commands that Splits reports.
const maxSplits = 20

// Splits returns the commands that a merge or its dry run takes only in part, as far as the caller can see them.
func Splits(v *op.View, in MergeInput, out Merged) (splits []Split) {
	s := &splitter{
		trail: newTrail(v, objects.HomeOf(in.ID)),
		taken: map[urn.ID]bool{}, seen: map[uint64]bool{}, overruled: map[uint64]urn.ID{}, hasMore: map[urn.ID]bool{},
	}

	kept := make([][]keptWrite, len(out.Items))
	for i, r := range out.Items {
		kept[i], s.taken[r.ID] = s.keptWrites(r, in.Items[i].Resolve)
	}

	for i, r := range out.Items {
		if len(splits) == maxSplits {
			break
		}

		if id := s.leftOutWith(r.ID, kept[i]); id != "" {
			splits = append(splits, Split{Index: i, LeftOut: id})
		}
	}

	if i := slices.IndexFunc(out.Items, s.isUnexamined); i >= 0 && s.leavesOutAny(in) {
		splits = append(splits, Split{Index: i})
	}

	return splits
}

func (s *splitter) isUnexamined(r MergeResult) bool { return s.hasMore[r.ID] && s.taken[r.ID] }

// leavesOutAny reports whether the merge leaves out a change that the caller sees, or may overrule one.
func (s *splitter) leavesOutAny(in MergeInput) bool {
	if slices.ContainsFunc(in.Items, func(i Item) bool { return !s.taken[i.ID] || i.Resolve == ResolveOriginal }) {
		return true
	}

	ids, more := candidates(s.v, s.home, "")

	return more || slices.ContainsFunc(ids, func(id urn.ID) bool {
		op.TurnOf(s.v).Yield()
		p, ok := findProposal(s.v, s.home, id)

		return ok && !s.taken[id] && s.proposes(id, p.object)
	})
}

// splitter is one call of Splits.
type splitter struct {
	*trail
	// taken has each item, and whether it is merged, apart from its conflicts. seen has the examined commands.
	taken map[urn.ID]bool
	seen  map[uint64]bool
	// overruled has the commands with a change that loses a conflict, and the object of that change.
	overruled map[uint64]urn.ID
	// hasMore has the items with writes before the examined ones.
	hasMore map[urn.ID]bool
}

// keptWrite is a version of which the merge takes some changes.
type keptWrite struct {
	// command is 0 if the caller cannot see it. together are its objects.
	command  uint64
	together []urn.ID
	// isPartial reports that other changes of the version lose a conflict.
	isPartial bool
}

// keptWrites returns the writes that the merge of an item takes, and notes those that it overrules. It returns false
// if the merge takes nothing of the item.
func (s *splitter) keptWrites(r MergeResult, resolve string) (kept []keptWrite, taken bool) {
	if !r.Allowed || r.Result == Rejected {
		return nil, false
	}

	h, ok := objects.NewestDraftOf(s.v, r.ID, s.home)
	if r.Result == Created {
		h, ok = objects.Find(s.v, r.ID)
	}

	if !ok {
		return nil, true
	}

	writes, more := h.Writes(s.v)
	s.hasMore[r.ID] = more

	var outcomes map[uint64]objects.Outcome
	if resolve == ResolveOriginal && r.Result != Created && r.Result != Deleted {
		if outcomes, ok = s.outcomesOf(h, r, writes); !ok {
			return nil, false
		}
	}

	for _, x := range writes {
		w := keptWrite{isPartial: outcomes[x.Number].Lost}
		if e, together := s.entryOf(x); e != nil && len(together) > 0 {
			w.command = e.Revision
			w.together = together
		}

		if w.isPartial && w.command != 0 {
			s.overruled[w.command] = r.ID
		}

		if outcomes == nil || outcomes[x.Number].Kept {
			kept = append(kept, w)
		}
	}

	return kept, true
}

// outcomesOf returns the outcomes of the writes to a draft whose original wins the conflicts. It returns false if the
// whole draft loses, or if its content must not decide.
func (s *splitter) outcomesOf(
	draft *objects.Header, r MergeResult, writes []*objects.Version,
) (map[uint64]objects.Outcome, bool) {
	original, ok := objects.Find(s.v, r.ID)
	if !ok || draft.Deletes || original.Lifecycle != objects.Active || !objects.HasReadScope(s.v, r.ID) {
		return nil, false
	}

	live := original.Version
	if r.Result == Changed {
		live = min(live, r.Version-1)
	}

	outcomes, err := draft.OutcomesAgainst(s.v, live, writes)

	return outcomes, err == nil
}

// leftOutWith returns an object of which the merge leaves out a change that belongs to one of the kept writes of an
// item. It can be the object of the item.
func (s *splitter) leftOutWith(item urn.ID, kept []keptWrite) urn.ID {
	for _, w := range kept {
		if w.command != 0 && s.seen[w.command] {
			continue
		}

		s.seen[w.command] = true
		if w.isPartial {
			return item
		}

		if id := s.overruled[w.command]; id != "" {
			return id
		}

		for _, other := range w.together {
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
