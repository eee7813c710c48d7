package importplan

import (
	"slices"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/internal/datafile"
)

// The options of a caller name the paths of a file as it is written, and Prepare renames and skips columns.

// givenPaths returns the paths of the columns that are not skipped.
func givenPaths(file *datafile.File) map[*datafile.Column][]string {
	paths := map[*datafile.Column][]string{}
	for _, c := range file.Columns {
		if c.Kind != datafile.Skip {
			paths[c] = c.Path
		}
	}

	return paths
}

// asideName returns the member that has a property which the caller reads. A field of the data can have its name.
func asideName(property string) string { return property + " (property)" }

// isRead reports whether the caller reads a member of the rows itself.
func (p *Plan) isRead(name string) bool {
	return slices.ContainsFunc(p.read, func(path []string) bool { return slices.Equal(path, []string{name}) })
}

// restoreRead sets the skipped columns aside that the caller reads.
func (p *Plan) restoreRead() error {
	for _, c := range p.file.Columns {
		if given := p.given[c]; c.Kind == datafile.Skip && len(given) == 1 && p.isRead(given[0]) {
			c.Kind = datafile.Text
			c.Path = []string{asideName(given[0])}
			p.Aside = append(p.Aside, c.Path)
		}
	}

	return nest(p.file)
}

// PathOf returns the path at which the records have the values that the file has at a path.
func (p *Plan) PathOf(path []string) []string {
	var found *datafile.Column
	for c, given := range p.given {
		if datafile.HasPrefix(path, given) && len(given) > len(p.given[found]) {
			found = c
		}
	}

	switch {
	case found != nil:
		return slices.Concat(found.Path, path[len(p.given[found]):])
	case slices.Contains(p.properties, path[0]):
		return []string{asideName(path[0])}
	case len(path) > 1 && path[0] == search.Data && slices.Contains(p.properties, path[1]):
		return path[1:]
	}

	return path
}
