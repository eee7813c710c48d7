package schema

import (
	"encoding/json"
	"strings"
	"sync"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/weir-store/weir/core/canon"
)

// The dialects, by the names of their meta-schemas.
const (
	draft2020 = "json-schema.org/draft/2020-12/schema"
	draft7    = "json-schema.org/draft-07/schema"
)

// metaName returns the URI of a meta-schema without the parts that people write in different ways.
func metaName(uri string) string {
	return strings.TrimPrefix(strings.TrimPrefix(strings.TrimSuffix(uri, "#"), "http://"), "https://")
}

// metaDocuments returns the meta-schemas of both dialects by their names. The library embeds them, and shows them to a vocabulary.
var metaDocuments = sync.OnceValue(func() map[string]*canon.Value {
	documents, c := map[string]*canon.Value{}, jsonschema.NewCompiler()
	c.UseLoader(nil)
	c.AssertVocabs()
	c.RegisterVocabulary(&jsonschema.Vocabulary{URL: rootURI, Compile: func(_ *jsonschema.CompilerContext, object map[string]any) (jsonschema.SchemaExt, error) {
		id, ok := object["$id"].(string)
		if !ok {
			return nil, nil // the vocabulary has no keywords
		}
		text, err := json.Marshal(object)
		document, _ := canon.Parse(text)
		documents[metaName(id)] = &document
		return nil, err
	}})
	c.MustCompile("https://" + draft2020)
	c.MustCompile("http://" + draft7)
	return documents
})

// metaSchemas returns the compiled meta-schema of each dialect.
var metaSchemas = sync.OnceValue(func() map[string]*node {
	all := map[string]*node{}
	for _, dialect := range []string{draft2020, draft7} {
		c := newCompiler()
		all[dialect] = c.nodes[c.loadMeta(dialect).root]
		c.compileAll()
	}
	return all
})

// formats returns the checks of the formats that the library knows, except regex, whose cost must be counted.
var formats = sync.OnceValue(func() map[string]func(any) error {
	names := strings.Fields("date date-time duration email hostname ipv4 ipv6 iri iri-reference json-pointer period " +
		"relative-json-pointer semver time uri uri-reference uri-template uuid")
	properties := map[string]any{}
	for _, name := range names {
		properties[name] = map[string]any{"format": name}
	}
	c := jsonschema.NewCompiler()
	c.UseLoader(nil)
	c.AssertFormat()
	if err := c.AddResource(rootURI, map[string]any{"properties": properties}); err != nil {
		panic(err)
	}
	checks := map[string]func(any) error{}
	for name, s := range c.MustCompile(rootURI).Properties {
		checks[name] = s.Format.Validate
	}
	return checks
})
