package guards

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/similar"
)

// The methods in this file examine the values of single keywords.

func (x *schemaSearch) checkFormat(held subschema) {
	name := held.value.Text
	isKnown := slices.Contains(checkedFormats, name)

	switch {
	case isKnown && x.contract.Formats == contract.FormatsAnnotate:
		if x.annotated.value == nil {
			x.annotated = held
		}
	case isKnown && strings.HasPrefix(name, "idn-") && x.contract.Edition < contract.SecondEdition:
		x.unchecked(held, "set the contract with edition 2")
	case isKnown:
		x.refuses = true
	case slices.Contains(generatedFormats, name), strings.HasPrefix(name, "x-"), len(x.found) == maxSchemaFindings:
	case held.parent.has("pattern"): // Zod writes a pattern for each of its own formats
	default:
		x.unchecked(held, formatFix(name))
	}
}

func (x *schemaSearch) unchecked(format subschema, fix string) {
	detail := fmt.Sprintf("the format %.80q at %s is not checked", format.value.Text, format.parent.pointer())
	x.report("format-unknown", format, detail, fix)
}

func formatFix(name string) string {
	if meant, ok := foreignFormats[strings.ToLower(name)]; ok {
		return "write " + meant
	}

	if meant, ok := similar.Closest(name, checkedFormats); ok {
		return "write " + meant
	}

	return "add a pattern, or begin its name with x- if it is an annotation"
}

// checkPattern reports a pattern such as [0-9]{5} or ^[0-9]{5}, which seems to describe a whole text but matches a part
// of one.
func (x *schemaSearch) checkPattern(held subschema) {
	if isNegated(held) {
		return
	}

	alternatives := alternativesOf(held.value.Text)
	if !hasSplitAnchors(alternatives) && !slices.ContainsFunc(alternatives, alternative.lacksAnchor) {
		return
	}

	fix := "begin it with ^ and end it with $"
	if len(alternatives) > 1 {
		fix = "write ^(a|b)$, since an anchor applies only to its own alternative"
	}

	detail := fmt.Sprintf("the pattern at %s accepts texts of which only a part matches", held.parent.pointer())
	x.report("pattern-unanchored", held, detail, fix)
}

// isNegated reports whether a keyword is below not, where a pattern describes a forbidden part of a text.
func isNegated(held subschema) bool {
	for s := held.parent; s.parent != nil; s = s.parent {
		if s.token == "not" && s.parent.token != "properties" {
			return true
		}
	}

	return false
}

// checkRequired reports the names in required that seem to be meant for a property, but match none.
func (x *schemaSearch) checkRequired(held subschema, value *fieldNode) {
	value.expand(&x.budget)
	if !x.budget.spend(len(value.names)) {
		return
	}

	// A property that is required under its own name is not meant by another one.
	isDescribed := func(name string) bool { return value.members[name] != nil && len(value.members[name].schemas) > 0 }
	candidates := slices.DeleteFunc(slices.Clone(value.names), func(name string) bool {
		return !isDescribed(name) || value.members[name].required
	})

	for _, item := range held.children() {
		name := item.value.Text
		if isDescribed(name) {
			continue
		}

		detail := fmt.Sprintf("required names %.80q, which is not one of the properties", name)
		if meant, ok := x.budget.closest(strings.TrimPrefix(name, "data."), candidates); ok {
			x.report("required-undeclared", item, detail, fmt.Sprintf("write %.80q in both places", meant))
		} else if fix := requiredFix(name, *held.parent); fix != "" {
			x.report("required-undeclared", item, detail, fix)
		}
	}
}

// requiredFix returns the fix for a required name without a similar property; empty if the name seems intended.
func requiredFix(name string, object subschema) string {
	outer, _, isPath := strings.Cut(name, ".")

	switch {
	case isPath && outer == "data":
		return "omit data., since a schema describes the data themselves"
	case isPath && object.get("properties").has(outer):
		return fmt.Sprintf("list the inner field in required of %.80q", outer)
	case strings.Contains(name, ","):
		return "write each name as an item of its own"
	case object.get("additionalProperties").isBool(false) && !object.has("patternProperties"):
		return "add the property, since additionalProperties forbids the field"
	}

	return ""
}

// checkProperties reports the keywords that have slipped into properties. The meta-schema refuses all but those whose
// values are schemas too, such as false.
func (x *schemaSearch) checkProperties(held subschema) {
	switches := []string{"additionalProperties", "unevaluatedProperties", "required", "uniqueItems"}

	for _, property := range held.children() {
		if property.is(canon.Bool) && slices.Contains(switches, property.token) {
			x.ignored("keyword-misplaced", property, "because there it is the name of a field", "move it beside properties")
		}
	}
}

// checkConditional reports the fields in a condition that are not among the properties of their object, but are similar
// to one. held is an object whose names are fields.
func (x *schemaSearch) checkConditional(held subschema, value *fieldNode) {
	object := value.schemas[0]
	if object.reference() != "" && !object.has("properties") {
		object, _ = object.target()
	}

	properties := object.get("properties")
	if properties.value == nil || !x.budget.spend(len(properties.value.Members)) {
		return
	}

	var candidates []string
	for _, m := range properties.value.Members {
		if !held.has(m.Name) {
			candidates = append(candidates, m.Name)
		}
	}

	for _, field := range held.children() {
		if properties.has(field.token) {
			continue
		}

		if meant, ok := x.budget.closest(field.token, candidates); ok {
			detail := fmt.Sprintf("%s names %.80q, which is not one of the properties", held.pointer(), field.token)
			x.report("property-unmatched", field, detail, fmt.Sprintf("write %.80q", meant))
		}
	}
}
