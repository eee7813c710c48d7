package search

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/fault"
)

// Path names a member of an object: Data followed by names, or one of Properties.
type Path []string

// Data is the first name of a path into the data.
const Data = datapath.Data

// Properties are the paths outside of the data.
var Properties = []string{"id", "type", "owner_id", "version", "created_at", "updated_at", "created_by"}

// maxNames is the maximum number of names in a path.
const maxNames = 8

// onePath is the problem of a text with more than a path.
const onePath = "write one path, such as data.status; " +
	"put a name with other characters than letters, digits and _ in backquotes"

// ParsePath parses a path. place is its JSON Pointer or the name of its parameter, for the fault.
func ParsePath(text, place string) (Path, *fault.Fault) {
	s := newScanner(text, place)
	p := s.path()
	s.end(onePath)
	return p, s.fault
}

// path scans a path.
func (s *scanner) path() Path {
	start := s.skipSpace()
	p := s.names()
	switch {
	case s.fault != nil, len(p) == 1 && slices.Contains(Properties, p[0]):
	case len(p) == 1 && s.peek() == '(':
		s.fail(start, "this function is not available here; write a path such as data.name, and use LIKE to ignore the case")
	case len(p) > maxNames:
		s.fail(start, "a path has at most 8 names")
	case len(p) == 1 && p[0] == Data:
		s.fail(start, "name a field of the data, such as data.status")
	case p[0] == "origin" && len(p) > 1:
		s.fail(start, "the origin of a copy cannot be queried, but connector.traffic with object_id returns the ID of "+
			"a copy; for a field of the data, write "+p.suggestion())
	case p[0] != Data:
		s.fail(start, "write "+p.suggestion()+"; a path begins with data, or is one of "+strings.Join(Properties, ", "))
	}
	return p
}

// suggestion returns the path that was probably meant.
func (p Path) suggestion() string {
	const longest = 64
	if first := strings.ToLower(p[0]); first == Data && len(p) > 1 || len(p) == 1 && slices.Contains(Properties, first) {
		p = append(Path{first}, p[1:]...)
	} else {
		p = append(Path{Data}, p...)
	}
	if text := p.String(); len(text) <= longest {
		return text
	}
	return "data.NAME"
}

// names scans names that are joined by dots. After an error, the last one is empty.
func (s *scanner) names() Path {
	path, rest, problem := datapath.Filter.Cut(s.text[s.at:])
	s.at = len(s.text) - len(rest)

	switch problem {
	case datapath.None:
		return path.Names()
	case datapath.UnclosedQuote:
		s.fail(s.at, "the name has no closing backquote; add `")
	case datapath.MissingName:
		s.fail(s.at, "expected a path, such as data.status; "+
			"put a name with other characters than letters, digits and _ in backquotes")
	}

	return append(path.Names(), "")
}

// String returns the path in the form that ParsePath reads.
func (p Path) String() string { return datapath.Filter.Format(datapath.Of(p...)) }

// InData reports whether the path leads into the data.
func (p Path) InData() bool { return p[0] == Data }

// Lookup returns the value at a path that leads into data. If the path meets a list, the value is the list of the values in its elements.
func (p Path) Lookup(data canon.Value) Value {
	v, _ := lookup(data, p[1:])
	return v
}

// lookup returns the value at some names below a top-level member.
func lookup(member canon.Value, names []string) (v Value, work int) {
	list := elementList{names: names}
	at := 0
	for ; at < len(names) && member.Kind != canon.Array; at++ {
		member, _ = member.Get(names[at])
	}
	if member.Kind != canon.Array {
		return ValueOf(member), len(member.Text) * workPerByte
	}
	list.add(&member, at)
	if list.hasNull {
		list.values = append(list.values, nil)
	}
	return listOf(list.values), list.work
}

// elementList collects the values at some names in the elements of a list.
type elementList struct {
	names   []string
	values  []Value
	hasNull bool
	work    int
}

// add adds the values in v, to which the names before at have led.
func (l *elementList) add(v *canon.Value, at int) {
	l.work += workPerElement
	switch {
	case len(v.Elems) > 0:
		for i := range v.Elems {
			l.add(&v.Elems[i], at)
		}
	case v.Kind == canon.Null, v.Kind == canon.Array, at < len(l.names) && len(v.Members) == 0:
		l.hasNull = true
	case at == len(l.names):
		l.values, l.work = append(l.values, ValueOf(*v)), l.work+workPerValue
	default:
		member, _ := v.Get(l.names[at])
		l.add(&member, at+1)
	}
}
