// Package datapath parses the paths that name a field in the data of an object. Filters, orders, unique constraints,
// references, object.modify, redactions and protected fields all use it.
//
// A path is written as in a filter: data, and then names that are joined by dots. A name with other characters than
// letters, digits and _ is put in backquotes. The paths of rules have a second spelling, without data and with [*] for
// the items of a list; see Readings.
package datapath

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Data is the first name of a path in the spelling of filters.
const Data = "data"

// Each is the step into the items of a list.
const Each = "[*]"

// Step is a name in a path.
type Step struct {
	Name string
	// Lists is the number of times that Each follows the name.
	Lists int
}

// Path is a sequence of names.
type Path []Step

// Names returns the names of a path.
func (p Path) Names() []string {
	names := make([]string, len(p))
	for i := range p {
		names[i] = p[i].Name
	}

	return names
}

// Overlaps reports whether two paths have the same names, or one leads into the other.
func (p Path) Overlaps(other Path) bool {
	n := min(len(p), len(other))

	return slices.EqualFunc(p[:n], other[:n], func(a, b Step) bool { return a.Name == b.Name })
}

// Syntax is a way to write paths.
type Syntax struct {
	// inName reports whether a character can be a part of a name without backquotes.
	inName func(r rune) bool
	// quotes allows names in backquotes, and lists allows Each after a name.
	quotes, lists bool
}

var (
	// Filter is the syntax of filters. It depends on Unicode tables, so replicas must not use it when they apply a
	// command.
	Filter = Syntax{inName: InName, quotes: true}
	// Portable is Filter for replicas. It accepts all characters beyond ASCII in a name.
	Portable = Syntax{inName: func(r rune) bool { return r >= utf8.RuneSelf || InName(r) }, quotes: true}
	// Lenient is Filter with Each, and with any name that has no dot and no bracket.
	Lenient = Syntax{inName: isNotSeparator, quotes: true, lists: true}
	// Literal is Lenient without backquotes. Below feature level 13, it is the only syntax of rules.
	Literal = Syntax{inName: isNotSeparator, lists: true}
)

// InName reports whether a character can be a part of a name in a filter, without backquotes.
func InName(r rune) bool {
	return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) || unicode.IsMark(r)
}

func isNotSeparator(r rune) bool { return r != '.' && r != '[' && r != ']' }

// Problem is the reason why a text does not begin with a path.
type Problem int

// The results of Cut.
const (
	None Problem = iota
	MissingName
	UnclosedQuote
)

// Cut returns the path at the start of a text, and the rest of the text. After a problem, it returns the names before
// it, and the rest begins where it is.
func (s Syntax) Cut(text string) (path Path, rest string, problem Problem) {
	rest = text
	for more := true; more; rest, more = strings.CutPrefix(rest, ".") {
		var step Step
		if step.Name, rest, problem = s.cutName(rest); problem != None {
			return path, rest, problem
		}

		for s.lists && strings.HasPrefix(rest, Each) {
			rest = rest[len(Each):]
			step.Lists++
		}

		path = append(path, step)
	}

	return path, rest, None
}

// Parse returns the path that a text consists of, or false.
func (s Syntax) Parse(text string) (Path, bool) {
	path, rest, problem := s.Cut(text)

	return path, problem == None && rest == ""
}

func (s Syntax) cutName(text string) (name, rest string, problem Problem) {
	if s.quotes && strings.HasPrefix(text, "`") {
		return cutQuoted(text)
	}

	rest = strings.TrimLeftFunc(text, s.inName)
	if len(rest) == len(text) {
		return "", text, MissingName
	}

	return text[:len(text)-len(rest)], rest, None
}

// cutQuoted returns the name between backquotes, in which a backquote is doubled.
func cutQuoted(text string) (name, rest string, problem Problem) {
	for rest = text; strings.HasPrefix(rest, "`"); {
		var closed bool
		if _, rest, closed = strings.Cut(rest[1:], "`"); !closed {
			return "", text, UnclosedQuote
		}
	}

	return strings.ReplaceAll(text[1:len(text)-len(rest)-1], "``", "`"), rest, None
}

// Format returns a path in a form that Parse reads. Literal cannot write a name with a dot or a bracket.
func (s Syntax) Format(path Path) string {
	var b strings.Builder
	for i, step := range path {
		if i > 0 {
			b.WriteByte('.')
		}

		b.WriteString(s.quote(step.Name))
		if s.lists {
			b.WriteString(strings.Repeat(Each, step.Lists))
		}
	}

	return b.String()
}

func (s Syntax) quote(name string) string {
	plain := name != "" && name[0] != '`' && !strings.ContainsFunc(name, func(r rune) bool { return !s.inName(r) })
	if plain || !s.quotes {
		return name
	}

	return "`" + strings.ReplaceAll(name, "`", "``") + "`"
}

// Of returns the path that consists of some names.
func Of(names ...string) Path {
	path := make(Path, len(names))
	for i, name := range names {
		path[i].Name = name
	}

	return path
}

// Spell returns a path below the data in the spelling of filters.
func Spell(path Path) string { return Data + "." + Filter.Format(path) }

// NamesOf returns the names in the path of a rule as a filter reads them; nil if it has no reading.
func NamesOf(text string) []string {
	all := Readings(text)
	if len(all) == 0 {
		return nil
	}

	return all[len(all)-1].Names()
}

// Readings returns the paths below the data that the path of a rule can mean: none, one or two. A guard covers all of
// them.
//
// The first one is literal, so data.ssn is the field ssn of a field with the name data. The last one is as in a filter,
// where data stands for the data themselves and backquotes are not a part of a name.
func Readings(text string) (all []Path) {
	literal, ok := Literal.Parse(text)
	if ok {
		all = append(all, literal)
	}

	if ok && !strings.HasPrefix(text, Data+".") && !strings.Contains(text, "`") {
		return all
	}

	filter, valid := Lenient.Parse(strings.TrimPrefix(text, Data+"."))
	if valid && (!ok || !slices.Equal(filter, literal)) {
		all = append(all, filter)
	}

	return all
}
