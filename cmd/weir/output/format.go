package output

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Format is an output format.
type Format string

// Output formats. Wide is a table with all columns in full length, and Name prints only ids.
const (
	Table Format = "table"
	Wide  Format = "wide"
	Name  Format = "name"
	JSON  Format = "json"
	YAML  Format = "yaml"
	CSV   Format = "csv"
)

// Usage is the help of flags for the format.
const Usage = "output format: table, wide, name, json, yaml, csv or jsonpath=TEMPLATE"

// pathPrefix begins a format with a JSONPath template.
const pathPrefix = "jsonpath="

// Formats returns the names of all formats.
func Formats() []string {
	return []string{string(Table), string(Wide), string(Name), string(JSON), string(YAML), string(CSV), pathPrefix}
}

// String implements pflag.Value.
func (f *Format) String() string { return string(*f) }

// Set implements pflag.Value.
func (f *Format) Set(text string) error {
	path, selects := strings.CutPrefix(text, pathPrefix)
	if selects {
		if _, err := parseTemplate(path); err != nil {
			return fmt.Errorf("%w; write jsonpath=EXPRESSION, such as jsonpath='{.items[*].id}'", err)
		}
	} else if !slices.Contains(Formats(), text) {
		return errors.New("use " + strings.Join(Formats(), ", ") + "TEMPLATE")
	}
	*f = Format(text)
	return nil
}

// Type implements pflag.Value.
func (f *Format) Type() string { return "format" }

// ForPeople reports whether the format is a table, which may come with further text. Programs read
// the others.
func (f Format) ForPeople() bool { return f == Table || f == Wide }

// Selects reports whether the format prints only a part of the response, such as the ids.
func (f Format) Selects() bool {
	return f == Name || f == CSV || strings.HasPrefix(string(f), pathPrefix)
}
