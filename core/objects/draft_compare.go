package objects

import (
	"bytes"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects/threeway"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
)

// Conflict is a member that a draft and its original have both changed.
type Conflict struct {
	Path     string   `json:"path" doc:"the field, such as address.city; empty if one side has deleted the object"`
	Base     op.Value `json:"base,omitempty" doc:"its value before the draft changed it; absent if it had none"`
	Draft    op.Value `json:"draft,omitempty" doc:"its value in the draft; absent if the draft removes it"`
	Original op.Value `json:"original,omitempty" doc:"its value in the original; absent if it was removed there"`
	Files    bool     `json:"files_changed,omitempty" doc:"true if the draft deletes an object whose files have changed since"`
	Combines bool     `json:"combines,omitempty" doc:"true if the draft has changed it only by add, insert and remove, so that resolve can be both"`
	Both     op.Value `json:"both,omitempty" doc:"with combines: its value after resolve both; absent if it would have none"`
}

// Comparison has the changes of an object in a branch, as far as the caller may see them.
type Comparison struct {
	DiffOutput
	Conflicts  []Conflict  `json:"conflicts" doc:"the fields that the draft and the original have both changed"`
	Hidden     bool        `json:"hidden,omitempty" doc:"true if a part of the changes is hidden from you, so that you can only reject them"`
	Conditions []Condition `json:"conditions,omitempty" doc:"the conditions of the changes in the draft, which the merge checks again; absent with hidden"`
	FieldState string      `json:"field_state" doc:"an alternative to state, which a change of the original keeps unless the draft changes or tests that field; it equals state for a new object, a deletion and hidden changes"`
}

// baseOf returns the version that a draft started from.
func baseOf(v state.View, draft *Header) *Version {
	return neededVersion(v, draft.OriginalID, draft.BaseVersion)
}

// CompareNew returns the comparison for a new object of a branch, which the caller reads.
func (h *Header) CompareNew(v *op.View) (Comparison, error) {
	out := current(v, h).Output(v, Recipient{})
	if out.Err != nil {
		return Comparison{}, out.Err
	}

	hidden, err := h.hasHiddenValues(v, out.Mask)

	return Comparison{DiffOutput: compareData(nil, out.Data, out.Mask), Conflicts: []Conflict{}, Hidden: hidden}, err
}

// CompareDraft returns the comparison for an open draft that the caller reads, and false if the draft equals its base
// and has no conditions.
func (h *Header) CompareDraft(v *op.View, original *Header) (c Comparison, proposes bool, err error) {
	texts, err := versionsOf(v, h).open(v, current(v, original))
	if err != nil {
		return c, false, err
	}

	content := draftContentOf(texts)
	tests := len(content.notes.Conditions) > 0 || content.notes.Omitted > 0
	if !h.Deletes && !tests && bytes.Equal(content.base, content.draft) {
		return c, false, nil
	}

	mask := v.Mask(h.ID)
	c.Conflicts = []Conflict{}
	c.Hidden = content.notes.testsHidden(mask)
	if !c.Hidden {
		c.Conditions = content.conditions(v, h, original, threeway.Draft)
	}

	if h.Deletes {
		err = c.addDeletion(v, h, original, content.live)
		return c, true, err
	}

	m := mergeData(h.renamedInMerge(v, original), content.base, content.draft, content.live, threeway.Draft)
	base := v.Redact(mask, content.base)
	draft := v.Redact(mask, content.draft)
	c.DiffOutput = compareData(base, draft, mask)
	c.Hidden = c.Hidden || m.isHiddenBy(mask)
	if original.Lifecycle != Active {
		c.Conflicts = append(c.Conflicts, Conflict{Base: op.Value(base), Draft: op.Value(draft)})
	}

	c.addConflicts(m.conflicts, content.notes.Stepped, mask)
	if c.Hidden { // a condition can depend on an earlier change of a hidden path
		c.Conditions = nil
	}

	c.FieldState, err = content.fieldState(v, h, original, m, mask)

	return c, true, err
}

// addDeletion adds the changes of a draft that proposes a deletion. A takeover does not end its conflict.
func (c *Comparison) addDeletion(v *op.View, draft, original *Header, data op.JSON) error {
	mask := v.Mask(draft.ID)
	live := v.Redact(mask, data)
	c.DiffOutput = compareData(live, nil, mask)
	if !draft.deletesChanged(v, original, mask) {
		return nil
	}

	base, _, err := baseOf(v, draft).OpenUnmasked(v)
	if err != nil {
		return err
	}

	c.Conflicts = append(c.Conflicts, Conflict{
		Base: op.Value(v.Redact(mask, base)), Original: op.Value(live), Files: draft.precedesFiles(original),
	})

	return nil
}

// addConflicts adds the conflicts that a mask does not hide.
func (c *Comparison) addConflicts(all []threeway.Conflict, stepped pathSet, mask *redaction.Mask) {
	for _, found := range all {
		if mask.Affects(found.Path) {
			continue
		}

		conflict := Conflict{
			Path: strings.Join(found.Path, "."),
			Base: encode(found.Base), Draft: encode(found.Draft), Original: encode(found.Original),
		}

		if value, ok := withBoth(found, stepped); ok {
			conflict.Combines = true
			conflict.Both = encode(value)
		}

		c.Conflicts = append(c.Conflicts, conflict)
	}
}

// deletesChanged reports whether a draft that proposes a deletion conflicts with its original, whose data or files have changed. For a caller
// with a mask, each new version counts, or the answer would show whether a hidden value has changed.
func (h *Header) deletesChanged(v state.View, original *Header, mask *redaction.Mask) bool {
	switch {
	case original.Lifecycle != Active:
		return false
	case h.precedesFiles(original):
		return true
	case original.Version == h.BaseVersion:
		return false
	}
	return mask != nil || !bytes.Equal(baseOf(v, h).comparable(), current(v, original).comparable())
}

// precedesFiles reports whether a draft is older than a change of the files of its original.
func (h *Header) precedesFiles(original *Header) bool { return original.FilesChangedAt > h.CreatedAt }

// compareData is compare for content that a mask has redacted. Either side can be nil.
func compareData(before, after op.JSON, mask *redaction.Mask) DiffOutput {
	out := compare(parseContent(before).Members, parseContent(after).Members)
	out.Redacted = mask.Paths()
	return out
}

// parseContent parses stored content, and keeps its lists encoded. It returns null for nil.
func parseContent(data []byte) canon.Value {
	if data == nil {
		return canon.Value{}
	}
	value, _ := canon.ParseObjects(data) // content is valid
	return value
}

func encode(value *canon.Value) op.Value {
	if value == nil {
		return nil
	}
	return value.Append(nil)
}

// mergedData is the three-way merge of the whole content of a draft.
type mergedData struct {
	base, draft, result canon.Value
	conflicts           []threeway.Conflict
}

func mergeData(renamed rename.Fields, base, draft, original []byte, winner threeway.Side) *mergedData {
	parse := parseContent
	if renamed != nil { // their paths can lead through lists
		parse = func(data []byte) canon.Value {
			value, _ := canon.Parse(data) // content is valid
			return value
		}
	}

	m := &mergedData{base: parse(base), draft: parse(draft)}
	m.result, m.conflicts = threeway.MergeRenamed(renamed, m.base, m.draft, parse(original), winner)

	return m
}

// renamedInMerge returns the renamed fields that the merge of a draft follows; nil if the original is unchanged.
func (h *Header) renamedInMerge(v *op.View, original *Header) rename.Fields {
	if original.Version == h.BaseVersion || !feature.RenamedFields.Enabled(v.Now) {
		return nil
	}

	return state.Wired[Wiring](v).RenamedFields(v, original.Type)
}

// isHiddenBy reports whether a mask hides a member that the draft changes or would overwrite.
func (m *mergedData) isHiddenBy(mask *redaction.Mask) bool {
	if mask == nil {
		return false
	}
	return slices.ContainsFunc(threeway.Changes(m.base, m.draft), mask.Affects) ||
		slices.ContainsFunc(m.conflicts, func(c threeway.Conflict) bool { return mask.Affects(c.Path) })
}

// RoundedSize returns a size for a caller with hidden paths, to which the exact one would reveal their length.
func RoundedSize(size uint64) uint64 {
	const block = 4 << 10

	return (size/block + 1) * block
}
