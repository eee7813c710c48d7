package objects

import (
	"iter"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// A draft is an object in a branch that stands for an outside object, its original. It is open while it is active, and has ended once
// it is deleted.

// MaxDrafts is the number of open drafts that a branch can have.
const MaxDrafts = 1000

// FactOriginal is the member with the original in the metadata of audit entries about a draft.
const FactOriginal = "original_id"

// IsDraft reports whether the object is a draft. It is false for the result of InBranch, which has the ID of the original.
func (h *Header) IsDraft() bool { return h.OriginalID != "" }

// DraftHolder returns the name that takes the place of the owner in the index, for the drafts of a branch. So a walk over the objects
// of the branch does not meet drafts, which need a decision about their originals.
func DraftHolder(home urn.ID) urn.ID { return home + draftsSuffix }

const draftsSuffix = "/drafts"

// WithoutDrafts reverses DraftHolder, and returns any other holder unchanged.
func WithoutDrafts(holder urn.ID) urn.ID {
	if home, ok := strings.CutSuffix(string(holder), draftsSuffix); ok && urn.IsValid(urn.ID(home), urn.PrefixScope) {
		return urn.ID(home)
	}
	return holder
}

// draftCount is the number of open drafts in a branch.
type draftCount struct {
	HomeID urn.ID `cbor:"1,keyasint"`
	Drafts uint64 `cbor:"2,keyasint"`
}

var (
	// byBranch lists the open drafts of a branch by their originals. Its keys are unique, since checkRoom allows one draft for each.
	byBranch = state.IndexOn(key.Declare(key.Space{ID: 0xE209, Layer: "environments", Name: "branch_draft"}), func(h *Header) []any {
		if !h.IsDraft() || h.Lifecycle != Active {
			return nil
		}
		return []any{h.HomeID, h.OriginalID}
	})
	draftCounts = state.TableOn(key.Declare(key.Space{ID: 0xE20A, Layer: "environments", Name: "branch_draft_count", Volatile: true}),
		func(c *draftCount) []any { return []any{c.HomeID} })
	// byOriginal lists each draft of an object twice until it is purged: under its home and under its creator, which holds can name.
	byOriginal = &state.Index[Header]{Space: originalSpace, Keys: func(h *Header, add func(key.Key)) {
		if h.IsDraft() && h.ErasedAt == 0 {
			add(state.Key(originalSpace, h.OriginalID, string(h.HomeID), h.ID))
			add(state.Key(originalSpace, h.OriginalID, string(h.OwnerID), h.ID))
		}
	}}
	originalSpace = key.Declare(key.Space{ID: 0xE20B, Layer: "environments", Name: "object_draft"})
)

// FindDraft returns the open draft of an object in the branch with a scope.
func FindDraft(v state.View, home, original urn.ID) (*Header, bool) {
	state.Charge(v, state.RecordWork)
	return byBranch.Find(v, home, original)
}

// OpenDrafts returns the open drafts of a branch in the order of their originals, after one of these, which may be empty.
func OpenDrafts(v state.View, home, after urn.ID) iter.Seq[*Header] {
	return byBranch.After(v, after, home)
}

// AnyDraftOf returns one of the open and ended drafts of an object that are not purged.
func AnyDraftOf(v state.View, original urn.ID) (*Header, bool) {
	return state.First(byOriginal.Under(v, original))
}

// OldestDraftOf is AnyDraftOf for the oldest draft with a home or a creator.
func OldestDraftOf(v state.View, original, holder urn.ID) (*Header, bool) {
	return state.First(byOriginal.Under(v, original, string(holder)))
}

// AnyDraft reports whether the cluster has a draft that is not purged. It decodes no row.
func AnyDraft(v state.View) bool {
	return byOriginal.Open(v, state.Range{Prefix: state.Key(originalSpace)}).Exists()
}

// OriginalOf returns the original of a draft; empty for any other ID.
func OriginalOf(v state.View, id urn.ID) urn.ID {
	if h, ok := Find(v, id); ok && h.ID == id {
		return h.OriginalID
	}
	return ""
}

// CountDrafts returns the number of open drafts in a branch.
func CountDrafts(v state.View, home urn.ID) uint64 {
	return state.OrZero(draftCounts.Find(v, home)).Drafts
}

// setDrafts stores the number of open drafts in a branch.
func setDrafts(tx *op.Tx, home urn.ID, n uint64) {
	draftCounts.Put(tx.Tx, &draftCount{HomeID: home, Drafts: n})
}
