package objects

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
)

// CodeRenamedKept is the code of the finding of a patch that removes a renamed field at only some of its paths.
const CodeRenamedKept = "renamed-value-kept"

// withAliases returns some paths, and the other paths that their fields have in a type. Expand and referrers follow a
// renamed field, as references do.
func withAliases(v state.View, typ string, paths ...search.Path) []search.Path {
	renamed := state.Wired[Wiring](v).RenamedFields(v, typ)
	if renamed == nil {
		return paths
	}

	all := slices.Clone(paths)
	for _, path := range paths {
		for _, names := range renamed.Aliases(path[1:]) {
			all = append(all, append(search.Path{search.Data}, names...))
		}
	}

	return all
}

// distinctTexts returns each text once that some values have. They belong to the paths of one field.
func distinctTexts(values []search.Value) iter.Seq[string] {
	if len(values) == 1 {
		return values[0].Texts()
	}

	var texts []string
	for _, value := range values {
		texts = slices.AppendSeq(texts, value.Texts())
	}

	return slices.Values(slicesx.SortUnique(texts))
}
