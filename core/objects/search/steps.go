package search

import (
	"bytes"

	"github.com/weir-store/weir/core/urn"
)

const (
	// maxReachedBytes is the size of the values that the IDs in one list can lead to.
	maxReachedBytes = 4 << 20
	// knownBytes is the memory for the results of steps, and bytesPerKnown the size of one without its value.
	knownBytes    = 64 << 20
	bytesPerKnown = 64
)

// Step is a path that a query reads in the targets of references.
type Step struct {
	Path Path
	// IsReference reports that a further step follows the IDs at the path.
	IsReference bool
}

// Targets are the objects that references name, as the caller reads them.
type Targets interface {
	// Value returns the result of Document.ValueAt or Finder.Find for a step, and the work of reading it. The value is
	// null if the caller does not get the object, and must not change afterwards.
	Value(step *Step, id ID) (v Value, work int)
}

// stepper follows references while a query runs. It reads only the targets that the query meets, and each of them once,
// as far as its memory allows.
type stepper struct {
	targets Targets
	// known has, for a step and a target, the value at the end of the route. bytes is its size.
	known map[*Step]map[ID]Value
	bytes int
}

// HasSteps reports whether the query reads the targets of references, outside of its subqueries.
func (q *Query) HasSteps() bool {
	for _, d := range q.derived {
		if d != nil && len(d.steps) > 0 {
			return true
		}
	}

	return false
}

// Follow gives the steps of the query their targets. aliases returns the other paths of a renamed field. It must be
// called once before Start, if the query has steps.
func (q *Query) Follow(targets Targets, aliases func(Path) []Path) {
	q.steps = &stepper{targets: targets, known: map[*Step]map[ID]Value{}}

	for _, d := range q.derived {
		if d == nil || len(d.steps) == 0 {
			continue
		}

		for _, alias := range aliases(d.route[0]) {
			d.sources = append(d.sources, q.use(alias))
		}
	}
}

// StepBytes returns the memory of the values that steps have read.
func (q *Query) StepBytes() int { return q.steps.bytes }

// follow returns the value to which some steps lead from a reference, or the list of them for a list. If that is too
// large, it exhausts the run.
func (s *stepper) follow(steps []*Step, reference Value, row *cells) Value {
	if len(steps) == 0 {
		return reference
	}

	if reference.tag() != tagList {
		return s.followOne(steps, reference, row)
	}

	var all []Value
	size := 0
	for e := range reference.elements() {
		reached := s.followOne(steps, e, row)
		size += len(reached)
		if size > maxReachedBytes || row.meter.exhausted {
			row.meter.exhausted = true
			return nil
		}

		for element := range reached.elements() {
			all = append(all, element)
		}
	}

	row.spend(size + workPerValue*len(all))

	return listOf(all)
}

func (s *stepper) followOne(steps []*Step, reference Value, row *cells) Value {
	id, ok := row.resolved(reference).objectID()
	if !ok {
		return nil
	}

	step := steps[0]
	row.spend(workPerLookup)
	if v, known := s.known[step][id]; known {
		return v
	}

	v, work := s.targets.Value(step, id)
	row.spend(work)
	v = s.follow(steps[1:], v, row)
	if !row.meter.exhausted {
		s.keep(step, id, v)
	}

	return v
}

func (s *stepper) keep(step *Step, id ID, v Value) {
	if s.bytes > knownBytes {
		clear(s.known)
		s.bytes = 0
	}

	if s.known[step] == nil {
		s.known[step] = map[ID]Value{}
	}

	s.known[step][id] = v
	s.bytes += bytesPerKnown + len(v)
}

// idPrefix is the beginning of the Value of an object's ID.
var idPrefix = Text(urn.PrefixObject + "_")

// objectID returns the ID of an object that a value consists of.
func (v Value) objectID() (ID, bool) {
	const digits = 2 * len(ID{})
	if len(v) != len(idPrefix)+digits || !bytes.HasPrefix(v, idPrefix) {
		return ID{}, false
	}

	return urn.ID(v[len(idPrefix)-1:][:1+digits]).Bytes()
}

// ValueAt returns the value at a path of an object, for a step. Further paths name the same field, if it was renamed.
// The IDs in the data of a copy are qualified.
func (d *Document) ValueAt(paths []Path) Value {
	values := make([]Value, len(paths))
	for i, p := range paths {
		values[i] = d.appendValue(nil, p)
	}

	if !paths[0].InData() {
		return either(values)
	}

	return either(values).qualified([]byte(d.Importer))
}
