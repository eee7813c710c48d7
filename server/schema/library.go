package schema

import (
	"encoding/json"
	"strings"
	"sync"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/weir-store/weir/core/canon"
)

// metaDocuments returns the meta-schemas of all dialects by their names. The library embeds them, and shows them to a vocabulary.
var metaDocuments = sync.OnceValue(func() map[string]*canon.Value {
	documents, c := map[string]*canon.Value{}, jsonschema.NewCompiler()
	c.UseLoader(nil)
	c.AssertVocabs()
	c.RegisterVocabulary(&jsonschema.Vocabulary{URL: rootURI, Compile: func(_ *jsonschema.CompilerContext, object map[string]any) (jsonschema.SchemaExt, error) {
		id, ok := object["$id"].(string)
		if !ok {
			id, ok = object["$schema"].(string) // the library's copy of draft-04 has no identifier
		}
		if !ok {
			return nil, nil // the vocabulary has no keywords
		}
		text, err := json.Marshal(object)
		document, _ := canon.Parse(text)
		documents[metaName(id)] = &document
		return nil, err
	}})
	for _, d := range dialects {
		c.MustCompile("https://" + d.name)
	}
	return documents
})

// metaSchemas returns the compiled meta-schema of each dialect.
var metaSchemas = sync.OnceValue(func() map[*dialect]*node {
	all := map[*dialect]*node{}
	for _, d := range dialects {
		c := newCompiler(secondEdition, nil)
		if firstEdition.dialects[d.name] != nil {
			c = newCompiler(firstEdition, nil) // its patterns must take the steps that they took in that edition
		}
		all[d] = c.nodes[c.loadMeta(d.name).root]
		c.compileAll()
	}
	return all
})

// libraryFormats returns the checks of the formats that the library knows, except regex, whose cost must be counted.
var libraryFormats = sync.OnceValue(func() map[string]func(any) error {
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
