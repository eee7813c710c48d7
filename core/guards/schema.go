package guards

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/similar"
)

// maxSchemaFindings limits the findings of one search in a schema.
const maxSchemaFindings = 20

// ofSchema returns findings for the parts of a contract's schema that the validator ignores. JSON Schema requires that
// it accepts them. Definitions that nothing refers to are not examined.
func ofSchema(v *op.View, c *contract.Contract) []finding {
	root := schemaOf(v, c)
	search := schemaSearch{contract: c, seen: map[*canon.Value]bool{}, defaults: problemsOfDefaults(v, c)}
	search.visit(root, &describedValue{isData: true, node: &fieldNode{schemas: []subschema{root}}})

	if search.annotated.value != nil {
		search.found = append(search.found, finding{
			Code: "format-annotated", Pointer: "/formats",
			Detail: "no format is checked, such as the one at " + search.annotated.pointer() + ", since formats is annotate",
			Fix:    "omit formats",
		})
	}

	if !search.refuses && !isPlaceholder(root) {
		search.report("schema-accepts-all", root, "the schema accepts all data",
			"describe the fields below properties and list the mandatory ones in required; set {} to accept all data")
	}

	return search.found
}

// isPlaceholder reports whether a schema plainly accepts all data, as {} does. It may declare fields in the same way.
func isPlaceholder(s subschema) bool {
	for _, held := range s.children() {
		switch held.token {
		case "$schema", "$id", "$comment", "type":
		case "additionalProperties":
			if !isPlaceholder(held) {
				return false
			}
		case "properties":
			if slices.ContainsFunc(held.children(), func(field subschema) bool { return !isPlaceholder(field) }) {
				return false
			}
		default:
			return false
		}
	}

	return true
}

// schemaSearch visits each subschema of a contract that can apply to data, once.
type schemaSearch struct {
	contract *contract.Contract
	seen     map[*canon.Value]bool
	budget   searchBudget
	found    []finding
	// refuses is set if some keyword can refuse data.
	refuses bool
	// annotated is the first format that the contract's setting turns off.
	annotated subschema
	// defaults is the result of problemsOfDefaults.
	defaults map[string]fault.Item
}

// describedValue is the value in the data to which a subschema applies.
type describedValue struct {
	// isData is set for the data themselves, which are always a JSON object.
	isData bool
	// node has the members that any subschema of the value names.
	node *fieldNode
}

func (x *schemaSearch) report(code string, at subschema, detail, fix string) {
	if len(x.found) < maxSchemaFindings {
		x.found = append(x.found, finding{Code: code, Pointer: at.pointer(), Detail: detail, Fix: fix})
	}
}

// ignored reports a keyword that has no effect. The detail names its place, since the command line omits the pointer.
func (x *schemaSearch) ignored(code string, keyword subschema, reason, fix string) {
	if len(x.found) < maxSchemaFindings {
		detail := fmt.Sprintf("the keyword %.80q at %s has no effect, %s", keyword.token, keyword.parent.pointer(), reason)
		x.report(code, keyword, detail, fix)
	}
}

func (x *schemaSearch) visit(s subschema, value *describedValue) {
	x.refuses = x.refuses || s.isBool(false)
	if !s.is(canon.Object) {
		return
	}

	if x.seen[s.value] {
		// The first visit may have been for the data themselves, of which the type object refuses none.
		x.refuses = x.refuses || (!value.isData && s.has("type"))
		return
	}

	x.seen[s.value] = true
	for _, held := range s.children() {
		keyword, known := schemaKeywords[held.token]
		if !known {
			x.checkUnknown(held)
			continue
		}

		if x.checkDraft(held, keyword) && x.checkNeighbors(held, keyword) && x.checkKinds(held, keyword, value) {
			x.visitKeyword(held, keyword, value)
		}
	}
}

// visitKeyword examines the value of a keyword that is in effect.
func (x *schemaSearch) visitKeyword(held subschema, keyword schemaKeyword, value *describedValue) {
	s := *held.parent

	switch held.token {
	case "$ref", "$dynamicRef":
		target, ok := s.target()
		x.refuses = x.refuses || !ok
		x.visit(target, value)
	case "type":
		x.refuses = x.refuses || !value.isData || s.statedKinds()&objectKind == 0
	case "format":
		x.checkFormat(held)
	case "pattern":
		x.refuses = true
		x.checkPattern(held)
	case "required":
		x.refuses = x.refuses || len(held.value.Elems) > 0
		x.checkRequired(held, value.node)
	case "properties":
		x.checkProperties(held)
		if slices.Contains([]string{"if", "then", "else"}, s.token) {
			x.checkConditional(held, value.node)
		}
	case "dependencies", "dependentRequired", "dependentSchemas":
		x.refuses = true
		x.checkConditional(held, value.node)
	case "not", "oneOf", "contains":
		x.refuses = true
	default:
		x.refuses = x.refuses || keyword.holds == 0
	}

	parts := s.each(held.token)
	if keyword.holds == holdsInPlaceByName || keyword.holds == holdsInnerByName {
		parts = held.children()
	}

	for _, part := range parts {
		switch keyword.holds {
		case holdsInPlace, holdsInPlaceByName:
			x.visit(part, value)
		case holdsInner, holdsInnerByName:
			x.visit(part, &describedValue{node: &fieldNode{schemas: []subschema{part}}})
		}
	}
}

// checkUnknown reports a keyword that is neither known nor an annotation.
func (x *schemaSearch) checkUnknown(held subschema) {
	name := held.token
	if name == "writeOnly" && held.isBool(true) {
		x.ignored("keyword-ignored", held, "because a contract hides nothing from readers",
			"hide the field with a redaction rule, and remove the keyword")
	}

	if name == "default" {
		x.checkDefault(held)
	}

	if isAnnotation(name) || len(x.found) == maxSchemaFindings {
		return
	}

	if name == "nullable" {
		x.checkNullable(held)
		return
	}

	if x.isReferenced(held) {
		return
	}

	fix := foreignKeywords[strings.ToLower(name)]
	meant, isMisspelt := similar.Closest(name, keywordNames)
	isField := looksLikeSchema(held) && meant != "type" && schemaKeywords[meant].holds == 0

	switch {
	case name == "schema" || name == "$jsonSchema":
		fix = "use its value as the whole schema"
	case isMisspelt && fix == "" && !isField:
		fix = "write " + meant
	case isField:
		fix = "move it into properties if it describes a field"
	}

	fix = cmp.Or(fix, "remove it, or begin its name with x- if it is an annotation")
	x.ignored("keyword-unknown", held, "because JSON Schema does not have it", fix)
}

// looksLikeSchema reports whether a value is the name of a type, or an object that has one.
func looksLikeSchema(s subschema) bool {
	return s.statedKinds() != 0 || s.has("enum") || s.reference() != "" || kindsByType[s.value.Text] != 0
}

// isReferenced reports whether an unknown keyword is a container of definitions, as $defs is.
func (x *schemaSearch) isReferenced(held subschema) bool {
	if !held.is(canon.Object) {
		return false
	}

	prefix := "#" + strings.TrimPrefix(held.pointer(), "/schema") + "/"

	return !x.budget.spend(len(x.contract.Schema)/256) || bytes.Contains(x.contract.Schema, []byte(prefix))
}

// checkNullable reports the keyword of OpenAPI 3.0 where null is refused in spite of it.
func (x *schemaSearch) checkNullable(held subschema) {
	const reason = "because only OpenAPI 3.0 has it, so null is "

	s := *held.parent
	isNull := func(value subschema) bool { return value.is(canon.Null) }

	allowsNull := slices.Contains(s.texts("type"), "null")
	if !s.has("type") {
		allowsNull = slices.ContainsFunc(s.each("enum"), isNull) ||
			!slices.ContainsFunc([]string{"enum", "$ref", "allOf", "anyOf", "oneOf"}, s.has)
	}

	switch {
	case held.isBool(true) && !allowsNull:
		x.ignored("keyword-ignored", held, reason+"refused", `add "null" to type`)
	case held.isBool(false) && allowsNull:
		x.ignored("keyword-ignored", held, reason+"accepted", `state a type without "null"`)
	}
}

// checkDraft reports whether the dialect of the schema evaluates a keyword, and adds a finding if not.
func (x *schemaSearch) checkDraft(held subschema, keyword schemaKeyword) bool {
	draft := held.document.draft

	switch {
	case draft < keyword.since:
		x.ignored("keyword-ignored", held, fmt.Sprintf("because $schema names draft-%02d, which lacks it", draft),
			"remove $schema, so that the dialect is 2020-12")
	case keyword.until != 0 && draft > keyword.until:
		x.ignored("keyword-ignored", held, "because the dialect 2020-12 lacks it", "write prefixItems and items")
	case draft != 2020 && held.token != "$ref" && held.parent.has("$ref"):
		if held.token != "type" { // generators repeat the type of the target
			x.ignored("keyword-ignored", held, fmt.Sprintf("because draft-%02d ignores the keywords beside $ref", draft),
				"move the $ref into allOf")
		}
	default:
		return true
	}

	return false
}

// checkNeighbors reports whether a keyword has the other one that it depends on, and adds a finding if not.
func (x *schemaSearch) checkNeighbors(held subschema, keyword schemaKeyword) bool {
	if held.token == "additionalItems" && !held.parent.get("items").is(canon.Array) {
		x.ignored("keyword-misplaced", held, "because items is not a list", "remove it, or limit the list with maxItems")
		return false
	}

	if len(keyword.needs) == 0 || slices.ContainsFunc(keyword.needs, held.parent.has) {
		return true
	}

	needed := strings.Join(keyword.needs, " or ")
	x.ignored("keyword-misplaced", held, "because there is no "+needed+" beside it", "add "+needed)

	return false
}

// sizeKeywords has the keywords that limit a value of each type, without min and max.
var sizeKeywords = map[kindSet]string{
	stringKind: "Length", numberKind: "imum", arrayKind: "Items", objectKind: "Properties",
}

// checkKinds reports whether a keyword can apply to the stated type of a value, and adds a finding if not.
func (x *schemaSearch) checkKinds(held subschema, keyword schemaKeyword, value *describedValue) bool {
	kinds := held.parent.statedKinds()
	reason := "because it does not apply to the type " + strings.Join(held.parent.texts("type"), " or ")
	if kinds == 0 && value.isData {
		kinds = objectKind
		reason = "because it does not apply to the data, which are a JSON object"
	}

	if keyword.kinds == 0 || kinds == 0 || keyword.kinds&kinds != 0 {
		return true
	}

	if held.token == "format" && !slices.Contains(checkedFormats, held.value.Text) {
		return false // such as int64
	}

	fix := "correct the type, or remove the keyword"
	limit := held.token[:3]

	switch isLimit := limit == "min" || limit == "max"; {
	case kinds == objectKind:
		fix = "move it into the schema of a field below properties"
	case isLimit && sizeKeywords[kinds] != "":
		fix = "write " + limit + sizeKeywords[kinds]
	case kinds == arrayKind:
		fix = "move it into items"
	case held.token == "required":
		fix = "list the field in required of the enclosing object"
	}

	x.ignored("keyword-misplaced", held, reason, fix)

	return false
}
