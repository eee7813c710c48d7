package search

import (
	"bytes"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/urn"
)

// Document is one object as a query sees it. A query and a table keep no part of it after they have asked for the next one.
type Document struct {
	// Property returns the value of a path outside of the data.
	Property func(name string) Value
	// Data is the content in JSON; nil if it cannot be read.
	Data []byte
	// Importer is the owner if the object is a copy from a partner, and otherwise empty.
	Importer urn.ID
	// Work is the work that was done on the object, beyond reading it.
	Work int

	// members is valid if split is set.
	members []member
	split   bool
}

// member is a top-level member of the data, with the canonical text of its value.
type member struct {
	name, text []byte
	// parsed is set by the first path that needs more than the text.
	parsed *canon.Value
}

// topMembers returns the members of the data without parsing their values.
func (d *Document) topMembers() []member {
	if d.split {
		return d.members
	}
	d.split = true
	d.Work += len(d.Data)
	data, _ := canon.Canonical(d.Data) // the store has parsed it before; anything else has no members
	if in := canon.NewCursor(data); in.Enter('{') {
		for in.More() {
			text, name := in.Name()
			if len(text) == len(`"":`)+len(name) {
				name = text[1 : 1+len(name)]
			} else { // the cursor reuses the memory of a name with escapes
				name = bytes.Clone(name)
			}
			d.members = append(d.members, member{name: name, text: in.Skip()})
		}
	}
	return d.members
}

// data returns the whole content.
func (d *Document) data() canon.Value {
	d.Work += workPerByte * len(d.Data)
	parsed, _ := canon.Parse(d.Data) // as in topMembers
	return parsed
}

// appendValue appends the value at a path.
func (d *Document) appendValue(b Value, p Path) Value {
	if p[0] != verbatim && !p.InData() {
		return append(b, d.Property(p[0])...)
	}
	m, members := &member{text: []byte("null")}, d.topMembers()
	for i := range members {
		if string(members[i].name) == p[1] {
			m = &members[i]
			break
		}
	}
	if p[0] == verbatim {
		text, _ := canon.Unquote(m.text)
		return append(append(b, tagText), text...)
	}
	return d.appendMember(b, m, p[2:])
}

// appendMember is appendValue for the names below a member.
func (d *Document) appendMember(b Value, m *member, names []string) Value {
	first := m.text[0]
	switch {
	case first == '[', first == '{' && len(names) > 0:
		if m.parsed == nil {
			parsed, _ := canon.Parse(m.text) // as in topMembers
			m.parsed = &parsed
			d.Work += workPerByte * len(m.text)
		}
		v, work := lookup(*m.parsed, names)
		d.Work += work
		return append(b, v...)
	case first == 'n', len(names) > 0:
		return b
	}

	switch first {
	case '{':
		return append(b, tagMap)
	case 't', 'f':
		return append(b, ValueOf(canon.Value{Kind: canon.Bool, Bool: first == 't'})...)
	case '"':
		if text := m.text[1 : len(m.text)-1]; isOwnValue(text) {
			return append(append(b, tagText), text...)
		}
		text, _ := canon.Unquote(m.text)
		d.Work += workPerByte * len(text)
		return append(b, Text(text)...)
	}

	return appendNumber(append(b, tagNumber), string(m.text))
}

// isOwnValue reports whether Text would leave the inside of a JSON string as it is. It can return false for such a text.
func isOwnValue(text []byte) bool {
	if len(text) >= len("2006-01-02T15:04:05Z") && text[4] == '-' {
		return false
	}
	for _, c := range text {
		if c >= utf8.RuneSelf || c == '\\' {
			return false
		}
	}
	return true
}
