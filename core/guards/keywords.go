package guards

import (
	"maps"
	"slices"
	"strings"
)

// schemaKeyword describes a keyword of JSON Schema by which server/schema can refuse data.
type schemaKeyword struct {
	// kinds are the types of values that it applies to; none for all.
	kinds kindSet
	// since and until are the first and the last draft that have it; 0 for no limit.
	since, until int
	// needs lists keywords of which one must be beside it.
	needs []string
	// holds is set if it refuses data only through its subschemas.
	holds holding
}

// holding is the way in which the value of a keyword contains subschemas.
type holding uint8

const (
	// holdsInPlace is a subschema for the same value, or a list of them.
	holdsInPlace holding = iota + 1
	// holdsInPlaceByName is an object of such subschemas.
	holdsInPlaceByName
	// holdsInner is a subschema for members or items, or a list of them.
	holdsInner
	// holdsInnerByName is an object of such subschemas.
	holdsInnerByName
)

var schemaKeywords = map[string]schemaKeyword{
	"type":        {},
	"enum":        {},
	"const":       {since: 6},
	"$ref":        {},
	"$dynamicRef": {since: 2020},

	"allOf": {holds: holdsInPlace},
	"anyOf": {holds: holdsInPlace},
	"oneOf": {holds: holdsInPlace},
	"not":   {holds: holdsInPlace},
	"if":    {holds: holdsInPlace, since: 7, needs: []string{"then", "else"}},
	"then":  {holds: holdsInPlace, since: 7, needs: []string{"if"}},
	"else":  {holds: holdsInPlace, since: 7, needs: []string{"if"}},

	"minimum":          {kinds: numberKind},
	"maximum":          {kinds: numberKind},
	"exclusiveMinimum": {kinds: numberKind},
	"exclusiveMaximum": {kinds: numberKind},
	"multipleOf":       {kinds: numberKind},

	"minLength": {kinds: stringKind},
	"maxLength": {kinds: stringKind},
	"pattern":   {kinds: stringKind},
	"format":    {kinds: stringKind},

	"minItems":         {kinds: arrayKind},
	"maxItems":         {kinds: arrayKind},
	"uniqueItems":      {kinds: arrayKind},
	"items":            {kinds: arrayKind, holds: holdsInner},
	"prefixItems":      {kinds: arrayKind, holds: holdsInner, since: 2020},
	"additionalItems":  {kinds: arrayKind, holds: holdsInner, until: 7, needs: []string{"items"}},
	"unevaluatedItems": {kinds: arrayKind, holds: holdsInner, since: 2020},
	"contains":         {kinds: arrayKind, holds: holdsInner, since: 6},
	"minContains":      {kinds: arrayKind, since: 2020, needs: []string{"contains"}},
	"maxContains":      {kinds: arrayKind, since: 2020, needs: []string{"contains"}},

	"required":              {kinds: objectKind},
	"minProperties":         {kinds: objectKind},
	"maxProperties":         {kinds: objectKind},
	"properties":            {kinds: objectKind, holds: holdsInnerByName},
	"patternProperties":     {kinds: objectKind, holds: holdsInnerByName},
	"additionalProperties":  {kinds: objectKind, holds: holdsInner},
	"unevaluatedProperties": {kinds: objectKind, holds: holdsInner, since: 2020},
	"propertyNames":         {kinds: objectKind, holds: holdsInner, since: 6},
	"dependentRequired":     {kinds: objectKind, since: 2020},
	"dependentSchemas":      {kinds: objectKind, holds: holdsInPlaceByName, since: 2020},
	"dependencies":          {kinds: objectKind, holds: holdsInPlaceByName},
}

// annotations are the keywords of JSON Schema, OpenAPI and common editors that are not meant to refuse data.
var annotations = strings.Fields(`$anchor $comment $defs $dynamicAnchor $id $recursiveAnchor $schema $vocabulary
	contentEncoding contentMediaType contentSchema default definitions deprecated description examples id readOnly title
	writeOnly
	components discriminator example externalDocs xml
	defaultSnippets deprecationMessage enumDescriptions enumNames errorMessage errorMessages markdownDescription
	markdownEnumDescriptions meta:enum patternErrorMessage propertyOrder propertyOrdering`)

// keywordNames are the names with which an unknown keyword is compared.
var keywordNames = slices.Concat(slices.Sorted(maps.Keys(schemaKeywords)), annotations)

// isAnnotation reports whether a keyword is one of annotations, or has the prefix of an extension.
func isAnnotation(name string) bool {
	lower := strings.ToLower(name)

	return strings.HasPrefix(lower, "x-") || strings.HasPrefix(lower, "ui:") || slices.Contains(annotations, name)
}

// foreignKeywords has the fixes for the keywords of other validators, by their names in lower case.
var foreignKeywords = map[string]string{
	"min":           "write minimum, minLength or minItems",
	"max":           "write maximum, maxLength or maxItems",
	"ge":            "write minimum",
	"gte":           "write minimum",
	"le":            "write maximum",
	"lte":           "write maximum",
	"gt":            "write exclusiveMinimum",
	"lt":            "write exclusiveMaximum",
	"length":        "write minLength and maxLength",
	"regex":         "write pattern",
	"regexp":        "write pattern",
	"match":         "write pattern",
	"values":        "write enum",
	"choices":       "write enum",
	"options":       "write enum",
	"fields":        "write properties",
	"divisibleby":   "write multipleOf",
	"extends":       "write allOf",
	"$recursiveref": "write $ref or $dynamicRef",
	"strict":        "write additionalProperties: false",
	"mandatory":     "list the field in required of the enclosing object",
	"optional":      "list the other fields in required of the enclosing object",
	"unique":        "create a constraint with unique.create, or write uniqueItems for the items of one list",
	"references":    "pass references beside the schema",
	"mode":          "pass mode beside the schema",
	"formats":       "write format, or pass formats beside the schema",
}

// checkedFormats are the formats that server/schema checks. Edition 1 lacks those that begin with idn-.
var checkedFormats = strings.Fields(`date date-time duration email hostname idn-email idn-hostname ipv4 ipv6 iri
	iri-reference json-pointer period regex relative-json-pointer semver time uri uri-reference uri-template uuid`)

// generatedFormats are the formats that OpenAPI, Pydantic and Zod write as hints for other programs.
var generatedFormats = strings.Fields(`binary byte char commonmark decimal decimal128 double float html int8 int16
	int32 int64 media-range password uint uint8 uint16 uint32 uint64
	base64 base64url color directory-path file-path fraction ipv4interface ipv4network ipv6interface ipv6network
	ipvanyaddress ipvanyinterface ipvanynetwork json-string multi-host-uri name-email path time-delta uuid1 uuid3 uuid4
	uuid5 uuid6 uuid7 uuid8
	cidrv4 cidrv6 cuid cuid2 e164 emoji ends_with includes json_string jwt ksuid lowercase nanoid starts_with ulid
	uppercase xid`)

// foreignFormats has the formats that are meant by names which are not similar to theirs.
var foreignFormats = map[string]string{
	"timestamp": "date-time", "iso8601": "date-time", "rfc3339": "date-time", "ip": "ipv4", "ip-address": "ipv4",
	"domain": "hostname", "host": "hostname", "link": "uri", "email-address": "email",
}
