package edit

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/fault"
)

// maxNames is the maximum number of names after data, as in filters.
const maxNames = 7

// parsePath returns the names of a path below the data, or the problem with it. It accepts the paths of filters, and any other
// character beyond ASCII in a name.
func parsePath(text string) (names []string, problem string) {
	rest, inData := strings.CutPrefix(text, "data.")
	if !inData {
		return nil, "a path begins with data and names a field, such as data.stock"
	}

	path, after, invalid := datapath.Portable.Cut(rest)
	if len(path) > maxNames || (len(path) == maxNames && invalid != datapath.None) {
		return nil, "a path has at most 8 names"
	}

	if invalid != datapath.None || after != "" {
		return nil, "is not a path; join names by dots, " +
			"and put a name with other characters than letters, digits and _ in backquotes"
	}

	return path.Names(), ""
}

func hasPrefix(path, prefix []string) bool {
	return len(path) >= len(prefix) && slices.Equal(path[:len(prefix)], prefix)
}

// assignment is a JSON text for a path.
type assignment struct {
	path  []string
	value []byte
}

// patchOf returns the merge patch for assignments, which must be in the order of their paths and must not overlap.
func patchOf(all []assignment) (canon.Value, *fault.Fault) {
	return canon.ParseObjects(appendObject(nil, all, 0))
}

// appendObject appends the object for assignments whose paths agree in the names before depth.
func appendObject(b []byte, all []assignment, depth int) []byte {
	b = append(b, '{')
	for len(all) > 0 {
		name, n := all[0].path[depth], 1
		for n < len(all) && all[n].path[depth] == name {
			n++
		}
		b = append(canon.AppendString(b, name), ':')
		if len(all[0].path) == depth+1 {
			b = append(b, all[0].value...)
		} else {
			b = appendObject(b, all[:n], depth+1)
		}
		if all = all[n:]; len(all) > 0 {
			b = append(b, ',')
		}
	}
	return append(b, '}')
}
