package guards_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/tests/testkit"
)

const personSchema = `{
	"$defs": {
		"Contact": {"type": "object", "properties": {"email": {"type": "string"}, "next": {"$ref": "#/$defs/Contact"}}},
		"a b": {"$anchor": "bank", "properties": {"iban": {"type": "string"}}}
	},
	"required": ["name"],
	"properties": {
		"ssn": {"type": "string"},
		"first name": {"type": "string"},
		"contacts": {"type": "array", "items": {"$ref": "#/$defs/Contact"}},
		"spouse": {"anyOf": [{"$ref": "#/$defs/Contact"}, {"type": "null"}]},
		"bank": {"$ref": "#bank"},
		"savings": {"$ref": "#/$defs/a%20b"},
		"extra": {"type": "object"},
		"rows": {"type": "array"},
		"labels": {"type": "object", "additionalProperties": {"type": "string"}},
		"either": {"anyOf": [{"$ref": "#/$defs/Contact"}, {"type": "object"}]}
	},
	"allOf": [{"properties": {"salary": {"type": "number"}}}],
	"if": {"required": ["ssn"]}, "then": {"properties": {"taxClass": {"type": "integer"}}}
}`

func TestPathsAreComparedWithContracts(t *testing.T) {
	t.Parallel()

	root := testkit.New(t).Admin()
	testkit.Do(t, root, contract.Set.Call, contract.SetInput{Type: "person", Schema: op.Value(personSchema)})

	const declare = "add the field"
	tests := []struct{ path, fix string }{
		{"ssn", ""},
		{"data.ssn", ""},
		{"name", ""},
		{"name.first", ""},
		{"data.`first name`", ""},
		{"contacts[*].email", ""},
		{"data.contacts.next.next.email", ""},
		{"spouse.email", ""},
		{"bank.iban", ""},
		{"salary", ""},
		{"taxClass", ""},
		{"extra.ssn", ""},
		{"rows.ssn", ""},
		{"labels.team", ""},
		{"either.phone", ""},

		{"SSN", "data.ssn"},
		{"data.snn", "data.ssn"},
		{"Data.ssn", "data.ssn"},
		{"data.data.ssn", "data.ssn"},
		{"person.ssn", "data.ssn"},
		{"$.ssn", "data.ssn"},
		{"/data/ssn", "data.ssn"},
		{"first_name", "data.`first name`"},
		{"tax_class", "data.taxClass"},
		{"contact.emial", "data.contacts.email"},
		{"contacts.0.email", "data.contacts.email"},
		{"contacts.*.email", "data.contacts.email"},
		{"contacts/email", "data.contacts.email"},
		{"iban", "data.bank.iban"},
		{"savings.IBAN", "data.savings.iban"},
		{"Extra.key", "data.extra.key"},
		{"birthday", declare},
		{"ssn.area", declare},
		{"spouse.phone", declare},
	}

	for _, test := range tests {
		readings := datapath.Readings(test.path)
		name := unique.NameInput{TypeInput: unique.TypeInput{Type: "person"}, Name: "a"}
		in := unique.CreateInput{NameInput: name, Paths: []string{datapath.Spell(readings[len(readings)-1])}, Per: "creator"}

		var got string
		for _, x := range optional.Or(testkit.Do(t, root, unique.Create.Call, in).Findings, nil) {
			if x.Code == "path-undeclared" {
				got = x.Fix
			}
		}

		if !strings.Contains(got, test.fix) || (test.fix == "" && got != "") {
			t.Errorf("unique.create with the path %s: got the fix %q, want %q", in.Paths[0], got, test.fix)
		}

		testkit.Do(t, root, unique.Delete.Call, name)
	}
}
