package verbs

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/document"
	"github.com/weir-store/weir/internal/textfile"
)

// input is the flag for a field of an operation. It stores the value as JSON.
type input struct {
	field *op.Field
	// operation has the field. It may be nil.
	operation *op.Operation
	stdin     func() io.Reader
	json      []byte
	text      string
	elems     [][]byte
	// pairs has the members that the flag has received as PATH=VALUE.
	pairs canon.Value
	// cleared reports whether the field is to be removed, and replaced that a repetition of the flag has dropped a value.
	cleared, replaced bool
}

// clearFlag is the flag that removes the value of a field. A value such as null would be ambiguous.
type clearFlag struct{ of *input }

// cleared returns the value that the clearFlag of a field sends, and its help; no help if it has no such flag.
func cleared(f *op.Field) (value, help string) {
	if f.Patch {
		return "null", "remove the value"
	}
	return "[]", f.Hints.Clear
}

// String implements pflag.Value.
func (clearFlag) String() string { return "" }

// Type implements pflag.Value.
func (clearFlag) Type() string { return "" }

// Set implements pflag.Value.
func (c clearFlag) Set(text string) error {
	if text != "true" {
		return errors.New("takes no value")
	}
	c.of.cleared = true
	return nil
}

// String implements pflag.Value.
func (in *input) String() string { return in.text }

// Type returns the placeholder of the value in the help.
func (in *input) Type() string {
	if in.field.Hints.Pairs != "" {
		return "path=" + in.field.Hints.Pairs + "...|json"
	}
	switch in.field.Form {
	case op.FormInteger:
		return "number"
	case op.FormBoolean:
		return ""
	case op.FormArray:
		if in.field.Elem.Form == op.FormObject {
			return "json|@file|-..."
		}
		return "item..."
	case op.FormString:
		if in.field.Secret && !in.field.Personal {
			return "@file"
		}
		if in.field.Format != "" {
			return in.field.Format
		}
		return "text"
	}
	return "json|@file|-"
}

// Set implements pflag.Value. Flags for lists can be repeated, and accept several items at once as
// JSON or, for numbers, names and ids, separated by commas.
func (in *input) Set(text string) error {
	if in.field.Hints.Pairs != "" {
		return in.addPairs(text)
	}
	if in.field.Form != op.FormArray {
		return in.setValue(text)
	}
	one := []string{text}
	if splitsAtCommas(in.field) {
		one = strings.Split(text, ",")
	}
	for _, text := range one {
		value, err := in.encode(in.field, in.field.Elem, text)
		if err != nil {
			return err
		}
		if in.field.Elem.Form == op.FormObject {
			value = items(value)
		}
		if len(value) > 0 {
			in.elems = append(in.elems, value)
		}
	}
	in.text = text
	in.json = slices.Concat([]byte{'['}, bytes.Join(in.elems, []byte{','}), []byte{']'})
	return nil
}

// setValue is Set for a field with one value.
func (in *input) setValue(text string) error {
	value, err := in.encode(in.field, in.field.Shape, text)
	if err != nil {
		return err
	}
	in.replaced = in.replaced || in.json != nil && !bytes.Equal(value, in.json)
	in.text, in.json = text, value
	return nil
}

// splitsAtCommas reports whether a list contains numbers, ids, permissions, types or similar words, and
// not free texts.
func splitsAtCommas(f *op.Field) bool {
	return f.Elem.Form == op.FormInteger ||
		f.Elem.Form == op.FormString && (f.Elem.Name != "string" || len(f.Enum) > 0 || f.Hints.Words)
}

// items returns the content of a JSON array without its brackets, and any other value unchanged.
func items(value []byte) []byte {
	value = bytes.TrimSpace(value)
	if inner, ok := bytes.CutPrefix(value, []byte{'['}); ok {
		return bytes.TrimSpace(bytes.TrimSuffix(inner, []byte{']'}))
	}
	return value
}

var errNotUTF8 = errors.New("is not UTF-8 text; check the character set of the terminal (LANG)")

func (in *input) encode(f *op.Field, s *op.Shape, text string) ([]byte, error) {
	switch s.Form {
	case op.FormString:
		if f.Secret && (!f.Personal || text == "-" || strings.HasPrefix(text, "@")) {
			secret, err := in.secret(text)
			return canon.AppendString(nil, secret), err
		}
		if !utf8.ValidString(text) {
			return nil, errNotUTF8
		}
		return canon.AppendString(nil, text), nil
	case op.FormInteger:
		if _, err := strconv.ParseInt(text, 10, 64); err != nil {
			return nil, errors.New("is not an integer")
		}
		return []byte(text), nil
	case op.FormBoolean:
		if text != "true" && text != "false" {
			return nil, errors.New("use true or false")
		}
		return []byte(text), nil
	}
	return in.document(text)
}

// secret reads a secret from a file or the standard input.
func (in *input) secret(text string) (string, error) {
	if text != "-" && !strings.HasPrefix(text, "@") {
		return "", errors.New("secrets are not accepted on the command line; use @FILE, or - for the standard input")
	}
	raw, err := in.content(text)
	if err != nil {
		return "", err
	}
	if _, err := textfile.Decode(raw); err != nil {
		return "", err
	}
	// Line ends within the secret, such as in a certificate, are part of it.
	whole := strings.TrimPrefix(string(raw), "\uFEFF")
	if trimmed := strings.TrimRight(whole, "\r\n"); !in.field.Hints.Verbatim || !strings.Contains(trimmed, "\n") {
		return trimmed, nil
	}
	return whole, nil
}

// document returns JSON from the text, a file or the standard input. It does not reformat the JSON,
// so that numbers keep their precision.
func (in *input) document(text string) ([]byte, error) {
	raw, err := in.content(text)
	if err != nil {
		return nil, err
	}
	plain, err := textfile.Decode(raw)
	if err != nil {
		return nil, err
	}
	_, f := op.ParseFor(in.operation, []byte(plain))
	if f == nil {
		return []byte(plain), nil
	}
	if name, ok := strings.CutPrefix(text, "@"); ok && document.IsYAMLName(name) {
		return document.Only(name, raw)
	}
	if _, err := os.Stat(text); err == nil {
		return nil, errors.New("is the name of a file; put @ before it to read the file")
	}
	return nil, errors.New(describeFault(f, plain))
}

func (in *input) content(text string) ([]byte, error) {
	if name, ok := strings.CutPrefix(text, "@"); ok || text == "-" {
		return ReadFile(in.stdin(), name)
	}
	return []byte(text), nil
}

// input combines arguments, flags, an object from a file and a template, if any, into the JSON input of the
// operation. They take precedence in this order.
func (v *verb) input(args []string, r *record) ([]byte, error) {
	out := []byte{'{'}
	add := func(name string, value []byte) {
		if len(out) > 1 {
			out = append(out, ',')
		}
		out = append(append(canon.AppendString(out, name), ':'), v.withoutOutputs(name, value)...)
	}

	var missing []string
	for i, f := range v.path {
		name := strings.ToUpper(v.form.word(f))
		if i >= len(args) {
			if value, ok := v.savedArgument(f, r); ok {
				add(f.Name, value.Append(nil))
			} else if value, ok := v.base.inherited(f, r); ok {
				add(f.Name, value.Append(nil))
			} else {
				missing = append(missing, name)
			}
			continue
		}

		if r.differs(f, args[i]) {
			return nil, &failure.UsageError{Key: r.place("/" + f.Name), Problem: "is not the " + f.Name + " in the argument", Fix: "omit one of them"}
		}

		in := input{field: f}
		if err := in.Set(args[i]); err != nil {
			return nil, &failure.UsageError{Key: name, Problem: err.Error()}
		}

		add(f.Name, in.json)
	}

	for _, in := range slices.Concat(v.inputs, v.added) {
		if in.replaced {
			printWarning(v.command, "--"+v.form.word(in.field)+" is given more than once, and only the last value counts")
			in.replaced = false // a file has many inputs
		}

		value, written := r.member(in.field)
		inherited, inherits := v.base.inherited(in.field, r)
		switch {
		case in.cleared && in.json != nil:
			return nil, &failure.UsageError{Key: "--clear-" + v.form.word(in.field), Problem: "cannot be combined with a value", Fix: "use one of them"}
		case in.cleared:
			none, _ := cleared(in.field)
			add(in.field.Name, []byte(none))
		case in.json != nil:
			add(in.field.Name, v.base.merge(in.field.Name, in.json))
		case written:
			add(in.field.Name, v.base.merge(in.field.Name, r.encode(in.field, value)))
		case inherits:
			add(in.field.Name, inherited.Append(nil))
		case in.field.Hints.Default != "":
			add(in.field.Name, canon.AppendString(nil, in.field.Hints.Default))
		case in.field.Required && !slices.Contains(v.form.Optional, in.field.Name) || in.field.Path:
			missing = append(missing, "--"+v.form.word(in.field))
		}
	}

	if missing != nil {
		return nil, &failure.UsageError{Key: strings.Join(missing, ", "), Problem: "must be set", Fix: "see " + v.command.CommandPath() + " --help"}
	}

	return append(out, '}'), nil
}
