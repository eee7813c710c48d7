package search

import (
	"bytes"
	"fmt"
	"time"
)

// Without time(), a literal and a value compare as times only if both are in RFC 3339. Other dates and times compare
// as texts, which is right for some pairs of spellings, and silently wrong for others. This file finds the latter.

// CodeTimeAsText is the code of such a Mistake.
const CodeTimeAsText = "time-as-text"

// spellings is a set of the ways to write a date or a time.
type spellings uint8

const (
	// dateSpelling is 2027-03-01, and normalSpelling the form that Text gives to RFC 3339.
	dateSpelling spellings = 1 << iota
	normalSpelling
	// localSpelling has a time of day after such a date, and zonedSpelling also an offset.
	localSpelling
	zonedSpelling
	// slashSpelling is 2027/03/01 or 2027/3/1, with or without a time of day.
	slashSpelling
)

// spelling returns the spelling of a value that is not a list, by its shape; none if it does not look like a time.
func (v Value) spelling() spellings {
	const date = len("2006-01-02")
	if len(v) <= len("2006/1/2") || v[0] != tagText || (v[5] != '-' && v[5] != '/') || !areDigits(v[1:5]) {
		return 0
	}

	text := v[1:]
	switch {
	case text[4] == '/' && areDigits(text[5:6]) && (text[6] == '/' || text[7] == '/'):
		return slashSpelling
	case len(text) < date || text[4] != '-' || text[7] != '-' || !areDigits(text[5:7]) || !areDigits(text[8:date]):
		return 0
	case len(text) == date:
		return dateSpelling
	case len(text) < len("2006-01-02 15:04") || text[len("2006-01-02 15")] != ':':
		return 0
	case len(text) == len(timeLayout) && text[date] == 'T' && text[len(text)-1] == 'Z':
		return normalSpelling
	case bytes.ContainsAny(text[date+1:], "+-ZzU"):
		return zonedSpelling
	}

	return localSpelling
}

// spellings returns the spellings of a value, or of the elements of a list.
func (v Value) spellings() (all spellings) {
	if v.tag() != tagList {
		return v.spelling()
	}

	for e := range v.elements() {
		all |= e.spelling()
	}

	return all
}

func areDigits(text []byte) bool {
	for _, c := range text {
		if c < '0' || c > '9' {
			return false
		}
	}

	return true
}

// textCheck watches a comparison with a date or a time for values whose text does not compare like their time.
type textCheck struct {
	path int
	// wrong are the spellings of these values. found has those that a run has seen in objects that the caller reads.
	wrong, found spellings
	// name is the compared path, and literal the text of the literal in the filter.
	name, literal string
	// isDate reports that the literal has no time of day.
	isDate bool
}

// checkAsText notes a literal that is compared with the data without time(), if it looks like a date or a time.
func (p *parser) checkAsText(c *condition, x literal) {
	if p.withoutSubqueries || x.value.tag() != tagText { // only queries have findings
		return
	}

	check := &textCheck{path: c.path, name: p.query.nameOf(c.path), literal: x.text, wrong: slashSpelling}
	isBoundary := c.op == less || c.op == greater|equal || (c.op == between && len(c.values) == 0)

	_, form := readTimeIn(string(x.value[1:]), time.UTC)

	switch spelling := x.value.spelling(); {
	case form < monthForm, form == dayForm && bytes.ContainsRune(x.value, '.'): // such as the version 2027.3.1
		return
	case spelling == normalSpelling:
		check.wrong |= dateSpelling | localSpelling | zonedSpelling
	case spelling != dateSpelling && form != monthForm:
		p.root.addMistake(check.mistake("is not in RFC 3339, so it is compared with %s as a text"))
		return
	case !isBoundary:
		check.isDate = true
		check.wrong |= normalSpelling | localSpelling | zonedSpelling
	case !p.query.isInUTC():
		check.wrong |= normalSpelling | zonedSpelling
	default:
		check.wrong |= zonedSpelling
	}

	if c.op == in && len(c.checks) > 0 {
		return
	}

	c.checks = append(c.checks, check)
	p.query.checks = append(p.query.checks, check)
	p.root.allChecks = append(p.root.allChecks, check)
}

// mistake returns the mistake with a problem, whose format takes the path.
func (c *textCheck) mistake(problem string) Mistake {
	return Mistake{
		Code: CodeTimeAsText, Parameter: "filter",
		Detail: fmt.Sprintf("%.80s "+problem, c.literal, c.name),
		Fix:    fmt.Sprintf("write time(%.80s), which compares all spellings as times", c.literal),
	}
}

// result returns the mistake that the runs have found.
func (c *textCheck) result() (Mistake, bool) {
	if c.found == 0 {
		return Mistake{}, false
	}

	if !c.isDate || c.found == slashSpelling {
		return c.mistake("is compared as a text with values at %s that have another spelling or zone"), true
	}

	m := c.mistake("is compared as a text with the times at %s, and so precedes all times of its period")
	m.Fix = rangeFix

	return m, true
}

// note looks at a value of an object. That must not be offered, or a stranger could make a strict query fail.
func (c *textCheck) note(v Value) { c.found |= v.spellings() & c.wrong }

// checkBlock looks for the wrong spellings in a block, since an index can skip exactly the rows that have them.
func (r *Run) checkBlock(p *part, source int) {
	for _, check := range r.checks {
		if check.found != 0 || r.isDerived(check.path) {
			continue
		}

		values := p.column(&r.plan.needs.columns[check.path])
		if values.spellings&check.wrong == 0 && !values.lists {
			continue
		}

		r.enter(p, source, false)
		for n := 0; n < len(p.ids) && check.found == 0; n++ {
			if values.at(n).spellings()&check.wrong != 0 && !p.isDead(n) && !r.isOutdated(p.ids[n]) {
				r.checkRow(check, n)
			}
		}
	}
}

func (r *Run) checkRow(check *textCheck, n int) {
	how, mask := r.at.admit(n)
	if how == Cached || (how == Masked && !r.paths[check.path].isHiddenBy(mask)) {
		check.note(r.at.At(check.path))
	}
}
