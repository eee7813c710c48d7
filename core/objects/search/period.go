package search

import "time"

// periodForms are the functions of group_by, with the least precise form of a time that each can use.
var periodForms = map[string]timeForm{"day": dayForm, "month": monthForm, "year": yearForm}

// periodLengths are the lengths of the beginnings of a date that name a period.
var periodLengths = [...]int{dayForm: len(time.DateOnly), monthForm: len("2006-01"), yearForm: len("2006")}

// period converts times to their day, month or year.
type period struct {
	form   timeForm
	zone   *time.Location
	buffer Value
}

// of returns the period of a value, or the distinct periods of the elements of a list. The result is valid until the next call.
func (p *period) of(v Value) (periods Value, work int) {
	if v.tag() != tagList {
		p.buffer = p.appendOne(p.buffer[:0], v)
		return p.buffer, workPerLookup
	}
	var all []Value
	for e := range v.elements() {
		all = append(all, p.appendOne(nil, e))
	}
	return listOf(all), workPerLookup * 4 * len(all)
}

// appendOne appends the period of a time or a date as a text. It appends nothing, which is null, for all other values. Dates, and times
// without a zone, are already local.
func (p *period) appendOne(b, v Value) Value {
	if v.tag() != tagText {
		return b
	}
	t, form := readTime(string(v[1:]))
	if form == zonedForm {
		t = t.In(p.zone)
	}
	year, month, day := t.Date()
	if form < p.form || year < 0 || year > 9999 {
		return b
	}
	date := [...]byte{digit(year / 1000), digit(year / 100), digit(year / 10), digit(year), '-', digit(int(month) / 10), digit(int(month)), '-', digit(day / 10), digit(day)}
	return append(append(b, tagText), date[:periodLengths[p.form]]...)
}

// digit returns the last digit of a number.
func digit(n int) byte { return '0' + byte(n%10) }
