// Package envfile reads and changes files of environment variables, in the syntax that shells, dotenv and Docker Compose
// share. It expands no variables. Errors name a line and never quote it, because values are secret.
package envfile

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/weir-store/weir/internal/textfile"
)

// MaxSize is the size of the largest file, in bytes. Linux limits the environment of a process to about twice as much.
const MaxSize = 1 << 20

// Variable is an assignment in a file.
type Variable struct {
	Name, Value string
	// Line is the line on which the assignment begins.
	Line int
	// Expands reports whether the value refers to a variable: as ${NAME}, or as $NAME if an earlier line sets it. Any other $ is
	// probably part of a password.
	Expands bool
	// start and end are the offsets of the value, including its quotes.
	start, end int
}

// File is a parsed file.
type File struct {
	// Variables are in the order of the file. Each name occurs once.
	Variables []Variable
	text      string
	crlf      bool
}

var (
	assignment = regexp.MustCompile(`^(?:export[ \t]+)?([A-Za-z_][A-Za-z0-9_.-]*)[ \t]*=`)
	comment    = regexp.MustCompile(`[ \t]#`)
	expansion  = regexp.MustCompile(`(?:^|[^\\])\$(\{?)([A-Za-z_]\w*)`)
	escapes    = strings.NewReplacer(`\n`, "\n", `\r`, "\r", `\t`, "\t", `\"`, `"`, `\\`, `\`, `\$`, `$`)
	bare       = regexp.MustCompile(`^[A-Za-z0-9_.:/@+,=-]*$`)
	quoting    = strings.NewReplacer("\n", `\n`, "\r", `\r`, `"`, `\"`, `\`, `\\`, `$`, `\$`)
)

// Parse decodes a file. The error completes a sentence that begins with its name.
func Parse(content []byte) (*File, error) {
	if len(content) > MaxSize {
		return nil, errors.New("is larger than 1 MiB")
	}
	text, err := textfile.Decode(content)
	if err != nil {
		return nil, err
	}
	if strings.Contains(text, "\r") && !strings.Contains(text, "\n") {
		return nil, errors.New("has lines that end in CR; save it with LF or CRLF")
	}
	f := &File{text: text, crlf: bytes.Contains(content, []byte("\r\n"))}
	lines := map[string]int{}
	for at, line := 0, 1; at < len(text); {
		start := skipBlanks(text, at)
		end := lineEnd(text, start)
		if start < end && text[start] != '#' {
			v, err := parseVariable(text, start)
			if err != nil {
				return nil, fmt.Errorf("line %d: %w", line, err)
			}
			if first, ok := lines[v.Name]; ok {
				return nil, fmt.Errorf("line %d: %s is already set on line %d; remove one of them", line, v.Name, first)
			}
			v.Expands = refersTo(lines, text[v.start:v.end])
			v.Line, lines[v.Name] = line, line
			f.Variables, end = append(f.Variables, v), lineEnd(text, v.end)
		}
		line += 1 + strings.Count(text[at:end], "\n")
		at = end + 1
	}
	return f, nil
}

func parseVariable(text string, at int) (Variable, error) {
	end := lineEnd(text, at)
	match := assignment.FindStringSubmatch(text[at:end])
	if match == nil {
		return Variable{}, errors.New("is not of the form NAME=value; put a value of several lines in quotes, and # before a comment")
	}
	at += len(match[0])
	v := Variable{Name: match[1], start: skipBlanks(text, at)}
	if v.start == end || text[v.start] != '"' && text[v.start] != '\'' {
		if found := comment.FindStringIndex(text[at:end]); found != nil {
			end = at + found[0]
		}
		v.Value = strings.Trim(text[at:end], " \t")
		v.start = min(v.start, end)
		v.end = v.start + len(v.Value)
		return v, nil
	}
	if v.end = quoteEnd(text, v.start); v.end < 0 {
		return v, errors.New("the value has no closing quote")
	}
	if next := skipBlanks(text, v.end); next < lineEnd(text, next) && text[next] != '#' {
		return v, errors.New(`text follows the closing quote; write a quote within double quotes as \"`)
	}
	if v.Value = text[v.start+1 : v.end-1]; text[v.start] == '"' {
		v.Value = escapes.Replace(v.Value)
	}
	return v, nil
}

// refersTo computes Variable.Expands for a value with its quotes.
func refersTo(defined map[string]int, value string) bool {
	return !strings.HasPrefix(value, "'") && slices.ContainsFunc(expansion.FindAllStringSubmatch(value, -1), func(match []string) bool {
		return match[1] != "" || defined[match[2]] > 0
	})
}

// quoteEnd returns the offset after the quote that closes the one at start, or -1.
func quoteEnd(text string, start int) int {
	for at := start + 1; at < len(text); at++ {
		switch {
		case text[at] == text[start]:
			return at + 1
		case text[at] == '\\' && text[start] == '"':
			at++
		}
	}
	return -1
}

func skipBlanks(text string, at int) int { return len(text) - len(strings.TrimLeft(text[at:], " \t")) }

func lineEnd(text string, at int) int {
	if n := strings.IndexByte(text[at:], '\n'); n >= 0 {
		return at + n
	}
	return len(text)
}

// Replace returns the file with new values for some variables. Comments and all other lines remain.
func (f *File) Replace(values map[string]string) []byte {
	var b strings.Builder
	at := 0
	for _, v := range f.Variables {
		value, ok := values[v.Name]
		if !ok {
			continue
		}
		if !bare.MatchString(value) {
			value = `"` + quoting.Replace(value) + `"`
		}
		b.WriteString(f.text[at:v.start] + value)
		if at = v.end; strings.HasPrefix(f.text[at:], "#") { // a comment after a quote needs no space, but one after a bare value does
			b.WriteByte(' ')
		}
	}
	b.WriteString(f.text[at:])
	if f.crlf {
		return []byte(strings.ReplaceAll(b.String(), "\n", "\r\n"))
	}
	return []byte(b.String())
}
