// Package markers_test plants a marker in every text member of every command as one person, erases the person, and searches for the markers.
//
// A new command or text member needs a call in testdata/records.txt, or a line in testdata/unplanted.txt. If its text survives,
// declare it with core/personal, or give the reason in erasure.RemainingTexts.
package markers_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/op"
)

var catalog = core.NewCatalog()

// member is a command and the path of a text in its input, such as "target.create gates.name".
type member string

func (m member) command() string {
	name, _, _ := strings.Cut(string(m), " ")
	return name
}

// child returns a member of an object.
func (m member) child(name string) member {
	if strings.Contains(string(m), " ") {
		return m + member("."+name)
	}
	return m + member(" "+name)
}

// closedTypes decode only the words of the program.
var closedTypes = []string{"Role", "Scope", "Cursor"}

// textMembers returns the members below m in which a caller can choose a text.
func textMembers(m member, f *op.Field, s *op.Shape) (found []member) {
	switch s.Form {
	case op.FormString:
		isFree := s.Format == "" && len(f.Enum) == 0 && !slices.Contains(closedTypes, s.Name)
		if isFree || s.Format == "id" && len(f.Prefixes) == 0 {
			return []member{m}
		}
	case op.FormJSON, op.FormAny:
		return []member{m}
	case op.FormArray:
		return textMembers(m, f, s.Elem)
	case op.FormMap:
		return append(textMembers(m.child("*"), f, s.Elem), m)
	case op.FormObject:
		for _, inner := range s.Fields {
			if !inner.Prepared {
				found = append(found, textMembers(m.child(inner.Name), inner, inner.Shape)...)
			}
		}
	case op.FormInteger, op.FormBoolean:
	}
	return found
}

// allMembers returns the text members of the commands that a caller can reach.
func allMembers() (all []member) {
	for _, o := range catalog.Operations() {
		if !o.Internal && o.Kind == op.KindCommand {
			all = append(all, textMembers(member(o.Name), nil, o.Input)...)
		}
	}
	return all
}

// membersIn returns the members of a command that is followed by their paths.
func membersIn(line string) (found []member) {
	words := strings.Fields(line)
	for _, path := range words[1:] {
		found = append(found, member(words[0]).child(path))
	}
	return found
}

// remainingMembers returns the members whose texts may survive an erasure.
func remainingMembers() (found []member) {
	for _, r := range erasure.RemainingTexts {
		for _, line := range r.Members {
			found = append(found, membersIn(line)...)
		}
	}
	return found
}

// readLines returns the lines of a file in testdata, without comments.
func readLines(t *testing.T, name string) (lines []string) {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name)
	noError(t, err)
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	return lines
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
