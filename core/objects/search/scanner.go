package search

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/fault"
)

// scanner reads a filter, an order or a path. It keeps the first error, and is at the end of the text from then on.
type scanner struct {
	text string
	at   int
	// place is a JSON Pointer or the name of a parameter. Over HTTP, a pointer to a parameter gives the status 400 instead of 422.
	place string
	fault *fault.Fault
	// warning is the first problem that leaves the text valid.
	warning string
}

func newScanner(text, place string) *scanner { return &scanner{text: text, place: place} }

// position returns the number of the character at a byte of the text, from 1.
func (s *scanner) position(at int) int { return utf8.RuneCountInString(s.text[:at]) + 1 }

// warn records a warning at a byte of the text.
func (s *scanner) warn(at int, problem string) {
	if s.warning == "" {
		s.warning = fmt.Sprintf("%s at position %d: %s", s.place, s.position(at), problem)
	}
}

// function scans a name with an opening parenthesis if they are next, and returns the name in small letters.
func (s *scanner) function() string {
	start := s.skipSpace()
	name := s.word()
	if name == "" || !s.take("(") {
		s.at = start
		return ""
	}
	return strings.ToLower(name)
}

// takeFunction scans the name of a function in any case, with its opening parenthesis, if they are next.
func (s *scanner) takeFunction(name string) bool {
	start := s.skipSpace()
	found := s.function() == name
	if !found {
		s.at = start
	}

	return found
}

// atFunction is takeFunction without moving.
func (s *scanner) atFunction(name string) bool {
	probe := *s

	return probe.takeFunction(name)
}

// closeArgument scans the closing parenthesis of a function.
func (s *scanner) closeArgument() {
	if !s.take(")") {
		s.fail(s.at, "expected a closing parenthesis after the path")
	}
}

// fail records an error at a byte of the text.
func (s *scanner) fail(at int, problem string) {
	if s.fault == nil {
		position := s.position(at)
		detail := fmt.Sprintf("at position %d: %s", position, problem)
		item := fault.Item{Parameter: s.place, Code: "syntax", Detail: detail}
		name, inInput := strings.CutPrefix(s.place, "/")
		if inInput {
			item.Pointer, item.Parameter = s.place, ""
		}
		s.fault = fault.New(fault.ValidationFailed, "%s is invalid %s", name, detail).At(item).With("position", int64(position))
	}
	s.at = len(s.text)
}

// peek returns the next byte, or 0 at the end.
func (s *scanner) peek() byte {
	if s.at == len(s.text) {
		return 0
	}
	return s.text[s.at]
}

// skipSpace returns the position after any white space.
func (s *scanner) skipSpace() int {
	s.run(unicode.IsSpace)
	return s.at
}

// run scans the characters for which in returns true.
func (s *scanner) run(in func(rune) bool) string {
	rest := s.text[s.at:]
	run := rest[:len(rest)-len(strings.TrimLeftFunc(rest, in))]
	s.at += len(run)
	return run
}

func (s *scanner) word() string { return s.run(datapath.InName) }

// take scans a symbol if it is next.
func (s *scanner) take(symbol string) bool {
	found := strings.HasPrefix(s.text[s.skipSpace():], symbol)
	if found {
		s.at += len(symbol)
	}
	return found
}

// keyword scans a word in any case if it is next.
func (s *scanner) keyword(word string) bool {
	start := s.skipSpace()
	found := strings.EqualFold(s.word(), word) && s.peek() != '.'
	if !found {
		s.at = start
	}
	return found
}

// quoted scans a text between two of the next character, in which that character is doubled.
func (s *scanner) quoted(unclosed string) string {
	start, quote := s.at, s.text[s.at:s.at+1]
	for s.peek() == quote[0] {
		n := strings.Index(s.text[s.at+1:], quote)
		if n < 0 {
			s.fail(start, unclosed)
			return ""
		}
		s.at += n + 2
	}
	return strings.ReplaceAll(s.text[start+1:s.at-1], quote+quote, quote)
}

// end fails unless the text has ended.
func (s *scanner) end(problem string) {
	if s.skipSpace() < len(s.text) {
		s.fail(s.at, problem)
	}
}
