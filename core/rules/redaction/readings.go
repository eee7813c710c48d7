package redaction

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/slicesx"
)

// A rule stores its paths as they were written. A mask has a field for each of their datapath.Readings, under a normal
// form, so that two spellings of a path combine like equal ones. Such a field steps into all lists on its way, as a
// filter does.
//
// Commands below feature level 13 use literal fields instead, which step only into the lists that they name.

// withReadings returns rules with a field for each reading of their paths.
func withReadings(rules []Rule) []Rule {
	return slicesx.Map(rules, func(r Rule) Rule {
		fields := make([]Field, 0, len(r.Fields))
		for _, f := range r.Fields {
			f.written = f.Path
			for _, path := range datapath.Readings(f.written) {
				f.Path = normalForm(path)
				fields = append(fields, f)
			}
		}

		r.Fields = fields
		return r
	})
}

// normalForm returns a path without the steps into lists that it would take anyway. Those at its end select what is
// replaced: the list, or each item.
func normalForm(path datapath.Path) string {
	for i := range path[:len(path)-1] {
		path[i].Lists = 0
	}

	return datapath.Lenient.Format(path)
}

// addReading adds the field of a reading to the tree below the root.
func (n *node) addReading(f *Field) {
	path, _ := datapath.Lenient.Parse(f.Path)
	for _, step := range path {
		n = n.add(datapath.Step{Name: step.Name})
		n.stepsIn = true
	}

	if n.field != nil { // the list comes before its items
		return
	}

	n.field = f
	for range path[len(path)-1].Lists {
		n.inner = &node{field: f}
		n = n.inner
	}
}

// listedAs returns the text by which a response lists one of some fields. That is the path of its rule, unless only one
// of two readings is hidden.
func (f *Field) listedAs(fields []Field) string {
	if f.written == "" || f.written == f.Path {
		return cmp.Or(f.written, f.Path)
	}

	isShown := func(path datapath.Path) bool {
		other := Field{Path: normalForm(path), written: f.written}
		_, hidden := find(fields, other.Path)

		return !hidden && !hasParent(fields, other)
	}
	if !slices.ContainsFunc(datapath.Readings(f.written), isShown) {
		return f.written
	}

	if len(datapath.Readings(f.Path)) == 1 && !strings.Contains(f.Path, "`") {
		return f.Path
	}

	return datapath.Data + "." + f.Path
}

// plainer returns the one of two spellings of a path that more releases of the clients understand: without data, and
// with [*].
func plainer(a, b string) string {
	prefixed := strings.HasPrefix(a, datapath.Data+".")
	if prefixed == strings.HasPrefix(b, datapath.Data+".") {
		prefixed = len(a) < len(b)
	}

	if prefixed {
		return b
	}

	return a
}

// hasItemsOf reports whether one of the fields is for the items of the list at a path.
func hasItemsOf(fields []Field, list string) bool {
	at, _ := slices.BinarySearchFunc(fields, list+datapath.Each, comparePath)
	if at == len(fields) {
		return false
	}

	rest, below := strings.CutPrefix(fields[at].Path, list)

	return below && strings.ReplaceAll(rest, datapath.Each, "") == ""
}

// ReplacesList reports whether a merge patch would put an object in the place of a list through which a hidden path
// leads. Protects misses that case, since such a path need not name the list. The answer depends only on content that
// is not hidden.
func (m *Mask) ReplacesList(patch canon.Value, content []byte) bool {
	leadsToField := func(x canon.Member) bool { return m.root.members[x.Name] != nil }
	if m == nil || !slices.ContainsFunc(patch.Members, leadsToField) {
		return false
	}

	data, _ := canon.ParseObjects(content) // content is valid

	return m.root.replacesList(patch, data)
}

func (n *node) replacesList(patch, data canon.Value) bool {
	if n == nil || n.field != nil || patch.Kind != canon.Object {
		return false
	}

	if data.Kind == canon.Array {
		return n.stepsIn
	}

	return slices.ContainsFunc(patch.Members, func(m canon.Member) bool {
		below, _ := data.Get(m.Name)

		return n.members[m.Name].replacesList(m.Value, below)
	})
}

// WithDefaultTexts returns a field that hides the same, but with the default replacement and mask character.
func (f Field) WithDefaultTexts() Field {
	f.Replacement = defaultReplacement
	f.MaskChar = defaultMaskChar

	return f
}

// HasOwnTexts reports whether WithDefaultTexts would change a field.
func (f Field) HasOwnTexts() bool {
	return f.Replacement != defaultReplacement || f.MaskChar != defaultMaskChar
}
