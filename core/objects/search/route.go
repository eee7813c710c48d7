package search

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/slicesx"
)

// arrow is a step from a reference to the object that it names.
const arrow = "->"

// maxSteps is the number of arrows in a route.
const maxSteps = 3

// Route is a path of an object, followed by one path for each step. A step leads into the objects whose IDs are at the
// path before it, as in data.album->data.title.
type Route []Path

// ParseRoute is ParsePath for a path that can have steps.
func ParseRoute(text, place string) (Route, *fault.Fault) {
	s := newScanner(text, place)
	r := s.route()
	s.end(onePath)

	return r, s.fault
}

// route scans a path and its steps.
func (s *scanner) route() Route {
	start := s.skipSpace()
	r := Route{s.path()}

	for s.atArrow() {
		switch {
		case s.take(arrow + ">"):
			s.fail(start, "write -> for a step through a reference, and a dot for a field within the data")
		case !r.Last().InData():
			s.fail(start, "a step begins at a field with the ID of an object, such as data.author->data.name")
		case len(r) > maxSteps:
			s.fail(start, "a path has at most 3 steps; use a subquery for the others")
		}

		s.take(arrow)
		r = append(r, s.path())
	}

	return r
}

// atArrow reports whether a step is next.
func (s *scanner) atArrow() bool {
	return strings.HasPrefix(strings.TrimSpace(s.text[s.at:]), arrow)
}

// Last returns the path that has the value of the route.
func (r Route) Last() Path { return r[len(r)-1] }

// HasSteps reports whether the route leads into another object.
func (r Route) HasSteps() bool { return len(r) > 1 }

// Equal reports whether two routes have the same paths.
func (r Route) Equal(other Route) bool { return slices.EqualFunc(r, other, slices.Equal) }

// String returns the route in the form that ParseRoute reads.
func (r Route) String() string { return strings.Join(slicesx.Map(r, Path.String), arrow) }
