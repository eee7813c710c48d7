package importplan

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/datafile"
)

// CodeSimilarColumn is the code of the finding for a column that was probably meant as a declared field.
const CodeSimilarColumn = "column-similar"

// maxFieldDepth ends the list of the fields of a recursive schema.
const maxFieldDepth = 4

// applying appends a schema and all that apply to the same value, perhaps under a condition.
func (w *schemaWalk) applying(all []canon.Value, schema canon.Value) []canon.Value {
	if schema.Kind != canon.Object || w.steps > maxSteps {
		return all
	}

	w.steps++
	all = w.applying(append(all, schema), w.referenced(datafile.Member(schema, "$ref").Text))
	for _, keyword := range []string{"allOf", "anyOf", "oneOf"} {
		for _, part := range datafile.Member(schema, keyword).Elems {
			all = w.applying(all, part)
		}
	}

	return w.applying(w.applying(all, datafile.Member(schema, "then")), datafile.Member(schema, "else"))
}

// schemasAt returns the schemas that can apply to the member at a path.
func (w *schemaWalk) schemasAt(path []string) []canon.Value {
	w.steps = 0
	schemas := w.applying(nil, w.root)
	for _, name := range path {
		var inner []canon.Value
		for _, schema := range schemas {
			for _, part := range w.schemasOf(schema, name) {
				inner = w.applying(inner, part)
			}
		}

		schemas = inner
	}

	return schemas
}

// detailsAt returns what contracts require of the values at a path, apart from their kind.
func detailsAt(contracts []*schemaWalk, path []string) (details datafile.Details) {
	var formats, types []string
	for _, w := range contracts {
		for _, schema := range w.schemasAt(path) {
			if format := datafile.Member(schema, "format").Text; format != "" && w.assertsFormats {
				formats = append(formats, format)
			}

			declared := datafile.Member(schema, "type")
			types = append(types, declared.Text)
			for _, name := range declared.Elems {
				types = append(types, name.Text)
			}
		}
	}

	if formats = slices.Compact(formats); len(formats) == 1 {
		details.Format = formats[0]
	}

	details.IsInteger = slices.Contains(types, "integer") && !slices.Contains(types, "number")

	return details
}

// fieldIndex finds the declared fields, whose paths it has in the form of datafile.Name.
type fieldIndex struct {
	declared map[string]bool
	// byName and byTitle have folded keys.
	byName, byTitle map[string][]string
}

// folded returns a name without its case and without the characters that separate words.
func folded(name string) string {
	return strings.Map(func(c rune) rune {
		if unicode.IsSpace(c) || strings.ContainsRune("_-.", c) {
			return -1
		}

		return unicode.ToLower(c)
	}, canon.NormalizeText(name))
}

func indexFields(contracts []*schemaWalk) *fieldIndex {
	x := &fieldIndex{declared: map[string]bool{}, byName: map[string][]string{}, byTitle: map[string][]string{}}
	for _, w := range contracts {
		x.addSchema(w)
		for _, r := range w.references {
			x.add(x.byName, strings.Join(r.path, ""), r.path)
		}
	}

	return x
}

// addSchema adds outer fields first, so that a large schema loses only inner ones to the limit of the walk.
func (x *fieldIndex) addSchema(w *schemaWalk) {
	type field struct {
		path   []string
		schema canon.Value
	}

	w.steps = 0
	for queue := []field{{schema: w.root}}; len(queue) > 0; queue = queue[1:] {
		path := slices.Clip(queue[0].path)
		for _, schema := range w.applying(nil, queue[0].schema) {
			if path != nil {
				x.add(x.byTitle, datafile.Member(schema, "title").Text, path)
			}

			for _, name := range datafile.Member(schema, "required").Elems {
				w.steps++
				x.add(x.byName, strings.Join(path, "")+name.Text, append(path, name.Text))
			}

			for _, m := range datafile.Member(schema, "properties").Members {
				w.steps++
				x.add(x.byName, strings.Join(path, "")+m.Name, append(path, m.Name))
				if len(path) < maxFieldDepth {
					queue = append(queue, field{append(path, m.Name), m.Value})
				}
			}

			if w.steps > maxSteps {
				return
			}
		}
	}
}

func (x *fieldIndex) add(index map[string][]string, spelling string, path []string) {
	name := datafile.Name(path)
	x.declared[name] = true
	if key := folded(spelling); key != "" && len(index[key]) < maxNamed && !slices.Contains(index[key], name) {
		index[key] = append(index[key], name)
	}
}

// similar returns the fields that a column resembles; none if it is declared itself.
func (x *fieldIndex) similar(c *datafile.Column) []string {
	if c.Kind == datafile.Skip || c.HasChosenPath() || x.declared[datafile.Name(c.Path)] {
		return nil
	}

	key := folded(strings.Join(c.Path, ""))
	if names := x.byName[key]; names != nil {
		return names
	}

	return x.byTitle[key]
}

// matchColumns warns of each column that resembles a declared field. With MatchColumns, it gives it that path instead,
// unless the choice would be a guess.
func (d *Destination) matchColumns(
	contracts []*schemaWalk, columns []*datafile.Column, isKept func(*datafile.Column) bool,
) {
	fields := indexFields(contracts)
	claims := map[string]int{}
	for _, c := range columns {
		if similar := fields.similar(c); len(similar) == 1 && !isKept(c) {
			claims[similar[0]]++
		} else if c.Kind != datafile.Skip {
			claims[datafile.Name(c.Path)]++
		}
	}

	for _, c := range columns {
		similar := fields.similar(c)
		if similar == nil || isKept(c) {
			continue
		}

		finding := op.GuardFinding{
			Code: CodeSimilarColumn, Pointer: c.Pointer(),
			Detail: fmt.Sprintf("column %q is not the declared field %q, and becomes a field of its own", c.Name, similar[0]),
			Fix:    "to import it as the declared field, use --match-columns",
		}
		switch {
		case len(similar) > 1:
			finding.Fix = fmt.Sprintf("it also resembles %q, so give it another path with --column", similar[1])
		case claims[similar[0]] > 1:
			finding.Fix = "another column matches that field too, so remove one of them"
		case d.MatchColumns:
			c.Path = datafile.ParseName(similar[0])
			d.Note(fmt.Sprintf("column %q is imported as the field %q", c.Name, similar[0]))

			continue
		}

		d.Warn(finding)
	}
}
