package objects

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects/edit"
	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
)

// fieldState returns a digest of all that a reviewer has seen of a draft that changes data: its version, the conflicts,
// and the values of the original at the paths that it changes or tests. It is empty if a mask hides one of these.
//
// The digest enters the log, so its key is the salt of the draft's version, which is sealed and erased with the data.
func (c *draftContent) fieldState(
	v *op.View, draft, original *Header, m *mergedData, mask *redaction.Mask,
) (string, error) {
	if !feature.DraftUpdates.Enabled(v.Now) || m.isHiddenBy(mask) || c.notes.testsHidden(mask) {
		return "", nil
	}

	x, ok := FindVersion(v, draft.ID, draft.Version)
	if !ok { // an earlier item of the batch has written it
		return "", nil
	}

	_, salt, err := x.OpenUnmasked(v)
	if err != nil {
		return "", err
	}

	sum := hmac.New(sha256.New, salt[:])
	sum.Write(fmt.Appendln(nil, "field state", draft.ID, draft.Version, original.Lifecycle, len(m.conflicts)))
	for _, conflict := range m.conflicts {
		sum.Write(strconv.AppendInt(nil, int64(len(conflict.Path)), 10))
		sum.Write(lineOf(conflict.Original))
	}

	live := parseContent(mask.Omit(c.live)) // a tested path can lead through a list with hidden members
	for _, path := range threeway.Changes(m.base, m.draft) {
		sum.Write(lineOf(edit.At(live, path)))
	}

	var tested [][]string
	for i := range c.notes.Conditions {
		for _, path := range c.notes.Conditions[i].Paths {
			tested = append(tested, untilList(live, path))
		}
	}

	for _, path := range newPathSet(tested) {
		sum.Write(lineOf(edit.At(live, path)))
	}

	return hex.EncodeToString(sum.Sum(nil)[:16]), nil
}

// untilList returns a path of a filter up to the first list that it leads through.
func untilList(v canon.Value, path []string) []string {
	for i, name := range path {
		if v, _ = v.Get(name); v.Kind == canon.Array {
			return path[:i+1]
		}
	}

	return path
}

// lineOf returns a value, which may be absent, for a digest. Canonical JSON has no line breaks.
func lineOf(value *canon.Value) []byte { return append(append([]byte{' '}, encode(value)...), '\n') }

// HasFieldState reports whether Comparison.FieldState of an open draft has a value now.
func (h *Header) HasFieldState(tx *op.Tx, original *Header, reviewed string) (bool, error) {
	if h.Deletes || tx.CreatedID(h.ID) || !feature.DraftUpdates.Enabled(tx) {
		return false, nil
	}

	mask := tx.View().Mask(h.ID)
	renamed := h.renamedInMerge(tx.View(), original)
	about := []string{
		"field state", reviewed, string(h.ID), strconv.FormatUint(h.Version, 10), original.Lifecycle, mask.Encode(),
	}

	for _, field := range renamed {
		about = append(about, field.Key())
	}

	answer, err := askAbout(tx, about, func(r *op.Rehearsal, texts [][]byte) ([]byte, error) {
		c := draftContentOf(texts)
		m := mergeData(renamed, c.base, c.draft, c.live, threeway.Draft)
		now, err := c.fieldState(r.View, h, original, m, mask)

		return strconv.AppendBool(nil, now == reviewed), refusal(err)
	}, versionsOf(tx, h).texts(tx, current(tx, original))...)

	return string(answer) == "true", err
}
