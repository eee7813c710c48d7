package schema

import (
	"slices"
	"strings"
)

// dialect is a version of JSON Schema.
type dialect struct {
	// name is the metaName of its meta-schema.
	name string
	// id is the keyword for the identifier of a subschema.
	id string
	// direct lists the keywords whose value is a subschema or a list of them, and named those with subschemas by name.
	direct, named []string
	// lacks lists the keywords of later dialects, which this one ignores.
	lacks []string
}

var (
	draft2020 = &dialect{
		name:   "json-schema.org/draft/2020-12/schema",
		id:     "$id",
		direct: strings.Fields("additionalProperties allOf anyOf contains contentSchema else if items not oneOf prefixItems propertyNames then unevaluatedItems unevaluatedProperties"),
		named:  strings.Fields("$defs definitions dependencies dependentSchemas patternProperties properties"),
	}
	draft7 = &dialect{
		name:   "json-schema.org/draft-07/schema",
		id:     "$id",
		direct: strings.Fields("additionalItems additionalProperties allOf anyOf contains else if items not oneOf propertyNames then"),
		named:  strings.Fields("definitions dependencies patternProperties properties"),
		lacks: strings.Fields("$anchor $dynamicAnchor $dynamicRef dependentRequired dependentSchemas maxContains minContains prefixItems " +
			"unevaluatedItems unevaluatedProperties"),
	}
	draft6 = draft7.earlier("json-schema.org/draft-06/schema", "$id", "else", "if", "then")
	draft4 = draft6.earlier("json-schema.org/draft-04/schema", "id", "const", "contains", "propertyNames")

	dialects = []*dialect{draft2020, draft7, draft6, draft4}
)

// earlier returns the dialect before d, which lacks some of its keywords.
func (d *dialect) earlier(name, id string, lacks ...string) *dialect {
	direct := slices.DeleteFunc(slices.Clone(d.direct), func(keyword string) bool { return slices.Contains(lacks, keyword) })
	return &dialect{name: name, id: id, direct: direct, named: d.named, lacks: slices.Concat(d.lacks, lacks)}
}

// metaName returns the URI of a meta-schema without the parts that people write in different ways.
func metaName(uri string) string {
	return strings.TrimPrefix(strings.TrimPrefix(strings.TrimSuffix(uri, "#"), "http://"), "https://")
}
