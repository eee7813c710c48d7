package search

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
)

// Path names a member of an object: Data followed by names, or one of Properties.
type Path []string

// Data is the first name of a path into the data.
const Data = "data"

// Properties are the paths outside of the data.
var Properties = []string{"id", "type", "owner_id", "version", "created_at", "updated_at", "created_by"}

// maxNames is the maximum number of names in a path.
const maxNames = 8

// ParsePath parses a path. place is its JSON Pointer or the name of its parameter, for the fault.
func ParsePath(text, place string) (Path, *fault.Fault) {
	s := newScanner(text, place)
	p := s.path()
	s.end("write one path, such as data.status; put a name with other characters than letters, digits and _ in backquotes")
	return p, s.fault
}

// path scans a path.
func (s *scanner) path() Path {
	start := s.skipSpace()
	p := Path{s.name()}
	for s.fault == nil && s.peek() == '.' {
		s.at++
		p = append(p, s.name())
	}
	switch {
	case s.fault != nil, len(p) == 1 && slices.Contains(Properties, p[0]):
	case len(p) > maxNames:
		s.fail(start, "a path has at most 8 names")
	case len(p) == 1 && p[0] == Data:
		s.fail(start, "name a member of the data, such as data.status")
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

// name scans a name, which may be in backquotes.
func (s *scanner) name() string {
	if s.peek() == '`' {
		return s.quoted("the name has no closing backquote; add `")
	}
	name := s.word()
	if name == "" {
		s.fail(s.at, "expected a path, such as data.status; put a name with other characters than letters, digits and _ in backquotes")
	}
	return name
}

// String returns the path in the form that ParsePath reads.
func (p Path) String() string {
	names := slices.Clone(p)
	for i, name := range names {
		if name == "" || strings.ContainsFunc(name, func(r rune) bool { return !inName(r) }) {
			names[i] = "`" + strings.ReplaceAll(name, "`", "``") + "`"
		}
	}
	return strings.Join(names, ".")
}

// InData reports whether the path leads into the data.
func (p Path) InData() bool { return p[0] == Data }

// Lookup returns the value at a path that leads into data. If the path meets a list, the value is the list of the values in its elements.
func (p Path) Lookup(data canon.Value) Value {
	v, _ := p.lookup(data)
	return v
}

func (p Path) lookup(data canon.Value) (v Value, work int) {
	names := p[1:]
	for ; len(names) > 0 && data.Kind != canon.Array; names = names[1:] {
		data, _ = data.Get(names[0])
	}
	if data.Kind != canon.Array {
		return ValueOf(data), len(data.Text) * workPerByte
	}
	var list elementList
	list.add(&data, names)
	if list.hasNull {
		list.values = append(list.values, nil)
	}
	return listOf(list.values), list.work
}

// elementList collects the values at a path in the elements of a list.
type elementList struct {
	values  []Value
	hasNull bool
	work    int
}

func (l *elementList) add(v *canon.Value, names []string) {
	l.work += workPerElement
	switch {
	case len(v.Elems) > 0:
		for i := range v.Elems {
			l.add(&v.Elems[i], names)
		}
	case v.Kind == canon.Null, v.Kind == canon.Array, len(names) > 0 && len(v.Members) == 0:
		l.hasNull = true
	case len(names) == 0:
		l.values, l.work = append(l.values, ValueOf(*v)), l.work+workPerValue
	default:
		member, _ := v.Get(names[0])
		l.add(&member, names[1:])
	}
}
