package verbs

import (
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
)

// singleFlag is a flag that cannot be repeated.
type singleFlag struct {
	*input
	// fix tells the user how to combine several values.
	fix string
}

// Set implements pflag.Value.
func (s singleFlag) Set(text string) error {
	if s.json != nil {
		return errors.New("can be given only once; " + s.fix)
	}
	return s.input.Set(text)
}

// refuseRepeats adjusts object.modify. Its other flags can be repeated, so a user would not expect a second --if to drop the first.
func (v *verb) refuseRepeats() {
	for name, fix := range map[string]string{"if": "join the conditions with AND", "set": "write all fields in one JSON object"} {
		flag := v.command.Flags().Lookup(name)
		flag.Value = singleFlag{input: flag.Value.(*input), fix: fix}
	}
}

// addPairs adds one use of a flag with op.Hints.Pairs: PATH=VALUE, or a JSON object with several paths.
func (in *input) addPairs(text string) error {
	members, err := in.parsePairs(text)
	if err != nil {
		return err
	}
	in.pairs.Kind = canon.Object
	for _, m := range members {
		earlier, repeated := in.pairs.Get(m.Name)
		if repeated && (earlier.Kind != canon.Array || m.Value.Kind != canon.Array) {
			return errors.New("names a path twice; give each path once")
		}
		m.Value.Elems = slices.Concat(earlier.Elems, m.Value.Elems)
		in.pairs = in.pairs.With(m.Name, m.Value)
	}
	in.text, in.json = text, in.pairs.Append(nil)
	return nil
}

// parsePairs returns the members that one use of the flag stands for. An item is JSON, or else a text.
func (in *input) parsePairs(text string) ([]canon.Member, error) {
	if text == "-" || strings.HasPrefix(text, "@") || strings.HasPrefix(strings.TrimSpace(text), "{") {
		return in.membersOf(text)
	}
	if !utf8.ValidString(text) {
		return nil, errNotUTF8
	}
	path, written, ok := cutPath(text)
	if !ok {
		return nil, errors.New("write PATH=VALUE, such as data.count=1, or a JSON object")
	}
	if in.field.Hints.Pairs == "number" {
		number, f := canon.Parse([]byte(strings.TrimPrefix(written, "+")))
		if f != nil || number.Kind != canon.Number {
			return nil, errors.New("write a number after =, such as data.stock=-2")
		}
		return []canon.Member{{Name: path, Value: number}}, nil
	}
	item, f := canon.Parse([]byte(written))
	if f != nil {
		if strings.IndexAny(written, `[{"`) == 0 {
			return nil, errors.New(`the value after = is not valid JSON; write a list as ["a","b"], and a text that begins with a bracket in double quotes`)
		}
		item = canon.Value{Kind: canon.String, Text: written}
	}
	if item.Kind != canon.Array {
		item = canon.Value{Kind: canon.Array, Elems: []canon.Value{item}}
	}
	return []canon.Member{{Name: path, Value: item}}, nil
}

// membersOf returns the members of a JSON object in a text, a file or the standard input.
func (in *input) membersOf(text string) ([]canon.Member, error) {
	document, err := in.document(text)
	if err != nil {
		return nil, err
	}
	object, f := canon.Parse(document)
	if f != nil || object.Kind != canon.Object {
		return nil, errors.New("must be a JSON object with a field for each path")
	}
	return object.Members, nil
}

// cutPath splits a text at its first = outside of backquotes, and trims the spaces of both parts.
func cutPath(text string) (path, value string, found bool) {
	quoted := false
	for i, c := range text {
		switch {
		case c == '`':
			quoted = !quoted
		case c == '=' && !quoted:
			return strings.TrimSpace(text[:i]), strings.TrimSpace(text[i+1:]), true
		}
	}
	return "", "", false
}
