package objects

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The limits of Writes: the number of versions that it reads, and the size at which it ends. Takeovers do not count,
// since each precedes another version.
const (
	maxWrites     = 20
	maxWriteBytes = 512 << 10
)

// maxReason is the length of a reason in bytes.
const maxReason = 1024

// Writes returns the newest versions that authors have written to an object of a branch and that are not undone, the
// oldest first, and whether it may have earlier ones.
func (h *Header) Writes(v state.View) (writes []*Version, more bool) { return h.writesWithout(v, nil) }

// writesWithout is Writes after the undo of some further versions.
func (h *Header) writesWithout(v state.View, undone []uint64) (writes []*Version, more bool) {
	n := h.Version
	count := 0
	for size := uint64(0); n > 0 && count < maxWrites && size < maxWriteBytes; {
		x := versionOf(v, h, n)
		state.ChargeExempt(v, state.RecordWork+int(x.Size/8)) // a merge that fits must not depend on the history
		n--
		if x.Origin == OriginRebase {
			continue
		}

		count++
		size += x.Size
		if slices.Contains(undone, x.Number) {
			continue
		}

		undone = append(slices.Clip(undone), x.Reverts...)
		if x.Copies != 0 {
			n = x.Copies
		}

		if x.Origin == OriginWrite || x.Origin == OriginRestore {
			writes = append(writes, x)
		}
	}

	slices.Reverse(writes)

	return writes, n > 0
}

// HasReason reports whether the author of a version has given a reason.
func (x *Version) HasReason() bool {
	return len(x.SealedReason) > 0 || (x.Reason != "" && x.Reason != created)
}

// reasonOfMerge returns the reason for the changes that the merge of a draft makes: the reasons of its authors, or
// ReasonMerged if they have given none.
func (h *Header) reasonOfMerge(tx *op.Tx) op.Text {
	var given []*Version
	if feature.ReviewedMerges.Enabled(tx) {
		writes, _ := h.Writes(tx)
		given = slices.DeleteFunc(writes, func(x *Version) bool { return !x.HasReason() })
	}

	if len(given) == 0 {
		return op.PlainText([]byte(ReasonMerged))
	}

	if !SealingOf(tx).On {
		return op.PlainText(joinReasons(given, func(x *Version) string { return x.Reason }))
	}

	name := op.Subject{}.Question("reasons", string(h.ID), strconv.FormatUint(h.Version, 10))

	return op.HiddenText(name, func(r *op.Rehearsal) ([]byte, error) {
		return joinReasons(given, func(x *Version) string { return x.ShownReason(r.View) }), nil
	})
}

// joinReasons returns the distinct reasons of some versions in their order. It leaves out the oldest that do not fit.
func joinReasons(versions []*Version, reasonOf func(*Version) string) []byte {
	const separator = "; "

	var reasons []string
	size := 0
	for _, x := range slices.Backward(versions) {
		reason := reasonOf(x)
		if reason == "" || slices.Contains(reasons, reason) {
			continue
		}

		if len(reasons) > 0 && size+len(reason) > maxReason {
			break
		}

		reasons = append(reasons, reason)
		size += len(reason) + len(separator)
	}

	if len(reasons) == 0 {
		return []byte(ReasonMerged)
	}

	slices.Reverse(reasons)

	return []byte(strings.Join(reasons, separator))
}

// NewestDraftOf returns the open draft of an object in a branch, or else the last one that it had there.
func NewestDraftOf(v state.View, original, home urn.ID) (*Header, bool) {
	if draft, open := FindDraft(v, home, original); open {
		return draft, true
	}

	return state.First(byOriginal.Before(v, "", original, string(home)))
}

// IsRejected reports whether a merge has rejected a draft or a new object.
func (h *Header) IsRejected(v state.View) bool {
	t, ended := openTombstone(v, h.ID)

	return ended && t.Reason == ReasonRejected
}
