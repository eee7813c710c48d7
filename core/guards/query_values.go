package guards

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/urn"
)

// kindsAt returns the kinds that the contracts give the field at some names, or the items of its list; none if they
// leave that open.
func (f *fields) kindsAt(names []string) kindSet {
	nodes := f.follow(names)
	if len(nodes) <= len(names) || f.budget.isSpent() {
		return 0
	}

	n := nodes[len(names)]
	if n.kinds&arrayKind != 0 && n.itemKinds == 0 {
		return 0
	}

	return (n.kinds | n.itemKinds) &^ arrayKind
}

// ofUse returns the findings of the use that a query makes of a declared path.
func (t *queriedType) ofUse(m search.Mention, path search.Path, pointer string) (found []finding) {
	lacks := func(kind kindSet, problem, fix string) []finding {
		if kinds := t.kindsAt(path[1:]); kinds == 0 || kinds&kind != 0 {
			return nil
		}

		detail := fmt.Sprintf("in the contract of the type %q, %s %s", t.typ, spellNames(path[1:]), problem)

		return []finding{{Code: "value-impossible", Pointer: pointer, Detail: detail, Fix: fix}}
	}

	switch m.Role {
	case search.Matched:
		return lacks(stringKind, "is not a string, so no pattern matches it", "compare it with = or BETWEEN")
	case search.Timed:
		if m.Date != "" && t.hasFormat(path[1:], "date-time") {
			x := search.DateAsInstant(m.Date, spellNames(path[1:]))
			return []finding{{Code: x.Code, Pointer: pointer, Detail: x.Detail, Fix: x.Fix}}
		}

		return lacks(stringKind, "is not a string, so it is never a time", "name a field with dates or times")
	case search.Summed:
		return lacks(numberKind, "is not a number, so it adds nothing", "name a field with numbers")
	case search.Followed:
		return t.checkHoldsIDs(t.current(path[1:]), "a reference", pointer)
	case search.Read, search.Equated, search.Ordered:
	}

	for _, v := range m.Values {
		literal := search.Literal{Path: path, Value: v, IsOrder: m.Role == search.Ordered}
		found = append(found, t.ofLiteral(literal, pointer)...)
		found = append(found, t.ofText(literal, pointer)...)
	}

	return found
}

// hasFormat reports whether a contract gives the field at some names one of some formats.
func (f *fields) hasFormat(names []string, formats ...string) bool {
	nodes := f.follow(names)

	return len(nodes) > len(names) && slices.ContainsFunc(nodes[len(names)].schemas, func(s subschema) bool {
		format := s.get("format")
		return format.is(canon.String) && slices.Contains(formats, format.value.Text)
	})
}

// ofText returns a finding if a reference or a time is compared with a text that cannot be one.
func (t *queriedType) ofText(x search.Literal, pointer string) []finding {
	names := x.Path[1:]
	value := x.Value.JSON()
	if value.Kind != canon.String || value.Text == "" {
		return nil
	}

	problem := finding{Code: "value-impossible", Pointer: pointer}
	digits := len(value.Text) - len(strings.TrimLeft(value.Text, "0123456789"))
	switch {
	case t.targetOf(names) != "" && !x.IsOrder && !strings.HasPrefix(value.Text, urn.PrefixObject+"_"):
		problem.Detail = fmt.Sprintf("%s has the ID of an object, and %.80q is not one", spellNames(names), value.Text)
		problem.Fix = "compare a field of the target, as in " + spellNames(names) + "->data.name"
	case digits < len("2006") && t.hasFormat(names, "date", "date-time"):
		problem.Detail = fmt.Sprintf("%s is a time, and %.80q does not begin with a year", spellNames(names), value.Text)
		problem.Fix = "write it as in time('2027-03-01')"
	default:
		return nil
	}

	return []finding{problem}
}

// compareKinds adds a finding if two compared paths have no kind in common.
func (e *queryExaminer) compareKinds(m search.Mention, pointer string) {
	kinds := e.kindsOf(m, pointer)
	others := e.kindsOf(*m.Other, pointer)
	if kinds == 0 || others == 0 || kinds&others&scalarKinds != 0 {
		return
	}

	e.add(finding{
		Code: "value-impossible", Pointer: pointer,
		Detail: fmt.Sprintf("%.300s and %.300s have different types or are JSON objects, so no values of them match",
			m.Route, m.Other.Route),
		Fix: "compare two strings, two numbers or two booleans",
	})
}

// compareTargets adds a finding if a path has IDs of another type than the one that it is matched with.
func (e *queryExaminer) compareTargets(m search.Mention, other, pointer string) {
	own := e.identifiedBy(m, pointer)
	isDeclared := m.Route.Last().InData() || (m.Other != nil && m.Other.Route.Last().InData())
	if !isDeclared || own == "" || other == "" || canon.NormalizeText(own) == canon.NormalizeText(other) {
		return
	}

	if e.typeOf(other).fields == nil { // checkType reports a misspelled type
		return
	}

	e.add(finding{
		Code: "value-impossible", Pointer: pointer,
		Detail: fmt.Sprintf("%.300s has IDs of the type %q, and is matched with IDs of the type %q", m.Route, own, other),
		Fix:    "correct the type, or name another reference",
	})
}

// identifiedBy returns the type of the objects whose IDs are at the end of a route; empty if that is not known.
func (e *queryExaminer) identifiedBy(m search.Mention, pointer string) string {
	path := m.Route.Last()
	if path[0] == "id" && !m.Route.HasSteps() {
		return cmp.Or(m.Type, e.in.Type)
	}

	if !path.InData() {
		return ""
	}

	t, ok := e.follow(m, pointer)
	if !ok {
		return ""
	}

	return t.targetOf(path[1:])
}

// kindsOf is kindsAt for the end of a route.
func (e *queryExaminer) kindsOf(m search.Mention, pointer string) kindSet {
	path := m.Route.Last()
	switch {
	case path[0] == "version":
		return numberKind
	case !path.InData():
		return stringKind
	}

	t, ok := e.follow(m, pointer)
	if !ok {
		return 0
	}

	return t.kindsAt(path[1:])
}
