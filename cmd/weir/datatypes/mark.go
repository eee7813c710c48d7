package datatypes

import (
	"maps"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
)

// mark is a fact of the model about a path, relative to the value that is being built.
type mark struct {
	path datapath.Path
	kind markKind
	// lists is the number of arrays to enter at the end of the path, as data.phones[*] demands.
	lists int
	// value is the type of a target, or the new path of a renamed field.
	value string
}

type markKind int

const (
	omitted markKind = iota
	replaced
	reference
	renamed
)

// marksOf returns the marks of a type, relative to its data.
func marksOf(t Type) (marks []mark) {
	add := func(path string, kind markKind, value string) {
		for _, reading := range datapath.Readings(path) {
			marks = append(marks, mark{path: reading, kind: kind, value: value})
		}
	}

	for _, path := range slices.Concat(t.Hidden, t.Omitted) {
		if slices.Contains(t.Omitted, path) {
			add(path, omitted, "")
		} else {
			add(path, replaced, "")
		}
	}

	for _, r := range t.References {
		if path := filterPath(r.Path); path != nil {
			marks = append(marks, mark{path: path, kind: reference, value: canon.NormalizeText(r.Type)})
		}
	}

	marks = acrossRenames(marks, t.Renamed)
	for _, old := range slices.Sorted(maps.Keys(t.Renamed)) {
		if path := filterPath(old); path != nil {
			marks = append(marks, mark{path: path, kind: renamed, value: t.Renamed[old]})
		}
	}

	return marks
}

// filterPath returns the names of a path after data, or nil if it is invalid.
func filterPath(text string) datapath.Path {
	readings := datapath.Readings(text)
	if len(readings) == 0 {
		return nil
	}
	return readings[len(readings)-1]
}

// acrossRenames adds each mark under the other names of its path, because guards cover all of them.
func acrossRenames(marks []mark, renames map[string]string) []mark {
	const maxMarks = 10_000 // a path that is renamed into itself has endless names

	for i := 0; i < len(marks) && len(marks) < maxMarks; i++ {
		for _, old := range slices.Sorted(maps.Keys(renames)) {
			pair := [2]datapath.Path{filterPath(old), filterPath(renames[old])}
			for side, from := range pair {
				moved, ok := marks[i].moved(from, pair[1-side])
				if ok && !slices.ContainsFunc(marks, moved.equal) {
					marks = append(marks, moved)
				}
			}
		}
	}

	return marks
}

// moved returns the mark that applies to a path if m applies to its other name, or false.
func (m mark) moved(from, to datapath.Path) (mark, bool) {
	if from == nil || to == nil || !m.path.Overlaps(from) {
		return m, false
	}

	if len(m.path) < len(from) { // the field is a part of the marked value
		m.path = to
		return m, m.kind != reference
	}

	lists := m.path[len(from)-1].Lists
	m.path = slices.Concat(to, m.path[len(from):])
	m.path[len(to)-1].Lists = lists

	return m, true
}

func (m mark) equal(other mark) bool {
	return m.kind == other.kind && m.value == other.value && slices.Equal(m.path, other.path)
}

// enter returns the marks of the fields for whose names selected returns true.
func enter(marks []mark, selected func(name string) bool) (inner []mark) {
	for _, m := range marks {
		if len(m.path) > 0 && selected(m.path[0].Name) {
			m.lists = m.path[0].Lists
			m.path = m.path[1:]
			inner = append(inner, m)
		}
	}
	return inner
}

// enterItems returns the marks of the items of an array. Paths and references lead through arrays.
func enterItems(marks []mark) (inner []mark) {
	for _, m := range marks {
		switch {
		case len(m.path) > 0 || m.kind == reference:
			inner = append(inner, m)
		case m.lists > 0:
			m.lists--
			inner = append(inner, m)
		}
	}
	return inner
}

// own returns a mark of the value itself, or false.
func own(marks []mark, kinds ...markKind) (mark, bool) {
	for _, m := range marks {
		if len(m.path) == 0 && slices.Contains(kinds, m.kind) {
			return m, true
		}
	}
	return mark{}, false
}

// deprecation returns the remark on a renamed field.
func (m mark) deprecation() string { return "It was renamed to " + m.value + "." }

// referencesOf returns the references among some marks, sorted by path.
func referencesOf(marks []mark) (references []Reference) {
	targets := map[string]string{}
	for _, m := range marks {
		if m.kind == reference {
			targets[datapath.Spell(m.path)] = m.value
		}
	}

	for _, path := range slices.Sorted(maps.Keys(targets)) {
		references = append(references, Reference{Path: path, Type: targets[path]})
	}

	return references
}
