// Package document parses JSON and YAML files, with the line of each value.
package document

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"sort"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/textfile"
)

// Document is a JSON or YAML value in a file.
type Document struct {
	Value canon.Value
	// Text is the value as JSON, with its members in the order of the file.
	Text []byte
	// lines contains the line of each value, by JSON pointer.
	lines map[string]int
}

// Line returns the line of a value, or the line of the closest value around it.
func (d *Document) Line(pointer string) int {
	for {
		if n, ok := d.lines[pointer]; ok || pointer == "" {
			return n
		}
		pointer = pointer[:max(strings.LastIndexByte(pointer, '/'), 0)]
	}
}

// LineError is a problem in a line of a file.
type LineError struct {
	Line    int
	Problem string
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Problem) }

// valueParser is canon.Parse or canon.ParseLarge.
type valueParser func([]byte) (canon.Value, *fault.Fault)

// Parse returns the documents in a file. A file is JSON if its name ends in .json or if it
// begins with a bracket, and YAML otherwise. YAML files can contain JSON.
func Parse(name string, raw []byte) ([]*Document, error) { return parse(name, raw, canon.Parse) }

// ParseLarge is Parse for a file that can have more names than the input of a call.
func ParseLarge(name string, raw []byte) ([]*Document, error) {
	return parse(name, raw, canon.ParseLarge)
}

func parse(name string, raw []byte, parseValue valueParser) ([]*Document, error) {
	text, err := textfile.Decode(raw)
	if err != nil {
		return nil, err
	}

	text = strings.TrimRight(text, " \t\n") + "\n"
	start := strings.TrimSpace(text)
	if start == "" {
		return nil, errors.New("is empty")
	}

	ext := strings.ToLower(filepath.Ext(name))
	if start[0] != '{' && start[0] != '[' && ext != ".json" {
		return parseYAML(text, parseValue)
	}

	found, err := parseJSON(text, parseValue)
	if err != nil && IsYAMLName(name) {
		return parseYAML(text, parseValue)
	}
	return found, err
}

// IsYAMLName reports whether a file has the extension of YAML.
func IsYAMLName(name string) bool {
	ext := strings.ToLower(filepath.Ext(name))
	return ext == ".yaml" || ext == ".yml"
}

// Only returns the one document in a file as JSON, with its members in their order.
func Only(name string, raw []byte) ([]byte, error) {
	found, err := Parse(name, raw)
	if err != nil {
		return nil, err
	}
	if len(found) != 1 {
		return nil, fmt.Errorf("has %d documents; keep one", len(found))
	}
	return found[0].Text, nil
}

// jsonReader reads values with their lines.
type jsonReader struct {
	*json.Decoder
	text string
	// read and line are the position up to which lines were counted.
	read int64
	line int
}

// parseJSON parses one or several JSON values.
func parseJSON(text string, parseValue valueParser) ([]*Document, error) {
	r := &jsonReader{Decoder: json.NewDecoder(strings.NewReader(text)), text: text, line: 1}
	r.UseNumber()
	var found []*Document
	for {
		start := r.InputOffset()
		d := &Document{lines: map[string]int{}}
		err := r.locate("", d.lines)
		if errors.Is(err, io.EOF) && strings.TrimSpace(text[start:]) == "" {
			return found, nil
		}

		var syntax *json.SyntaxError
		var located *LineError
		switch {
		case errors.As(err, &located):
			return nil, err
		case errors.As(err, &syntax):
			line := 1 + strings.Count(text[:r.InputOffset()], "\n")
			return nil, &LineError{line, "invalid JSON: " + syntax.Error()}
		case err != nil:
			line := 1 + strings.Count(strings.TrimSpace(text), "\n")
			return nil, &LineError{line, "invalid JSON: the file ends too early"}
		}

		d.Text = []byte(text[start:r.InputOffset()])
		v, f := parseValue(d.Text)
		if f != nil {
			return nil, &LineError{d.Line(f.Items[0].Pointer), "invalid JSON: " + f.Items[0].Detail}
		}
		d.Value = v
		found = append(found, d)
	}
}

// locate reads a value and records the lines of all values in it.
func (r *jsonReader) locate(at string, lines map[string]int) error {
	t, err := r.Token()
	if err != nil {
		return err
	}
	r.line += strings.Count(r.text[r.read:r.InputOffset()], "\n")
	r.read = r.InputOffset()
	lines[at] = r.line

	open, _ := t.(json.Delim)
	if open != '{' && open != '[' {
		return nil
	}
	if strings.Count(at, "/") > canon.MaxDepth {
		return &LineError{r.line, "is too deeply nested"}
	}
	for i := 0; r.More(); i++ {
		name := strconv.Itoa(i)
		if open == '{' {
			if t, err = r.Token(); err != nil {
				return err
			}
			name = canon.Pointer(t.(string)) // the decoder guarantees a string
		}
		if err := r.locate(at+"/"+name, lines); err != nil {
			return err
		}
	}
	_, err = r.Token()
	return err
}

const yamlAdvice = "; indent with spaces, and quote texts that begin with a special character"

var yamlPrefix = regexp.MustCompile(`^yaml: (line \d+: )?`)

// parseYAML parses one or several YAML documents; empty ones are skipped.
func parseYAML(text string, parseValue valueParser) ([]*Document, error) {
	decoder := yaml.NewDecoder(strings.NewReader(text))
	breaks := otherBreaks(text)
	var found []*Document
	for {
		var n yaml.Node
		err := decoder.Decode(&n)
		switch {
		case errors.Is(err, io.EOF) && len(found) == 0:
			return nil, errors.New("is empty")
		case errors.Is(err, io.EOF):
			return found, nil
		case err != nil:
			return nil, syntaxError(text, err)
		}

		renumber(&n, breaks)
		d := &Document{lines: map[string]int{}}
		c := yamlReader{Document: d}
		if err := c.value(&n, ""); err != nil {
			return nil, err
		}
		if c.json.String() == "null" {
			continue
		}
		d.Text = c.json.Bytes()
		v, f := parseValue(d.Text)
		if f != nil {
			return nil, &LineError{d.Line(f.Items[0].Pointer), f.Items[0].Detail}
		}
		d.Value = v
		found = append(found, d)
	}
}

// otherBreaks returns the lines, as the YAML parser counts them, that end with a character at which no editor ends one.
func otherBreaks(text string) (lines []int) {
	line := 1
	for _, r := range text {
		switch r {
		case '\n':
			line++
		case '\u0085', '\u2028', '\u2029':
			lines = append(lines, line)
			line++
		}
	}

	return lines
}

// renumber gives a node and the nodes in it the lines that an editor shows.
func renumber(n *yaml.Node, otherBreaks []int) {
	n.Line -= sort.SearchInts(otherBreaks, n.Line)
	for _, inner := range n.Content {
		renumber(inner, otherBreaks)
	}
}

// syntaxError returns the error for a text that the parser has refused. The parser often names the line in which the
// enclosing block begins, or none, so the line is found by parsing the beginnings of the text.
func syntaxError(text string, err error) error {
	problem := problemOf(err)
	lines := strings.SplitAfter(strings.TrimSuffix(text, "\n"), "\n")
	line := 1 + sort.Search(len(lines)-1, func(i int) bool {
		return problemOf(firstError(strings.Join(lines[:i+1], ""))) == problem
	})

	indentation := strings.TrimLeft(lines[line-1], " ")
	if strings.HasPrefix(indentation, "\t") {
		return &LineError{line, "invalid YAML: the line is indented with a tab; indent with spaces"}
	}

	return &LineError{line, "invalid YAML: " + problem + yamlAdvice}
}

// firstError returns the first syntax error in the documents of a text, or io.EOF.
func firstError(text string) (err error) {
	for decoder := yaml.NewDecoder(strings.NewReader(text)); err == nil; {
		err = decoder.Decode(new(yaml.Node))
	}

	return err
}

func problemOf(err error) string { return yamlPrefix.ReplaceAllString(err.Error(), "") }

// yamlReader converts YAML to JSON.
type yamlReader struct {
	*Document
	json bytes.Buffer
}

// maxYAML limits the size of a document whose aliases repeat parts of it.
const maxYAML = 2 << 20

func (r *yamlReader) value(n *yaml.Node, at string) error {
	if _, known := r.lines[at]; !known {
		r.lines[at] = n.Line
	}
	if r.json.Len() > maxYAML || strings.Count(at, "/") > canon.MaxDepth {
		return &LineError{n.Line, "is too large or too deeply nested"}
	}

	switch n.Kind {
	case yaml.DocumentNode:
		return r.value(n.Content[0], at)
	case yaml.AliasNode:
		return r.value(n.Alias, at)
	case yaml.MappingNode:
		return r.members(n, at)
	case yaml.SequenceNode:
		r.json.WriteByte('[')
		for i, e := range n.Content {
			if i > 0 {
				r.json.WriteByte(',')
			}
			if err := r.value(e, at+"/"+strconv.Itoa(i)); err != nil {
				return err
			}
		}
		r.json.WriteByte(']')
		return nil
	}
	return r.scalar(n)
}

func (r *yamlReader) members(n *yaml.Node, at string) error {
	r.json.WriteByte('{')
	for i := 0; i < len(n.Content); i += 2 {
		name := n.Content[i]
		member := at + "/" + canon.Pointer(name.Value)
		first, repeated := r.lines[member]
		switch {
		case name.ShortTag() == "!!merge":
			return &LineError{name.Line, "merge keys (<<) are not supported; repeat the values"}
		case name.Kind != yaml.ScalarNode:
			return &LineError{name.Line, "a name must be a text"}
		case repeated:
			return &LineError{name.Line, fmt.Sprintf("duplicate name, first in line %d; write each name once", first)}
		}

		r.lines[member] = name.Line
		if i > 0 {
			r.json.WriteByte(',')
		}
		r.json.Write(canon.AppendString(nil, name.Value))
		r.json.WriteByte(':')
		if err := r.value(n.Content[i+1], member); err != nil {
			return err
		}
	}
	r.json.WriteByte('}')
	return nil
}

// number is a number in JSON. YAML has more forms, some of which mean another number than people
// expect: 0123 is 83.
var number = regexp.MustCompile(`^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$`)

func (r *yamlReader) scalar(n *yaml.Node) error {
	tag := n.ShortTag()
	if n.Style == 0 && number.MatchString(n.Value) {
		tag = "!!float" // the parser takes a number beyond the range of float64 for a text
	}

	switch tag {
	case "!!null":
		r.json.WriteString("null")
	case "!!bool":
		r.json.WriteString(strings.ToLower(n.Value))
	case "!!int", "!!float":
		if !number.MatchString(n.Value) {
			return &LineError{n.Line, n.Value + " is not a decimal number; for a text, write it in quotes"}
		}
		r.json.WriteString(n.Value)
	case "!!str", "!!timestamp":
		r.json.Write(canon.AppendString(nil, n.Value))
	default:
		return &LineError{n.Line, "the tag " + tag + " is not supported"}
	}
	return nil
}
