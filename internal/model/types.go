package model

import (
	"slices"

	"github.com/weir-store/weir/core/op"
)

// Type describes the data of an object type.
type Type struct {
	Name string
	// Schema is JSON with its members in their written order; nil if the type has no contract.
	Schema   []byte
	Defaults bool
	// Hidden are the paths that a redaction of the model can hide, and Omitted those that none replaces by a text.
	Hidden, Omitted []string
	Renamed         map[string]string
	// References has the type of the target by path.
	References map[string]string
}

// Types returns the types of the model, sorted by name.
func (m *Model) Types() (all []Type) {
	for _, name := range m.file.types {
		t := Type{Name: name, Renamed: map[string]string{}, References: map[string]string{}}
		t.Hidden, t.Omitted = m.hiddenIn(name)
		if c := m.records[identity{contractKind, name}]; c != nil {
			t.Schema, _ = m.file.records[c.identity].fields["schema"].(op.JSON)
			t.Defaults = c.fields["defaults"] == true

			for old, next := range asObject(c.fields["renamed"]) {
				t.Renamed[old] = asText(next)
			}

			for path, reference := range asObject(c.fields["references"]) {
				t.References[path] = asText(asObject(reference)["type"])
			}
		}

		all = append(all, t)
	}

	return all
}

// hiddenIn returns the paths of the redactions that can apply to a type, and those that all of them omit.
func (m *Model) hiddenIn(typ string) (hidden, omitted []string) {
	var replaced []string
	for _, rule := range m.records.sorted(ruleKind) {
		conditions := asObject(rule.fields["conditions"])
		named := asTexts(conditions["object_type"])
		isBound := slices.Contains(asTexts(rule.fields["types"]), typ) || len(asList(rule.fields["scopes"])) > 0
		if !isBound || (named != nil && !slices.Contains(named, typ)) {
			continue
		}

		for path, redaction := range asObject(conditions["redactions"]) {
			hidden = append(hidden, path)
			if asObject(redaction)["strategy"] != "omit" {
				replaced = append(replaced, path)
			}
		}
	}

	return asTexts(sortedList(hidden)), without(sortedList(hidden), sortedList(replaced))
}
