package search

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
)

// maxSearchIn is the number of paths to which a search can be restricted.
const maxSearchIn = 8

// SearchIn restricts the search to some paths, with commas between them, and to all that is below them.
func (q *Query) SearchIn(paths string) *fault.Fault {
	s := newScanner(paths, "search_in")
	for more := true; more; more = s.take(",") {
		start := s.skipSpace()
		p := s.path()
		switch {
		case len(q.searchIn) == maxSearchIn:
			s.fail(start, "a search can be restricted to at most 8 paths")
		case !p.InData():
			s.fail(start, "a search looks only at the data; write a path such as data.title, or use a filter")
		}

		q.searchIn = append(q.searchIn, p)
		q.mention("search_in", expression{route: Route{p}}, Read)
	}
	s.end("put commas between paths, such as data.title,data.body")
	return s.fault
}

// eachSearched is eachField for the fields that the search looks at.
func (q *Query) eachSearched(data canon.Value, fn func(path Path, text string)) {
	eachField(data, dataPath(), func(path Path, text string) {
		contains := func(p Path) bool { return len(p) <= len(path) && slices.Equal(p, path[:len(p)]) }
		if len(q.searchIn) == 0 || slices.ContainsFunc(q.searchIn, contains) {
			fn(path, text)
		}
	})
}
