package document_test

import (
	"errors"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/internal/document"
)

func TestErrorsHaveTheirLine(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		text    string
		line    int
		problem string
	}{
		{"a: 1\nb:\n  c: 1\n\td: 2\n", 4, "tab"},
		{"a:\n\tb: 1\n", 2, "tab"},
		{"\ta: 1\n", 1, "tab"},
		{"a: \"x\u2028y\u0085z\"\nb: 1\nb: 2\n", 3, "first in line 2"},
		{"a:\n  b: 1\n  c: 2\n  d: 3\n e: 4\nf: 5\n", 5, "invalid YAML"},
		{"a: [1,\n  2]\nb: c: d\n", 3, "invalid YAML"},
		{"a: 1\nb: *c\n", 2, "unknown anchor"},
		{"a:\n  b: 1\nc: 2\na:\n  d: 1\n", 4, "duplicate name, first in line 1"},
		{"a: 1\r\nb:\r\n  c: 010\r\n", 3, "not a decimal number"},
	} {
		_, err := document.Parse("a.yaml", []byte(c.text))
		got, ok := errors.AsType[*document.LineError](err)
		if !ok || got.Line != c.line || !strings.Contains(got.Problem, c.problem) {
			t.Errorf("Parse(%q) returned %v, want line %d with %q", c.text, err, c.line, c.problem)
		}
	}
}

func TestFormatKeepsTheValue(t *testing.T) {
	t.Parallel()

	rapid.Check(t, func(t *rapid.T) {
		want := canon.Value{Kind: canon.Object}.With("a", randomValue(t, 3))
		text, err := document.Format(want)
		if err != nil {
			t.Fatalf("Format(%s): %v", want.Append(nil), err)
		}

		got, err := document.Parse("a.yaml", text)
		if err != nil || len(got) != 1 || !got[0].Value.Equal(want) {
			t.Fatalf("Format(%s) returned\n%s\nwhich has another value, or the error %v", want.Append(nil), text, err)
		}
	})
}

var pieces = []string{
	"a", " ", "\n", "\n", "\t", "\r", ":", "#", "-", "no", "null", "~", "true", "1", "0", ".", "e999", "0x1", "<<",
	"'", `"`, `\`, "{", ",", "é", "\u2028", "\u0085", "\ufeff", "\x00", "😀", "2027-01-04", "---", "?", "|",
}

func randomText(t *rapid.T) string {
	return strings.Join(rapid.SliceOfN(rapid.SampledFrom(pieces), 0, 5).Draw(t, "text"), "")
}

func randomValue(t *rapid.T, depth int) canon.Value {
	v := canon.Value{Kind: canon.String, Text: randomText(t)}
	size := rapid.IntRange(0, depth).Draw(t, "size")

	switch rapid.IntRange(0, 4).Draw(t, "kind") {
	case 0:
		scalars := []string{"null", "true", "1.10", "1e999", "-0", "1152921504606846977"}
		v, _ = canon.Parse([]byte(rapid.SampledFrom(scalars).Draw(t, "scalar")))
	case 1:
		v = canon.Value{Kind: canon.Array}
		for range size {
			v.Elems = append(v.Elems, randomValue(t, depth-1))
		}
	case 2:
		v = canon.Value{Kind: canon.Object}
		for range size {
			v = v.With(randomText(t), randomValue(t, depth-1))
		}
	}

	return v
}
