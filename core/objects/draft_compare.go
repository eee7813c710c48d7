package objects

import (
	"bytes"
	"fmt"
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
	Base     op.Value `json:"base,omitempty" doc:"its value when the draft was created; absent if it had none"`
	Draft    op.Value `json:"draft,omitempty" doc:"its value in the draft; absent if the draft removes it"`
	Original op.Value `json:"original,omitempty" doc:"its value in the original; absent if it was removed there"`
	Files    bool     `json:"files_changed,omitempty" doc:"true if the draft deletes an object whose files have changed since"`
}

// Comparison has the changes of an object in a branch, as far as the caller may see them.
type Comparison struct {
	DiffOutput
	Conflicts []Conflict `json:"conflicts" doc:"the fields that the draft and the original have both changed"`
	Hidden    bool       `json:"hidden,omitempty" doc:"true if a part of the changes is hidden from you, so that you can only reject them"`
}

// baseOf returns the version that a draft started from.
func baseOf(v state.View, draft *Header) *Version {
	x, ok := FindVersion(v, draft.OriginalID, draft.BaseVersion)
	if !ok {
		panic(state.Damaged(fmt.Errorf("objects: the draft %s has no base", draft.ID)))
	}
	return x
}

// CompareNew returns the comparison for a new object of a branch, which the caller reads.
func (h *Header) CompareNew(v *op.View) (Comparison, error) {
	out := current(v, h).Output(v, Recipient{})
	if out.Err != nil {
		return Comparison{}, out.Err
	}
	return Comparison{DiffOutput: compareData(nil, out.Data, out.Mask), Conflicts: []Conflict{}, Hidden: out.Mask != nil}, nil
}

// CompareDraft returns the comparison for an open draft that the caller reads, and false if the draft equals its base.
func (h *Header) CompareDraft(v *op.View, original *Header) (c Comparison, proposes bool, err error) {
	var texts [3][]byte
	for i, x := range [...]*Version{baseOf(v, h), current(v, h), current(v, original)} {
		if texts[i], _, err = x.OpenUnmasked(v); err != nil {
			return c, false, err
		}
	}

	base, draft, live := texts[0], texts[1], texts[2]
	if !h.Deletes && bytes.Equal(base, draft) {
		return c, false, nil
	}

	mask := v.Mask(h.ID)
	c.Conflicts = []Conflict{}
	if h.Deletes {
		c.DiffOutput = compareData(v.Redact(mask, live), nil, mask)
		if h.deletesChanged(v, original, mask) {
			conflict := Conflict{Base: op.Value(v.Redact(mask, base)), Original: op.Value(v.Redact(mask, live)), Files: h.precedesFiles(original)}
			c.Conflicts = append(c.Conflicts, conflict)
		}
		return c, true, nil
	}

	m := mergeData(h.renamedInMerge(v, original), base, draft, live, threeway.Draft)
	c.DiffOutput, c.Hidden = compareData(v.Redact(mask, base), v.Redact(mask, draft), mask), m.isHiddenBy(mask)
	if original.Lifecycle != Active {
		c.Conflicts = append(c.Conflicts, Conflict{Base: op.Value(v.Redact(mask, base)), Draft: op.Value(v.Redact(mask, draft))})
	}
	for _, conflict := range m.conflicts {
		if !mask.Affects(conflict.Path) {
			c.Conflicts = append(c.Conflicts, Conflict{
				Path: strings.Join(conflict.Path, "."), Base: encode(conflict.Base), Draft: encode(conflict.Draft), Original: encode(conflict.Original),
			})
		}
	}
	return c, true, nil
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
