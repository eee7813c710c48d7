package model

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/registry/contract"
)

// fileFields returns the fields of a stored record as a file has them, without those that it implies.
func fileFields(id identity, fields object) object {
	written := id.kind.brief(fields)
	typ, name := id.split()
	if written["name"] == name {
		delete(written, "name")
	}

	switch id.kind {
	case scopeKind:
		if public := asObject(written["public"]); len(public) == 1 {
			written["public"] = public["read"]
		}
	case contractKind:
		if references := asObject(written["references"]); references != nil {
			written["references"] = briefReferences(references)
		}
	case ruleKind:
		return flatRule(typ, written)
	}

	return written
}

func briefReferences(byPath object) []any {
	defaults := completed(referenceFields(), object{"on_delete": contract.Keep, "existing": true}, nil)
	list := referenceList(byPath)
	for _, item := range list {
		maps.DeleteFunc(asObject(item), func(name string, value any) bool { return equal(value, defaults[name]) })
	}

	return list
}

// flatRule returns the fields of a rule with its conditions beside them. typ is the type that it is written below.
func flatRule(typ string, fields object) object {
	conditions := merged(asObject(fields["conditions"]))
	types := asTexts(fields["types"])
	if conditions["quota"] != nil && len(types) == 1 && conditions["object_type"] == types[0] {
		delete(conditions, "object_type")
	}

	flat := merged(except(fields, "conditions", "types"), conditions)
	if further := without(fields["types"], typ); len(further) > 0 {
		flat["types"] = sortedList(further)
	}

	if len(conditions) == 0 {
		flat["conditions"] = object{}
	}

	if flat["rule_type"] == typeOfRule(conditions) {
		delete(flat, "rule_type")
	}

	return flat
}

// fileOf returns the content of the file that has some stored records. Its members are in the order for people.
// It also declares some types, without giving them a contract.
func fileOf(app string, all records, declared []string) canon.Value {
	root := object{"app": app}
	within := func(names ...string) object {
		at := root
		for _, name := range names {
			if at[name] == nil {
				at[name] = object{}
			}

			at = asObject(at[name])
		}

		return at
	}

	for _, r := range all.sorted() {
		fields := fileFields(r.identity, r.fields)
		order := namesOf(r.kind.fields())

		switch typ, name := r.split(); {
		case r.kind == contractKind:
			maps.Copy(within("types", r.name), printedContract(fields))
		case r.kind == uniqueKind:
			within("types", typ, "unique")[name] = ordered(fields, order...)
		case r.kind == ruleKind && typ != "":
			within("types", typ, "rules")[name] = ordered(fields, ruleOrder()...)
		case r.kind == ruleKind:
			within("rules")[name] = ordered(fields, ruleOrder()...)
		case r.kind == templateKind:
			within("mail_templates")[name] = ordered(escapeVariables(fields), order...)
		case r.kind == clusterKind:
			root["cluster"] = ordered(fields, order...)
		default:
			within(r.kind.noun + "s")[name] = ordered(fields, order...)
		}
	}

	for _, typ := range declared {
		if members := within("types", typ); len(members) == 0 {
			members["rules"] = object{}
		}
	}

	for typ, members := range asObject(root["types"]) {
		asObject(root["types"])[typ] = ordered(members, append(namesOf(contractKind.fields()), "unique", "rules")...)
	}

	return ordered(root, sections...)
}

func ruleOrder() []string {
	return slices.Concat([]string{"name", "description", "types", "scopes"}, conditionNames())
}

func escapeVariables(fields object) object {
	escaped := object{}
	for name, text := range fields {
		escaped[name] = strings.ReplaceAll(asText(text), "${", "$${")
	}

	return escaped
}

// printedContract returns the fields of a contract with the properties of its schema in the order of its fields.
// It omits field_order if that is enough.
func printedContract(fields object) object {
	order := asTexts(fields["field_order"])
	schema := orderedSchema(fields["schema"], nil, order)
	printed := merged(fields, object{"schema": schema, "field_order": append([]any{}, asList(fields["field_order"])...)})
	if slices.Equal(contract.OrderOf(schema.Append(nil)), order) {
		delete(printed, "field_order")
	}

	if references := asList(fields["references"]); references != nil {
		list := canon.Value{Kind: canon.Array}
		for _, item := range references {
			list.Elems = append(list.Elems, ordered(item, namesOf(referenceFields())...))
		}

		printed["references"] = list
	}

	if grants := merged(asObject(fields["grants"])); len(grants) > 0 {
		for name, grant := range grants {
			grants[name] = ordered(grant, namesOf(grantFields())...)
		}

		printed["grants"] = grants
	}

	return printed
}

// firstKeywords begin a printed schema.
var firstKeywords = []string{"$schema", "$id", "title", "description", "type", "required", "additionalProperties"}

// orderedSchema returns the schema of the value at some names, with its properties in an order of paths.
func orderedSchema(schema any, names, order []string) canon.Value {
	keywords, ok := schema.(object)
	if !ok {
		return ordered(schema)
	}

	keywords = merged(keywords)
	if items, ok := keywords["items"]; ok {
		keywords["items"] = orderedSchema(items, names, order)
	}

	if properties, ok := keywords["properties"].(object); ok {
		below := func(name string) []string { return append(slices.Clone(names), name) }
		rank := func(name string) int { return rankIn(order, datapath.Spell(datapath.Of(below(name)...))) }
		sorted := sortedNames(properties)
		slices.SortStableFunc(sorted, func(a, b string) int { return rank(a) - rank(b) })

		all := object{}
		for name, property := range properties {
			all[name] = orderedSchema(property, below(name), order)
		}

		keywords["properties"] = ordered(all, sorted...)
	}

	return ordered(keywords, firstKeywords...)
}

// rankIn returns the position of a text in a list, or its length.
func rankIn(list []string, text string) int {
	if i := slices.Index(list, text); i >= 0 {
		return i
	}

	return len(list)
}

// ordered converts a value for printing. If it is an object, it begins with some members.
func ordered(value any, first ...string) canon.Value {
	switch value := value.(type) {
	case canon.Value:
		return value
	case string:
		return canon.Value{Kind: canon.String, Text: value}
	case json.Number:
		return canon.Value{Kind: canon.Number, Text: value.String()}
	case bool:
		return canon.Value{Kind: canon.Bool, Bool: value}
	case []any:
		list := canon.Value{Kind: canon.Array}
		for _, item := range value {
			list.Elems = append(list.Elems, ordered(item))
		}

		return list
	case object:
		v := canon.Value{Kind: canon.Object}
		for name, member := range value {
			v.Members = append(v.Members, canon.Member{Name: name, Value: ordered(member)})
		}

		slices.SortFunc(v.Members, func(a, b canon.Member) int {
			return cmp.Or(rankIn(first, a.Name)-rankIn(first, b.Name), strings.Compare(a.Name, b.Name))
		})

		return v
	default:
		return canon.Value{}
	}
}

// indented returns a value as JSON for people.
func indented(v canon.Value) ([]byte, error) {
	var text bytes.Buffer
	err := json.Indent(&text, append(v.Append(nil), '\n'), "", "  ")

	return text.Bytes(), err
}
