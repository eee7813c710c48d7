// Package datatypes generates the types of an application's data from the JSON Schemas of its model.
package datatypes

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
)

// Model has the object types of an application.
type Model struct {
	App   string
	Types []Type
}

// Type is an object type. Its paths have the spelling of filters, such as data.contacts.email.
type Type struct {
	Name string
	// Schema is JSON with the members in written order; nil if the type has none.
	Schema []byte
	// Defaults reports that a create fills absent fields from the schema's defaults.
	Defaults bool
	// Hidden has the paths that a redaction can hide, as its rule spells them. A reader may get a string, or nothing.
	Hidden []string
	// Omitted has the paths of Hidden that all their redactions omit, so that no string replaces them.
	Omitted []string
	// Renamed maps old paths to new ones.
	Renamed    map[string]string
	References []Reference
}

// Reference is a path whose values are the IDs of objects of a type.
type Reference struct{ Path, Type string }

// Options selects the output.
type Options struct {
	// Language is typescript, python or go.
	Language string
	// Package is the name of the Go package; model if it is empty.
	Package string
}

// language describes how types are built and written for a programming language.
type language struct {
	// reserved are the names that the generated file needs for itself.
	reserved []string
	// unions selects the alternatives of objects that stay separate types. Others become one type.
	unions unionSupport
	// bigints reports that programs write large integers with another type than they read them.
	bigints bool
	// closedRecords reports that a record cannot allow further fields. Programs then write them with a map.
	closedRecords bool
	// keepsRest reports that each record has a map with its undeclared fields.
	keepsRest bool
	write     func(*file) ([]byte, error)
}

type unionSupport int

const (
	noUnions unionSupport = iota
	// unionsByKeys have alternatives that differ in their required fields. mypy 1.0 refuses a literal for any other.
	unionsByKeys
	allUnions
)

var languages = map[string]language{
	"typescript": {reserved: []string{"Array", "Model"}, unions: allUnions, bigints: true, write: writeTypeScript},
	"python":     {reserved: reservedInPython, unions: unionsByKeys, closedRecords: true, write: writePython},
	"go":         {reserved: reservedInGo, unions: noUnions, keepsRest: true, write: writeGo},
}

// Generate returns one source file with the types of a model. Equal arguments give equal bytes.
func Generate(model Model, options Options) ([]byte, error) {
	lang, ok := languages[options.Language]
	if !ok {
		return nil, fmt.Errorf("the language %q is not known; use typescript, python or go", options.Language)
	}

	f := &file{app: model.App, options: options, names: newNames(lang.reserved...)}
	for _, t := range model.Types {
		t.Name = canon.NormalizeText(t.Name)
		built, err := buildType(t, lang)
		if err != nil {
			return nil, fmt.Errorf("the schema of the type %q is not JSON: %w", t.Name, err)
		}
		f.types = append(f.types, built)
	}

	slices.SortFunc(f.types, func(a, b *objectType) int { return strings.Compare(a.name, b.name) })
	f.nameTypes()

	return lang.write(f)
}
