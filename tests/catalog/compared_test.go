package catalog_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// notCompared are text members that are never used for lookups: names and reasons, and texts
// that must match external data exactly. All others have the option compared, or a format
// without white space and accents.
const notCompared = " display_name name title body description reason comment ticket device identifier accepting_identifier email" +
	" message subject text html field_order label model_key" +
	" issuer client_id redirect_uris redirect_uri role_claim digest value target at words" +
	" response_type grant_type code_challenge code_challenge_method resource scope "

// All commands store compared texts in the form of canon.Compared.
func TestComparedTextHasOneForm(t *testing.T) {
	const given = " e\u0301 "
	for _, o := range catalog.Operations() {
		if o.Kind != op.KindCommand || o.Internal {
			continue
		}
		raw, err := op.Marshal(o.Example)
		if err != nil {
			t.Fatal(err)
		}
		example, f := canon.Parse(raw)
		if f != nil {
			t.Fatal(f)
		}
		for _, field := range o.Input.Fields {
			if field.Prepared || field.Secret || strings.Contains(notCompared, " "+field.Name+" ") {
				continue
			}
			var v canon.Value
			text := canon.Value{Kind: canon.String, Text: given}
			switch {
			case field.Form == op.FormString:
				v = text
			case field.Form == op.FormArray && field.Elem.Form == op.FormString:
				v = canon.Value{Kind: canon.Array, Elems: []canon.Value{text}}
			default:
				continue
			}
			call := example.With(field.Name, v)
			in, f := op.Decode(o, call)
			if f != nil {
				continue // it has a form
			}
			logged, err := op.Logged(o, call, in)
			if err != nil {
				t.Fatal(err)
			}
			if strings.Contains(string(logged.Append(nil)), given) {
				t.Errorf("%s stores %s as it is given; add the option compared, or the name to notCompared", o.Name, field.Name)
			}
		}
	}
}
