package model

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/transport/openapi"
)

// Schema returns the JSON Schema of a model file, for editors.
func Schema() map[string]any {
	audiences := object{"enum": []tenancy.Audience{tenancy.AllUsers, tenancy.Anyone}}
	scope := recordSchema(scopeKind.fields())
	asObject(scope["properties"])["public"] = object{"anyOf": []any{audiences, asObject(scope["properties"])["public"]}}

	toScope := object{"type": "string", "description": "organization for the object's own, or a name in scopes"}
	references := object{"type": "array", "items": openapi.InputSchema(referenceFields())}
	typ := withProperties(recordSchema(contractKind.fields()), object{
		"schema": object{
			"type": []string{"object", "boolean", "string"}, "description": "a JSON Schema, or the name of its file",
		},
		"references": references, "unique": byName(recordSchema(uniqueKind.fields())), "rules": byName(ruleSchema()),
		"grants": byName(withProperties(openapi.InputSchema(grantFields()), object{"to_scope": toScope})),
	})
	delete(typ, "required")

	return object{
		"$schema": "https://json-schema.org/draft/2020-12/schema", "title": "Weir model",
		"type": "object", "required": []string{"app"}, "additionalProperties": false,
		"properties": object{
			"$schema": object{"type": "string"}, "app": object{"type": "string", "pattern": appName.String()},
			"scopes": byName(scope), "types": byName(typ), "rules": byName(ruleSchema()),
			"roles": byName(recordSchema(roleKind.fields())), "cluster": recordSchema(clusterKind.fields()),
			"mail_templates": byName(recordSchema(templateKind.fields())),
		},
	}
}

// recordSchema returns the schema of a record with some fields. Null is a record without fields.
func recordSchema(fields []*op.Field) object {
	return merged(openapi.InputSchema(fields), object{"type": []string{"object", "null"}})
}

func byName(record object) object {
	return object{"type": []string{"object", "null"}, "additionalProperties": record}
}

func withProperties(schema, more object) object {
	return merged(schema, object{"properties": merged(asObject(schema["properties"]), more)})
}

func ruleSchema() object {
	names := object{"type": []string{"string", "array"}, "items": object{"type": "string"}}
	more := object{}
	for _, name := range slices.Concat(conditionNames(), []string{"types", "scopes"}) {
		more[name] = names
		if ruleTypes[name] != nil {
			more[name] = object{"type": "object"}
		}
	}

	more["when"] = object{"type": "string"}

	return except(withProperties(recordSchema(ruleKind.fields()), more), "required")
}
