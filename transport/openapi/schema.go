package openapi

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// schema returns the JSON Schema of a shape. Named objects become components. Inputs reject
// unknown members and outputs allow them, because newer nodes may add some.
func (b *builder) schema(s *op.Shape, f *op.Field, noun string, input bool) object {
	d := b.bare(s, f, noun, input)
	if input && f != nil {
		describeField(d, f)
	}
	if !s.Nullable {
		return d
	}
	if t, ok := d["type"].(string); ok {
		d["type"] = []string{t, "null"}
		return d
	}
	return object{"anyOf": []object{d, {"type": "null"}}}
}

// InputSchema returns the JSON Schema of an object that has some fields of an input.
func InputSchema(fields []*op.Field) map[string]any { return new(builder).members(fields, "", true) }

func (b *builder) bare(s *op.Shape, f *op.Field, noun string, input bool) object {
	switch s.Form {
	case op.FormObject:
		if s.Name == "" || input {
			return b.members(s.Fields, noun, input)
		}
		return b.component(s, noun)
	case op.FormString:
		return text(s, f)
	case op.FormInteger:
		return integer(s, f)
	case op.FormBoolean:
		return object{"type": "boolean"}
	case op.FormArray:
		d := object{"type": "array", "items": b.schema(s.Elem, nil, noun, input)}
		bound(d, f, "minItems", "maxItems")
		return d
	case op.FormMap:
		return object{"type": "object", "additionalProperties": b.schema(s.Elem, nil, noun, input)}
	case op.FormJSON:
		if input {
			return object{"type": "object"}
		}
	}
	return object{}
}

func text(s *op.Shape, f *op.Field) object {
	d := object{"type": "string"}
	if s.Format == "time" {
		d["format"] = "date-time"
	}
	if s.Name == "Cursor" {
		d["type"] = []string{"string", "null"}
	}
	bound(d, f, "minLength", "maxLength")
	if f != nil && len(f.Enum) > 0 {
		d["enum"] = f.Enum
	}
	if f != nil && f.Filter && s.Format != "time" && len(f.Enum) == 0 {
		d["minLength"] = max(f.Min, 1)
	}
	if s.Format == "id" && f != nil && len(f.Prefixes) > 0 && !slices.Contains(f.Prefixes, "principal") {
		d["pattern"] = "^((" + strings.Join(f.Prefixes, "|") + ")_)?[0-9a-f]{32}" + idNumber(f) + "$"
	}
	return d
}

// idNumber returns the pattern of the number at the end of an ID.
func idNumber(f *op.Field) string {
	if f.Prefixes[0] == urn.PrefixEvent {
		return `(\.[1-9][0-9]*)?`
	}
	return ""
}

func integer(s *op.Shape, f *op.Field) object {
	d := object{"type": "integer", "format": "int64"}
	if s.Unsigned {
		d["minimum"] = 0
	}
	bound(d, f, "minimum", "maximum")
	return d
}

func bound(d object, f *op.Field, low, high string) {
	if f == nil {
		return
	}
	if f.Min > 0 {
		d[low] = f.Min
	}
	if f.Max > 0 {
		d[high] = f.Max
	}
}

// members returns the schema of an object with the given fields.
func (b *builder) members(fields []*op.Field, noun string, input bool) object {
	properties := object{}
	required := []string{}
	for _, f := range fields {
		if input && f.Prepared {
			continue
		}
		p := b.schema(f.Shape, f, noun, input)
		if f.Doc != "" {
			if _, ref := p["$ref"]; ref {
				p = object{"allOf": []object{p}}
			}
			p["description"] = f.Doc
		}
		if input && f.Secret {
			p["writeOnly"] = true
		}
		properties[f.Name] = p
		if (input && f.Required && !f.Query) || (!input && !f.Omit) {
			required = append(required, f.Name)
		}
	}
	d := object{"type": "object", "properties": properties}
	if len(required) > 0 {
		d["required"] = required
	}
	if input {
		d["additionalProperties"] = false
	}
	return d
}

// component returns a reference to a named schema. If two types have the same name, the noun
// of the operation is added.
func (b *builder) component(s *op.Shape, noun string) object {
	d := b.members(s.Fields, noun, false)
	raw, err := json.Marshal(d)
	if err != nil {
		panic(fmt.Sprintf("openapi: schema of %s: %v", s.Name, err))
	}
	name := cmp.Or(nounNames[noun+"."+s.Name], componentName(s.Name))
	if owner, taken := b.owners[name]; taken && owner != string(raw) {
		name = strings.ToUpper(noun[:1]) + noun[1:] + name
	}
	if owner, taken := b.owners[name]; taken && owner != string(raw) {
		panic("openapi: duplicate type name " + name)
	}
	b.owners[name] = string(raw)
	b.schemas[name] = d
	return object{"$ref": "#/components/schemas/" + name}
}

// componentName returns a component name for a Go type: ThingPage for
// Page[example.org/a.Thing].
func componentName(name string) string {
	outer, inner, generic := strings.Cut(name, "[")
	if !generic {
		return cmp.Or(formerNames[name], name)
	}
	inner = strings.TrimSuffix(inner, "]")
	return componentName(inner[strings.LastIndexAny(inner, "./")+1:]) + outer
}

// formerNames maps renamed Go types to the names of their components, on which generated
// clients depend.
var formerNames = map[string]string{
	"ChallengeResult":     "Answered",
	"LoginProvider":       "Button",
	"LoginProviders":      "Buttons",
	"PasskeyChallenge":    "Awaited",
	"PermissionInfo":      "Registered",
	"ResetPending":        "ResetAsked",
	"VerificationPending": "Asked",
}

// nounNames names the components, by noun and Go type, whose Go names are clear only in their package.
var nounNames = map[string]string{
	"invoice.Line":       "InvoiceLine",
	"listing.Hook":       "PluginHook",
	"listing.Installed":  "Installation",
	"listing.Manifest":   "PluginManifest",
	"listing.Release":    "ListingVersion",
	"plan.Limit":         "PlanLimit",
	"plugin.Hook":        "PluginHook",
	"plugin.Manifest":    "PluginManifest",
	"plugin.Run":         "PluginRun",
	"subscription.Limit": "PlanLimit",
	"usage.EventResult":  "UsageResult",
	"usage.RecordOutput": "UsageResults",
}
