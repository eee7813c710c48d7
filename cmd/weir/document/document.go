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
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/weir-store/weir/core/canon"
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

// lineError is a problem in a line of a file.
type lineError struct {
	line    int
	problem string
}

func (e *lineError) Error() string { return fmt.Sprintf("line %d: %s", e.line, e.problem) }

// Parse returns the documents in a file. A file is JSON if its name ends in .json or if it
// begins with a bracket, and YAML otherwise. YAML files can contain JSON.
func Parse(name string, raw []byte) ([]*Document, error) {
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
		return parseYAML(text)
	}
	found, err := parseJSON(text)
	if err != nil && IsYAMLName(name) {
		return parseYAML(text)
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
func parseJSON(text string) ([]*Document, error) {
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
		var located *lineError
		switch {
		case errors.As(err, &located):
			return nil, err
		case errors.As(err, &syntax):
			return nil, &lineError{1 + strings.Count(text[:r.InputOffset()], "\n"), "invalid JSON: " + syntax.Error()}
		case err != nil:
			return nil, &lineError{1 + strings.Count(strings.TrimSpace(text), "\n"), "invalid JSON: the file ends too early"}
		}
		d.Text = []byte(text[start:r.InputOffset()])
		v, f := canon.Parse(d.Text)
		if f != nil {
			return nil, &lineError{d.Line(f.Items[0].Pointer), "invalid JSON: " + f.Items[0].Detail}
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
		return &lineError{r.line, "is too deeply nested"}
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

var yamlError = regexp.MustCompile(`^yaml: line (\d+): (.*)$`)

// parseYAML parses one or several YAML documents; empty ones are skipped.
func parseYAML(text string) ([]*Document, error) {
	decoder := yaml.NewDecoder(strings.NewReader(text))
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
			if m := yamlError.FindStringSubmatch(err.Error()); m != nil {
				line, _ := strconv.Atoi(m[1]) // the expression guarantees digits
				return nil, &lineError{line, "invalid YAML: " + m[2] + yamlAdvice}
			}
			return nil, errors.New("is not valid YAML: " + strings.TrimPrefix(err.Error(), "yaml: ") + yamlAdvice)
		}
		d := &Document{lines: map[string]int{}}
		c := yamlReader{Document: d}
		if err := c.value(&n, ""); err != nil {
			return nil, err
		}
		if c.json.String() == "null" {
			continue
		}
		d.Text = c.json.Bytes()
		v, f := canon.Parse(d.Text)
		if f != nil {
			return nil, &lineError{d.Line(f.Items[0].Pointer), f.Items[0].Detail}
		}
		d.Value = v
		found = append(found, d)
	}
}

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
		return &lineError{n.Line, "is too large or too deeply nested"}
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
		name, value := n.Content[i], n.Content[i+1]
		switch {
		case name.ShortTag() == "!!merge":
			return &lineError{name.Line, "merge keys (<<) are not supported; repeat the values"}
		case name.Kind != yaml.ScalarNode:
			return &lineError{name.Line, "a name must be a text"}
		}
		if i > 0 {
			r.json.WriteByte(',')
		}
		r.json.Write(canon.AppendString(nil, name.Value))
		r.json.WriteByte(':')
		if err := r.value(value, at+"/"+canon.Pointer(name.Value)); err != nil {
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
			return &lineError{n.Line, n.Value + " is not a decimal number; for a text, write it in quotes"}
		}
		r.json.WriteString(n.Value)
	case "!!str", "!!timestamp":
		r.json.Write(canon.AppendString(nil, n.Value))
	default:
		return &lineError{n.Line, "the tag " + tag + " is not supported"}
	}
	return nil
}
