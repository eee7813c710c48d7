package chain

import (
	"strconv"
	"strings"
)

const (
	// maxSimple is the length up to which an entry is far from all limits of the JSON parser.
	maxSimple = 4096
	// maxSimpleDigits is the length up to which every number is below 2^53.
	maxSimpleDigits = 15
)

// parseSimple parses a valid entry that consists of printable ASCII without escapes, as nearly all do, without building
// a JSON value. It reports false for any other input; parseJSON then returns the entry or the error.
func parseSimple(b []byte) (*Entry, bool) {
	if len(b) < 2 || len(b) > maxSimple || b[0] != '{' || b[len(b)-1] != '}' || !isPlainASCII(b) {
		return nil, false
	}

	e := &Entry{}
	layout := ""
	known := e.members(&layout)
	unread := known[:]
	var facts []byte

	previous := ""
	for rest := string(b[1:]); rest != ""; {
		name, value, after, ok := cutMember(rest)
		if !ok || name <= previous {
			return nil, false
		}
		previous = name
		rest = after

		if fact, ok := strings.CutPrefix(name, factPrefix); ok {
			facts = appendFact(facts, fact, value)
			continue
		}

		for len(unread) > 0 && unread[0].name != name {
			unread = unread[1:]
		}
		if len(unread) == 0 || !unread[0].setSimple(value) {
			return nil, false
		}
	}

	if facts != nil {
		facts[0] = '{'
		facts = append(facts, '}')
		e.Metadata = facts
	}
	return e, layout == Layout
}

func isPlainASCII(b []byte) bool {
	for _, c := range b {
		if c-' ' > '~'-' ' || c == '\\' {
			return false
		}
	}
	return true
}

// cutMember splits off the first member, with the comma or the final brace after it. A string value keeps its quotes.
func cutMember(text string) (name, value, rest string, ok bool) {
	n := stringLength(text)
	if n == 0 || !strings.HasPrefix(text[n:], ":") {
		return "", "", "", false
	}
	name = text[1 : n-1]
	text = text[n+1:]

	n = max(stringLength(text), numberLength(text))
	value, rest = text[:n], text[n:]
	if rest == "}" {
		return name, value, "", n > 0
	}

	rest, ok = strings.CutPrefix(rest, ",")
	return name, value, rest, ok && n > 0
}

// stringLength returns the length of the string at the start of a text, with its quotes; 0 if there is none.
func stringLength(text string) int {
	if !strings.HasPrefix(text, `"`) {
		return 0
	}

	n := strings.IndexByte(text[1:], '"')
	if n < 0 {
		return 0
	}
	return n + 2
}

// numberLength returns the length of the short, canonical whole number at the start of a text; 0 if there is none.
func numberLength(text string) int {
	n := 0
	for n < len(text) && text[n] >= '0' && text[n] <= '9' {
		n++
	}

	if n > maxSimpleDigits || (n > 1 && text[0] == '0') {
		return 0
	}
	return n
}

// appendFact appends a comma and a member.
func appendFact(facts []byte, name, value string) []byte {
	if facts == nil {
		facts = make([]byte, 0, 192)
	}

	facts = append(append(facts, `,"`...), name...)
	return append(append(facts, `":`...), value...)
}

// setSimple sets the member to a value of cutMember, and reports whether that has the right type.
func (m member) setSimple(value string) bool {
	if m.number != nil {
		n, err := strconv.ParseUint(value, 10, 53)
		*m.number = n
		return err == nil
	}

	if value[0] != '"' {
		return false
	}
	*m.text = value[1 : len(value)-1]
	return true
}
