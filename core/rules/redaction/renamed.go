package redaction

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/slicesx"
)

// A rule covers each path that its field has had, and the paths of its parts. Each way of access gets these paths
// before the ways are combined, or two ways that hide a field under different names would hide nothing.

// pathsPerCost is the number of renamed paths whose comparison with a path costs as much as combining that.
const pathsPerCost = 16

// Across returns the ways for the objects of a type with some renamed fields.
func (w Ways) Across(renamed rename.Fields) Ways {
	w.renamed = renamed
	w.Cost *= 1 + (renamed.Size()+pathsPerCost-1)/pathsPerCost

	return w
}

// withRenamed returns rules with a field for each further path that they cover.
func (w Ways) withRenamed(rules []Rule) []Rule {
	if w.renamed == nil {
		return rules
	}

	return slicesx.Map(rules, func(r Rule) Rule {
		fields := slices.Clone(r.Fields)
		for _, f := range r.Fields {
			written := f.Path
			for _, path := range datapath.Readings(written) {
				fields = f.appendAt(fields, written, aliases(w.renamed, path))
				fields = f.forParts().appendAt(fields, written, moved(w.renamed, path))
			}
		}

		r.Fields = fields
		return r
	})
}

// appendAt appends a copy of the field for each of some paths.
func (f Field) appendAt(fields []Field, written string, paths []datapath.Path) []Field {
	for _, path := range paths {
		f.Path = spellLike(written, path)
		fields = append(fields, f)
	}

	return fields
}

// forParts returns the field for a value that has moved out of it. A mask shows no characters of an object, so it must
// not reveal a text that was inside of one either.
func (f Field) forParts() Field {
	f.Strategy = max(f.Strategy, replace)

	return f
}

// aliases returns the other paths of a field. They mark lists as the path does, where they have the same names, and at
// the end.
func aliases(renamed rename.Fields, path datapath.Path) []datapath.Path {
	return slicesx.Map(renamed.Aliases(path.Names()), func(names rename.Path) datapath.Path {
		alias := datapath.Of(names...)
		for i := 0; i < min(len(alias), len(path)) && alias[i].Name == path[i].Name; i++ {
			alias[i].Lists = path[i].Lists
		}

		alias[len(alias)-1].Lists = path[len(path)-1].Lists

		return alias
	})
}

func moved(renamed rename.Fields, path datapath.Path) []datapath.Path {
	return slicesx.Map(renamed.Moved(path.Names()), func(names rename.Path) datapath.Path {
		return datapath.Of(names...)
	})
}

// spellLike returns a text for a path, with data in front if the path of a rule has that.
func spellLike(written string, path datapath.Path) string {
	text := datapath.Lenient.Format(path)
	if strings.HasPrefix(written, datapath.Data+".") || path[0].Name == datapath.Data {
		return datapath.Data + "." + text
	}

	return text
}

// Covered returns a path, and the further ones that a rule for it covers.
func Covered(renamed rename.Fields, path datapath.Path) []datapath.Path {
	return slices.Concat([]datapath.Path{path}, aliases(renamed, path), moved(renamed, path))
}

// CoveredTexts is Covered for some paths in the spelling of rules.
func CoveredTexts(renamed rename.Fields, paths []string) []string {
	if renamed == nil {
		return paths
	}

	all := slices.Clone(paths)
	for _, written := range paths {
		for _, path := range datapath.Readings(written) {
			for _, other := range Covered(renamed, path)[1:] {
				all = append(all, spellLike(written, other))
			}
		}
	}

	return all
}

// ChangedAcross is Changed for a type with some renamed fields. A value that only moves between its paths is unchanged.
func ChangedAcross(renamed rename.Fields, paths []datapath.Path, before, after canon.Value) []bool {
	if renamed == nil {
		return Changed(paths, before, after)
	}

	covered := slicesx.Map(paths, func(path datapath.Path) []datapath.Path { return Covered(renamed, path) })
	written := Changed(slices.Concat(covered...), before, after)

	changed := make([]bool, len(paths))
	for i, path := range paths {
		changed[i] = slices.Contains(written[:len(covered[i])], true)
		written = written[len(covered[i]):]
		if changed[i] && renamed.Covers(path.Names()) {
			changed[i] = renamed.Differs(before, after, path.Names())
		}
	}

	return changed
}

// NamedAcross is Named for a type with some renamed fields.
func NamedAcross(renamed rename.Fields, path datapath.Path, patch canon.Value) bool {
	return slices.ContainsFunc(Covered(renamed, path), func(p datapath.Path) bool { return Named(p, patch) })
}
