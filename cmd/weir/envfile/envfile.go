// Package envfile reads and changes files of environment variables, in the syntax that dotenv for Node.js, python-dotenv, godotenv
// and Docker Compose share. Errors and warnings never quote a value, because values are secret.
package envfile

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/weir-store/weir/internal/textfile"
)

// MaxSize is the size of the largest file, in bytes. Linux limits the environment of a process to about twice as much.
const MaxSize = 1 << 20

// plainComment begins the comment that lists File.Plain.
const plainComment = "# weir secret import --plain "

// File is a parsed file.
type File struct {
	// Variables are in the order of the file. Each name occurs once.
	Variables []Variable
	// Plain are the names that an earlier import has left in the file.
	Plain []string
	// raw is the content as it was read. All offsets refer to text, which has no byte-order mark and no CRLF.
	raw, text string
	// plainEnd is the end of the last comment that lists Plain, or 0.
	plainEnd int
}

var (
	bare    = regexp.MustCompile(`^[A-Za-z0-9_.:/@+,=-]*$`)
	quoting = strings.NewReplacer("\n", `\n`, "\r", `\r`, `"`, `\"`, `\`, `\\`, `$`, `\$`)
)

// Parse decodes a file, whose values can also use the variables of earlier files. The error completes a sentence that begins with
// the name of the file.
func Parse(content []byte, earlier ...string) (*File, error) {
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
	f, lines, defined := &File{raw: string(content), text: text}, map[string]int{}, map[string]bool{}
	for _, name := range earlier {
		defined[name] = true
	}
	for at, line := 0, 1; at < len(text); {
		start := skipBlanks(text, at)
		end := lineEnd(text, start)
		if names, ok := strings.CutPrefix(text[start:end], plainComment); ok {
			f.Plain, f.plainEnd = append(f.Plain, strings.Fields(strings.ReplaceAll(names, ",", " "))...), end
		} else if start < end && text[start] != '#' {
			v, err := parseVariable(text, start, defined)
			if err != nil {
				return nil, fmt.Errorf("line %d: %w", line, err)
			}
			if first, ok := lines[v.Name]; ok {
				return nil, fmt.Errorf("line %d: %s is already set on line %d; remove one of them", line, v.Name, first)
			}
			v.Line, lines[v.Name], defined[v.Name] = line, line, true
			f.Variables, end = append(f.Variables, v), lineEnd(text, v.end)
		}
		line += 1 + strings.Count(text[at:end], "\n")
		at = end + 1
	}
	return f, nil
}

func skipBlanks(text string, at int) int { return len(text) - len(strings.TrimLeft(text[at:], " \t")) }

func lineEnd(text string, at int) int {
	if n := strings.IndexByte(text[at:], '\n'); n >= 0 {
		return at + n
	}
	return len(text)
}

// Content returns the file as it was read.
func (f *File) Content() []byte { return []byte(f.raw) }

// edit replaces the text between two offsets.
type edit struct {
	start, end int
	text       string
}

// Replace returns the file with new values for some variables, and with further names in Plain. All other bytes remain.
func (f *File) Replace(values map[string]string, plain ...string) []byte {
	var edits []edit
	for _, v := range f.Variables {
		value, ok := values[v.Name]
		if !ok {
			continue
		}
		if !bare.MatchString(value) {
			value = `"` + quoting.Replace(value) + `"`
		}
		if strings.HasPrefix(f.text[v.end:], "#") { // a comment after a quote needs no space, but one after a bare value does
			value += " "
		}
		edits = append(edits, edit{v.start, v.end, value})
	}
	if len(plain) > 0 {
		edits = append(edits, f.addPlain(strings.Join(plain, ",")))
	}
	slices.SortStableFunc(edits, func(a, b edit) int { return a.start - b.start })
	rest, at := strings.TrimPrefix(f.raw, "\uFEFF"), 0
	content := []byte(f.raw[:len(f.raw)-len(rest)])
	for _, e := range edits {
		content = append(append(content, rest[:rawLength(rest, e.start-at)]...), e.text...)
		rest, at = rest[rawLength(rest, e.end-at):], e.end
	}
	return append(content, rest...)
}

func (f *File) addPlain(names string) edit {
	if f.plainEnd > 0 {
		return edit{f.plainEnd, f.plainEnd, "," + names}
	}
	newline := "\n"
	if strings.Contains(f.raw, "\r\n") {
		newline = "\r\n"
	}
	line := plainComment + names + newline
	if !strings.HasSuffix(f.text, "\n") {
		line = newline + line
	}
	return edit{len(f.text), len(f.text), line}
}

// rawLength returns the length of the beginning of raw that has n bytes once CRLF is replaced by LF.
func rawLength(raw string, n int) (length int) {
	for range n {
		if strings.HasPrefix(raw[length:], "\r\n") {
			length++
		}
		length++
	}
	return length
}
