package leak_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/leak"
)

const planted = "k7Qw-planted-value"

func containsPlanted(text string) bool { return strings.Contains(text, planted) }

// plant calls fn with one value of a shape for each text in it, in which that text is planted, and with the member that has it.
func plant(s *op.Shape, f *op.Field, fn func(v canon.Value, pointer string, f *op.Field)) {
	inObject := func(name string) func(canon.Value, string, *op.Field) {
		return func(v canon.Value, pointer string, f *op.Field) {
			fn(canon.Value{Kind: canon.Object}.With(name, v), "/"+name+pointer, f)
		}
	}
	text := canon.Value{Kind: canon.String, Text: planted}
	switch s.Form {
	case op.FormObject:
		for _, f := range s.Fields {
			if !f.Prepared {
				plant(f.Shape, f, inObject(f.Name))
			}
		}
	case op.FormArray:
		plant(s.Elem, f, func(v canon.Value, pointer string, f *op.Field) {
			fn(canon.Value{Kind: canon.Array, Elems: []canon.Value{v}}, "/0"+pointer, f)
		})
	case op.FormMap, op.FormJSON, op.FormAny:
		inObject("x")(text, "", f)
	case op.FormString:
		if s.Format == "" && f.Enum == nil {
			fn(text, "", f)
		}
	case op.FormInteger, op.FormBoolean:
	}
}

func TestEachTextOfEachCommandIsChecked(t *testing.T) {
	t.Parallel()
	for _, o := range core.NewCatalog().Operations() {
		if o.Kind != op.KindCommand || o.Internal {
			continue
		}
		plant(o.Input, nil, func(input canon.Value, at string, f *op.Field) {
			clean, pointer, found := leak.Check(o, input, func(text string, _ bool) bool { return containsPlanted(text) })
			kept := !found && containsPlanted(string(clean.Append(nil)))
			switch exempt := f.Secret || o.Relief && f.Path; {
			case kept != exempt:
				t.Errorf("%s %s: accepted with the secret: %v", o.Name, at, kept)
			case found && (pointer != at || o.Relief && f.Name == "reason"):
				t.Errorf("%s %s: refused at %s", o.Name, at, pointer)
			case !containsPlanted(string(input.Append(nil))):
				t.Errorf("%s %s: the input of the caller was changed", o.Name, at)
			}
		})
	}
}

func TestPointersContainNoSecret(t *testing.T) {
	t.Parallel()
	leaks := func(text string) bool {
		return containsPlanted(text) || strings.Contains(text, "first/second") || text == "4111111111111111"
	}
	for input, want := range map[string]string{
		`{"a":{"` + planted + `":{"b":"` + planted + `"}}}`: "/a",
		`{"first":{"second":"` + planted + `"}}`:            "",
		`{"card":[4111111111111111]}`:                       "/card/0",
	} {
		v, f := canon.Parse([]byte(input))
		if got, found := leak.Locate(v, leaks); f != nil || !found || got != want {
			t.Errorf("%s: got %q, want %q (%v)", input, got, want, f)
		}
	}
}

// A secret whose value is a date must not keep others from using that date.
func TestTimesAreNotChecked(t *testing.T) {
	t.Parallel()
	input, _ := canon.Parse([]byte(`{"expires_at":"2026-01-01T00:00:00Z"}`))

	if _, pointer, found := leak.Check(secrets.Update.Operation, input, func(string, bool) bool { return true }); found {
		t.Errorf("the input of secret.update is refused at %q, want it accepted", pointer)
	}
}
