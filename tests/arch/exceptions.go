package arch

import (
	"fmt"
	"strings"
)

// Exceptions are the places that may violate a rule, each with a reason.
type Exceptions []*exception

type exception struct {
	rule, subject string
	used          bool
}

// ParseExceptions parses lines with rule, subject and reason. The subject is a file, a folder
// with its subfolders, or file:declaration.
func ParseExceptions(text string) (Exceptions, error) {
	var list Exceptions
	n := 0
	for line := range strings.Lines(text) {
		n++
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if len(words) < 5 {
			return nil, fmt.Errorf("exceptions: line %d has no reason", n)
		}
		if words[0] == "file-never" {
			return nil, fmt.Errorf("exceptions: line %d: the rule file-never has no exceptions", n)
		}
		list = append(list, &exception{rule: words[0], subject: words[1]})
	}
	return list, nil
}

// Apply removes the findings with an exception and adds one for each unused exception.
func (e Exceptions) Apply(found []Finding) []Finding {
	var left []Finding
	for _, f := range found {
		if !e.cover(f) {
			left = append(left, f)
		}
	}
	for _, x := range e {
		if !x.used {
			left = append(left, Finding{
				Rule: "exception", Path: "tests/arch/exceptions.txt", Name: x.subject,
				Text: x.rule + " " + x.subject + " is an unused exception; remove it",
			})
		}
	}
	return left
}

func (e Exceptions) cover(f Finding) bool {
	covered := false
	for _, x := range e {
		if x.rule == f.Rule && (x.subject == f.Subject() || within(f.Path, []string{x.subject})) {
			x.used, covered = true, true
		}
	}
	return covered
}
