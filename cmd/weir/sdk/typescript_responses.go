package sdk

import (
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
)

// typescriptResponses returns the members of the records that the operations of a noun return, as a list of literals.
// The client needs them to distinguish a response that is passed back from a misspelled option.
func typescriptResponses(d *document, n noun) string {
	literals := map[string]bool{}
	for _, o := range n.Operations {
		for _, response := range o.Responses {
			for _, record := range d.records(response.Content["application/json"].Schema) {
				if setsOption(record, n) {
					literals[strconv.Quote(memberNames(record))] = true
				}
			}
		}
	}
	return strings.Join(slices.Sorted(maps.Keys(literals)), ", ")
}

// setsOption reports whether a record has a member that an operation of a noun takes in its body. Others are useless as
// an input.
func setsOption(record *schema, n noun) bool {
	return slices.ContainsFunc(n.Operations, func(o *operation) bool {
		return slices.ContainsFunc(o.InBody(), func(p parameter) bool { return record.Properties[p.Name] != nil })
	})
}

// records returns the schemas of an object and of the objects that it only wraps, as a page does with its items.
func (d *document) records(s *schema) []*schema {
	if s = d.object(s); s == nil {
		return nil
	}

	var found []*schema
	if s.PageOf() == nil {
		found = append(found, s)
	}
	if s.Requires("id") {
		return found
	}

	for _, member := range s.Properties {
		if inner := d.object(member); inner != nil {
			found = append(found, inner)
		}
	}
	return found
}

// object returns the named object that a schema refers to, also in a list; nil if it has none.
func (d *document) object(s *schema) *schema {
	switch {
	case s == nil:
		return nil
	case s.Ref != "":
		return d.Components.Schemas[path.Base(s.Ref)]
	case len(s.AllOf) > 0:
		return d.object(s.AllOf[0])
	case len(s.AnyOf) > 0:
		return d.object(s.AnyOf[0])
	}
	return d.object(s.Items)
}

// memberNames returns the required members of an object, a question mark, and the optional ones.
// Each byte counts for a page, so it omits the latter for a stored record, which has enough required ones.
func memberNames(s *schema) string {
	required := strings.Join(slices.Sorted(slices.Values(s.Required)), " ")
	if s.Requires("created_at") {
		return required
	}

	optional := slices.DeleteFunc(slices.Sorted(maps.Keys(s.Properties)), s.Requires)
	return required + "?" + strings.Join(optional, " ")
}
