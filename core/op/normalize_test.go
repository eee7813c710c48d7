package op_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

type label struct {
	Text string `json:"text" op:"compared,min=1"`
}

type labelInput struct {
	ID     urn.ID           `json:"id,omitempty" op:"id=obj"`
	Name   string           `json:"name,omitempty" op:"compared,max=4"`
	Title  op.Patch[string] `json:"title,omitzero" op:"compared"`
	Tags   []string         `json:"tags,omitempty" op:"compared"`
	Labels []label          `json:"labels,omitempty"`
	Word   string           `json:"word,omitempty"`
	Plain  string           `json:"plain,omitempty"`
	Shelf  string           `json:"shelf,omitempty" op:"compared=shelf,segment"`
	Terms  op.JSON          `json:"terms,omitempty" op:"compared=shelf"`
	At     state.Time       `json:"at,omitzero"`
	Rule   op.JSON          `json:"rule,omitempty" op:"compared"`
}

var labeling = op.NewCommand(ops, op.Spec[labelInput, op.Nothing]{
	Name: "label", Access: op.Anyone("update"),
	Normalize: func(in *labelInput) *fault.Fault {
		if in.Word = strings.ToLower(in.Word); in.Word == "none" {
			return fault.New(fault.ValidationFailed, "the word can't be none")
		}
		return nil
	},
}, func(_ *op.Tx, _ labelInput) (op.Nothing, error) { return op.Nothing{}, nil })

// A node logs inputs in their stored form. Inputs in the log are not changed, since earlier
// releases wrote other forms.
func TestLoggedInputIsNormal(t *testing.T) {
	const ref = `{"$result":[0,"id"]}`
	for _, c := range []struct{ name, given, logged string }{
		{"space around a name", `{"name":" ab\t"}`, `{"name":"ab"}`},
		{"space does not count", `{"name":"   abcd   "}`, `{"name":"abcd"}`},
		{"decomposed accents", `{"name":"e\u0301"}`, `{"name":"é"}`},
		{"a changed member", `{"title":" x "}`, `{"title":"x"}`},
		{"a cleared member", `{"title":null}`, `{"title":null}`},
		{"items", `{"tags":["a"," b"]}`, `{"tags":["a","b"]}`},
		{"a nested text", `{"labels":[{"text":" a"}]}`, `{"labels":[{"text":"a"}]}`},
		{"Normalize of the operation", `{"word":"AB"}`, `{"word":"ab"}`},
		{"text that is not compared", `{"plain":" a "}`, `{"plain":" a "}`},
		{"a time", `{"at":"2026-01-01t00:00:00.123456789+01:00"}`, `{"at":"2025-12-31T23:00:00.123456Z"}`},
		{"texts in JSON", `{"rule":{"a":[" b"]}}`, `{"rule":{"a":["b"]}}`},
		{"a reference", `{"id":` + ref + `,"word":"A"}`, `{"id":` + ref + `,"word":"a"}`},
		{"null for an absent member", `{"word":null}`, `{"word":null}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			given, f := canon.Parse([]byte(c.given))
			if f != nil {
				t.Fatal(f)
			}
			checked, f := op.CheckReferences(labeling.Operation, given, 1)
			if f != nil {
				t.Fatal(f)
			}
			in, f := op.Decode(labeling.Operation, checked)
			if f != nil {
				t.Fatal(f)
			}
			logged, err := op.Logged(labeling.Operation, given, in)
			if err != nil {
				t.Fatal(err)
			}
			if got := string(logged.Append(nil)); got != c.logged {
				t.Errorf("%s is logged as %s, want %s", c.given, got, c.logged)
			}
		})
	}
}

// Names of existing entities keep their stored form. New names must be valid parts of a URL path.
func TestNamesThatExistKeepTheirForm(t *testing.T) {
	exists := func(entity, name string) bool { return entity == "shelf" && (name == " old " || name == ".") }
	for given, want := range map[string]string{
		`{"shelf":" old "}`: `{"shelf":" old "}`, `{"shelf":" new "}`: `{"shelf":"new"}`, `{"shelf":"."}`: `{"shelf":"."}`, `{"shelf":" .. "}`: "",
		`{"terms":{" a ":[" old ",{"b":" new "}]}}`: `{"terms":{" a ":[" old ",{"b":"new"}]}}`,
	} {
		v, f := canon.Parse([]byte(given))
		if f != nil {
			t.Fatal(f)
		}
		got := ""
		if in, f := op.Decode(labeling.Operation, v, exists); f == nil {
			logged, err := op.Logged(labeling.Operation, v, in)
			if err != nil {
				t.Fatal(err)
			}
			got = string(logged.Append(nil))
		}
		if got != want {
			t.Errorf("%s is logged as %q, want %q", given, got, want)
		}
	}
}

func TestNormalizeRunsForCallersOnly(t *testing.T) {
	for _, input := range []string{`{"word":"NONE"}`, `{"labels":[{"text":" "}]}`} {
		v, f := canon.Parse([]byte(input))
		if f != nil {
			t.Fatal(f)
		}
		if _, f := op.Decode(labeling.Operation, v); !fault.Is(f, fault.ValidationFailed) {
			t.Errorf("%s of a caller: %v, want a refusal", input, f)
		}
		if _, f := op.Load(labeling.Operation, v); f != nil {
			t.Errorf("%s of a log: %v", input, f)
		}
	}
}
